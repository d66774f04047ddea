#include "perf/load/quantity.hh"

#include "control/config/duration.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <format>
#include <utility>

namespace wirebird::load {

namespace {

using unit = std::pair<std::string_view, double>;

constexpr std::array<unit, 8> multiples{{{"", 1},
                                         {"k", 1e3},
                                         {"K", 1e3},
                                         {"M", 1e6},
                                         {"G", 1e9},
                                         {"KiB", 1024.0},
                                         {"MiB", 1024.0 * 1024},
                                         {"GiB", 1024.0 * 1024 * 1024}}};

// The number at the front of `text`, and what follows it.
std::pair<double, std::string_view> split_number(std::string_view text, std::string_view option) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || !std::isfinite(number) || number < 0) {
    refuse(option, text, "a number is wanted");
  }
  return {number, text.substr(static_cast<std::size_t>(end - text.data()))};
}

}  // namespace

void refuse(std::string_view option, std::string_view text, std::string_view why) {
  throw start_error(std::string(option) + (text.empty() ? "" : " ") + std::string(text) + ": " +
                    std::string(why));
}

std::uint64_t parse_quantity(std::string_view text, std::string_view option) {
  const auto [number, suffix] = split_number(text, option);
  const auto* const found = std::ranges::find(multiples, suffix, &unit::first);
  if (found == multiples.end()) refuse(option, text, "known suffixes are k M G KiB MiB GiB");
  if (number * found->second > 9e15) refuse(option, text, "too large");
  return static_cast<std::uint64_t>(number * found->second);
}

nanoseconds parse_duration(std::string_view text, std::string_view option) {
  // Go's syntax needs a unit, and has no exponent as in 1e3ms.
  const auto [number, rest] = split_number(text, option);
  const auto length =
      config::parse_duration(std::format("{:.12f}{}", number, rest.empty() ? "s" : rest));
  if (!length || *length > std::chrono::days(1))
    refuse(option, text, "seconds or a duration such as 500ms or 1m30s, of at most a day");
  return length->count();
}

}  // namespace wirebird::load
