#pragma once

#include "dataplane/base/time.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace wirebird::crossing {

/// What the workers know of each other in lame duck mode.
struct lame_duck_workers {
  std::atomic<std::size_t> without_ending_input{0};  ///< they publish for no closing client
  std::atomic<std::size_t> drained{0};               ///< they have nothing more for the links
  std::atomic<instant> next_turn{};                  ///< of a client on any worker
  std::atomic<bool> ends_group{false};  ///< a queue member without a successor has had its turn
  /// The members that lame duck mode has put on standby, by the hash of their group.
  std::array<std::atomic<std::uint32_t>, 1024> standby{};
};

}  // namespace wirebird::crossing
