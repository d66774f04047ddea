#include "control/common/go_text.hh"

#include "protocol/json_writer.hh"
#include "protocol/rfc3339.hh"

#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <ctime>

namespace wirebird::control {

namespace {

constexpr std::int64_t microsecond = 1'000;
constexpr std::int64_t millisecond = 1'000'000;
constexpr std::int64_t second = 1'000'000'000;
constexpr std::int64_t minute = 60 * second;
constexpr std::int64_t hour = 60 * minute;
constexpr std::int64_t day = 24 * hour;
constexpr std::int64_t year = 365 * day;

/// `.123` for the value 123 with 3 digits, `.001` for 1; nothing for 0.
std::string fraction(std::int64_t value, int digits) {
  if (value == 0) return "";
  std::array<char, 16> text{};
  const int size =
      std::snprintf(text.data(), text.size(), ".%0*lld", digits, static_cast<long long>(value));
  std::string made(text.data(), static_cast<std::size_t>(size));
  while (made.back() == '0') made.pop_back();
  return made;
}

}  // namespace

std::string go_time(std::int64_t ns) {
  return protocol::rfc3339_time(std::chrono::nanoseconds(ns));
}

std::string http_date(std::int64_t ns) {
  const auto seconds = static_cast<std::time_t>(ns / second);
  std::tm fields{};
  gmtime_r(&seconds, &fields);
  std::array<char, 64> text{};
  const std::size_t size =
      std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &fields);
  return {text.data(), size};
}

std::string go_duration(std::int64_t ns) {
  if (ns == 0) return "0s";
  if (ns < 0) return "-" + go_duration(-ns);
  if (ns < microsecond) return std::to_string(ns) + "ns";
  if (ns < millisecond)
    return std::to_string(ns / microsecond) + fraction(ns % microsecond, 3) + "\u00b5s";
  if (ns < second) return std::to_string(ns / millisecond) + fraction(ns % millisecond, 6) + "ms";
  std::string text;
  if (ns >= hour) text += std::to_string(ns / hour) + "h";
  if (ns >= minute) text += std::to_string(ns % hour / minute) + "m";
  return text + std::to_string(ns % minute / second) + fraction(ns % second, 9) + "s";
}

std::string round_trip(std::int64_t ns) {
  if (ns >= microsecond && ns < millisecond) ns -= ns % microsecond;
  return go_duration(ns);
}

std::string uptime(std::int64_t ns) {
  if (ns < 0) ns = 0;
  std::string text;
  if (ns >= year) text += std::to_string(ns / year) + "y";
  if (ns >= day) text += std::to_string(ns % year / day) + "d";
  if (ns >= hour) text += std::to_string(ns % day / hour) + "h";
  if (ns >= minute) text += std::to_string(ns % hour / minute) + "m";
  return text + std::to_string(ns % minute / second) + "s";
}

std::string go_number(double value) {
  return protocol::json_number(value);
}

std::string go_quoted(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  constexpr std::string_view named = "\a\b\t\n\v\f\r\"\\";
  constexpr std::string_view letters = "abtnvfr\"\\";
  std::string result = "\"";
  for (const char one : text) {
    const auto code = static_cast<unsigned char>(one);
    if (const auto known = named.find(one); known != std::string_view::npos) {
      result += {'\\', letters[known]};
    } else if (code < 0x20 || code == 0x7f) {
      result += "\\x";
      result += {digits[code >> 4], digits[code & 15]};
    } else {
      result += one;
    }
  }
  return result + "\"";
}

}  // namespace wirebird::control
