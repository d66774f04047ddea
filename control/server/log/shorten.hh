#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Shortens an error's text for one line of the log: it cuts the middle out of each word longer
/// than `word_bytes_max`, then out of a text longer than `error_bytes_max`, and puts `...` there.
[[nodiscard]] std::string shortened(std::string_view text);

inline constexpr std::size_t word_bytes_max = 160;
inline constexpr std::size_t error_bytes_max = 1000;

/// The longest prefix of at most `bytes` that does not split a UTF-8 character.
[[nodiscard]] std::string_view prefix_of(std::string_view text, std::size_t bytes) noexcept;

}  // namespace wirebird::agent
