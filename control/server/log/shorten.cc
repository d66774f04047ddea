#include "control/server/log/shorten.hh"

#include <algorithm>

namespace wirebird::agent {

namespace {

constexpr std::string_view gap = "...";

bool continues_character(char byte) noexcept {
  return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80U;
}

/// Shortens `text` to `bytes`: three quarters from its beginning, the rest from its end.
std::string without_middle(std::string_view text, std::size_t bytes) {
  if (text.size() <= bytes) return std::string(text);
  std::size_t tail = text.size() - bytes / 4;
  while (tail < text.size() && continues_character(text[tail])) ++tail;
  const std::string_view head = prefix_of(text, bytes - bytes / 4 - gap.size());
  return std::string(head).append(gap).append(text.substr(tail));
}

}  // namespace

std::string shortened(std::string_view text) {
  if (text.size() <= word_bytes_max) return std::string(text);
  std::string made;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    made += without_middle(text.substr(0, end), word_bytes_max);
    text.remove_prefix(end);
    const std::size_t blanks = std::min(text.find_first_not_of(' '), text.size());
    made.append(text.substr(0, blanks));
    text.remove_prefix(blanks);
  }
  return without_middle(made, error_bytes_max);
}

std::string_view prefix_of(std::string_view text, std::size_t bytes) noexcept {
  if (text.size() <= bytes) return text;
  while (bytes > 0 && continues_character(text[bytes])) --bytes;
  return text.substr(0, bytes);
}

}  // namespace wirebird::agent
