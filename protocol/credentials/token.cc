#include "protocol/credentials/token.hh"

#include "protocol/hex.hh"
#include "protocol/text_file.hh"

#include <algorithm>

namespace wirebird::jwt {

namespace {

std::string_view without_space(std::string_view text) noexcept {
  constexpr std::string_view space = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(space), text.size()));
  return text.substr(0, text.find_last_not_of(space) + 1);
}

}  // namespace

std::string_view token_in(std::string_view text) noexcept {
  constexpr std::string_view line_ends = "\r\n";
  text = without_byte_order_mark(text);
  const std::size_t line = text.find_first_of(line_ends, text.find("---BEGIN"));
  if (line == std::string_view::npos) return without_space(text);
  text = without_space(text.substr(line));
  return without_space(text.substr(0, text.find_first_of(line_ends)));
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t bytes_max = 64;
  std::string shown = "\"";
  for (const char letter : text.substr(0, bytes_max)) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte >= ' ' && byte <= '~' && letter != '"' && letter != '\\')
      shown += letter;
    else
      shown += "\\x" + protocol::to_hex({&letter, 1});
  }
  return shown + (text.size() > bytes_max ? "...\"" : "\"");
}

}  // namespace wirebird::jwt
