#include "perf/load/comparison/texts.hh"

#include "perf/load/wire/client_set.hh"
#include "protocol/hex.hh"
#include "protocol/utf8.hh"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <vector>

namespace wirebird::load {

namespace {

struct scaled_unit {
  double factor;
  const char* suffix;
};

double to_two_digits(double value) {
  if (!(value > 0)) return 0;
  const double step = std::pow(10.0, std::floor(std::log10(value)) - 1);
  return std::round(value / step) * step;
}

scaled_unit unit_for(double value, quantity_kind kind) {
  if (kind == quantity_kind::plain) return {1, ""};
  const bool is_rate = kind == quantity_kind::rate;
  const double rounded = to_two_digits(value);
  if (rounded > 999'999) return {1e6, is_rate ? " M" : " s"};
  if (rounded > 999) return {1e3, is_rate ? " k" : " ms"};
  return {1, is_rate ? "" : " µs"};
}

std::string digits_text(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.10g", to_two_digits(value));
  return text.data();
}

/// C0, DEL and C1, which a terminal may interpret.
bool is_control(std::string_view character) {
  const auto first = static_cast<unsigned char>(character[0]);
  return first < 0x20 || first == 0x7f ||
         (first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0);
}

/// returns: how many bytes at the start of `text` are the secret, or a telling prefix of it.
std::size_t secret_length_at(std::string_view text, std::string_view secret) {
  constexpr std::size_t prefix_bytes_min = 8;
  const auto common =
      static_cast<std::size_t>(std::ranges::mismatch(text, secret).in1 - text.begin());
  return common >= std::min(secret.size(), prefix_bytes_min) ? common : 0;
}

}  // namespace

std::string rounded_text(double value, quantity_kind kind) {
  const scaled_unit scale = unit_for(value, kind);
  return digits_text(value / scale.factor) + scale.suffix;
}

std::string range_text(double least, double most, double median, quantity_kind kind) {
  const double factor = unit_for(median, kind).factor;
  return digits_text(least / factor) + "–" + digits_text(most / factor);
}

std::string factor_text(double factor, bool is_lower_bound) {
  const double step = factor < 1.1 ? 0.01 : std::pow(10.0, std::floor(std::log10(factor)) - 1);
  const double steps =
      is_lower_bound ? std::floor(factor / step + 1e-9) : std::round(factor / step);
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.10g", steps * step);
  return std::string(is_lower_bound ? "at least " : "") + text.data();
}

std::string counted_text(std::size_t count, std::string_view noun) {
  return std::to_string(count).append(" ").append(noun).append(count == 1 ? "" : "s");
}

std::string list_text(std::span<const std::string> parts) {
  if (parts.size() < 2) return joined_text(parts, "");
  return joined_text(parts.first(parts.size() - 1), ", ") + " and " + parts.back();
}

std::string joined_text(std::span<const std::string> parts, std::string_view separator) {
  std::string text;
  for (const std::string& each : parts)
    text.append(&each == parts.data() ? std::string_view() : separator).append(each);
  return text;
}

std::string safe_text(std::string_view text, std::span<const std::string> secrets,
                      std::size_t bytes_max) {
  // A fault quotes the server's line, which may have been cut and escaped on the way here.
  std::vector<std::string> forms(secrets.begin(), secrets.end());
  for (const std::string& each : secrets) forms.push_back(excerpt_of(each, each.size()));
  std::string result;
  while (!text.empty()) {
    if (result.size() + 12 > bytes_max) return result + "...";
    std::size_t length = 0;
    for (const std::string& each : forms) length = std::max(length, secret_length_at(text, each));
    if (length > 0) {
      result += "REDACTED";
    } else if (length = protocol::utf8_length(text); length > 0 && !is_control(text)) {
      result += text.substr(0, length);
    } else {
      length = 1;
      result.append("\\x").append(protocol::to_hex(text.substr(0, 1)));
    }
    text.remove_prefix(length);
  }
  return result;
}

std::string html_text(std::string_view text) {
  std::string result;
  for (const char each : text) {
    if (std::string_view("<>&\"'").find(each) == std::string_view::npos)
      result += each;
    else
      result.append("&#").append(std::to_string(int{each})).append(";");
  }
  return result;
}

std::size_t width_of(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(
      text, [](char each) { return (static_cast<unsigned char>(each) & 0xc0U) != 0x80; }));
}

std::string cut_text(std::string text, std::size_t width) {
  if (width_of(text) <= width) return text;
  // Only the first byte of a character adds to the width, so no character is split.
  while (width_of(text) >= width) text.pop_back();
  return text + "…";
}

}  // namespace wirebird::load
