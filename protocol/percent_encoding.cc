#include "protocol/percent_encoding.hh"

#include "protocol/hex.hh"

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

std::optional<char> read_percent_escape(std::string_view text) noexcept {
  if (text.size() < 3 || text.front() != '%') return std::nullopt;
  const char* const end = text.data() + 3;
  unsigned byte = 0;
  if (std::from_chars(text.data() + 1, end, byte, 16).ptr != end) return std::nullopt;
  return static_cast<char>(byte);
}

std::string percent_unescaped(std::string_view text) {
  std::string unescaped;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (const auto byte = read_percent_escape(text.substr(i))) {
      unescaped += *byte;
      i += 2;
    } else {
      unescaped += text[i];
    }
  }
  return unescaped;
}

}  // namespace wirebird::protocol
