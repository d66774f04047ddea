#pragma once

#include <span>
#include <string_view>

namespace wirebird::control {

/// What a counter of the dataplane counts, for /metrics.
struct counter_help {
  std::string_view counter;  ///< `room.name`
  std::string_view text;     ///< a phrase without a full stop
};

/// Every counter of this release, by name. Made by counter_help.py out of the comments in the
/// dataplane's `counters.hh` files.
extern const std::span<const counter_help> counter_helps;

}  // namespace wirebird::control
