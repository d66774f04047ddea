#include "protocol/percent_encoding.hh"

#include "protocol/hex.hh"

#include <algorithm>
#include <charconv>

namespace wirebird::protocol {

std::string percent_encoded(std::string_view text, unescaped_bytes kept) {
  std::string encoded;
  for (const char each : text) {
    const unsigned byte = static_cast<unsigned char>(each);
    const bool is_alphanumeric = (each >= '0' && each <= '9') || (each >= 'a' && each <= 'z') ||
                                 (each >= 'A' && each <= 'Z');
    if (kept == unescaped_bytes::ascii ? byte < 0x80 : is_alphanumeric)
      encoded += each;
    else
      encoded += '%' + to_hex({&each, 1}, hex_upper_case);
  }
  return encoded;
}

std::string percent_unescaped(std::string_view text) {
  std::string unescaped;
  while (!text.empty()) {
    unsigned char byte = 0;
    const bool is_escape = text.size() >= 3 && text.front() == '%' &&
                           std::from_chars(&text[1], &text[2] + 1, byte, 16).ptr == &text[2] + 1;
    unescaped += is_escape ? static_cast<char>(byte) : text.front();
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return unescaped;
}

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string decoded = percent_unescaped(text);
  // Each valid escape has made the text two bytes shorter.
  if (std::ssize(text) - std::ssize(decoded) != 2 * std::ranges::count(text, '%')) return {};
  return decoded;
}

}  // namespace wirebird::protocol
