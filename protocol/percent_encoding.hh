#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::protocol {

/// The bytes that percent_encoded() leaves as they are.
enum class unescaped_bytes : std::uint8_t {
  alphanumeric,  ///< the result is safe in every part of a URL
  ascii,         ///< for text that is already a part of a URL
};

/// Replaces all other bytes by `%XX`.
[[nodiscard]] std::string percent_encoded(std::string_view text,
                                          unescaped_bytes kept = unescaped_bytes::alphanumeric);

/// Replaces each `%XX`, and keeps any other `%`.
[[nodiscard]] std::string percent_unescaped(std::string_view text);
/// The same, but returns nothing if there is any other `%`.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);

}  // namespace wirebird::protocol
