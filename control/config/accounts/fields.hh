#pragma once

#include "control/config/rows/types.hh"

#include <cstdint>
#include <optional>
#include <string_view>

/// Helpers that the readers of an account's parts share.
namespace wirebird::config {

/// Reads `50` and `"50%"` alike. returns: nothing for any other value.
[[nodiscard]] std::optional<std::int64_t> percentage_of(const value&);

/// A subject without wildcards and white space.
[[nodiscard]] bool is_publish_subject(std::string_view) noexcept;

}  // namespace wirebird::config
