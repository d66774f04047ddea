// Numbers and servers' texts, as the table and the page of a comparison show them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace wirebird::load {

enum class quantity_kind : std::uint8_t { rate, microseconds, plain };

/// returns: two significant digits and a unit, as in "3.2 M" and "46 µs".
[[nodiscard]] std::string rounded_text(double value, quantity_kind);
/// returns: "3.1–3.3" for a median of 3.2 M. The ends are in the median's unit.
[[nodiscard]] std::string range_text(double least, double most, double median, quantity_kind);
/// For a factor above 1, which stays visibly so. A lower bound is rounded down, and begins with "at
/// least".
[[nodiscard]] std::string factor_text(double factor, bool is_lower_bound);
/// returns: "1 node" or "3 nodes".
[[nodiscard]] std::string counted_text(std::size_t count, std::string_view noun);
/// returns: "A, B and C".
[[nodiscard]] std::string list_text(std::span<const std::string>);
[[nodiscard]] std::string joined_text(std::span<const std::string>, std::string_view separator);

/// For a text that a server has a part in. returns: at most `bytes_max` of valid UTF-8, without
/// control characters and without the secrets, their escaped forms, or 8 or more of their first
/// bytes.
[[nodiscard]] std::string safe_text(std::string_view, std::span<const std::string> secrets,
                                    std::size_t bytes_max = 300);
/// A command line may have 64 loads.
inline constexpr std::size_t command_bytes_max = 20'000;
/// For the content of an element, or an attribute in quotes.
[[nodiscard]] std::string html_text(std::string_view);
/// returns: the number of characters in UTF-8.
[[nodiscard]] std::size_t width_of(std::string_view);
/// returns: at most `width` characters, of which the last is an ellipsis if some are missing.
[[nodiscard]] std::string cut_text(std::string text, std::size_t width);

}  // namespace wirebird::load
