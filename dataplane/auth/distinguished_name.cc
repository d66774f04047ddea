#include "dataplane/auth/distinguished_name.hh"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>

namespace wirebird::auth {

namespace {

/// Takes what follows a backslash: two hex digits or one character. requires: !text.empty().
char take_escaped(std::string_view& text) {
  std::uint8_t code = 0;
  const char* const begin = text.data();
  const bool is_hex =
      text.size() >= 2 && std::from_chars(begin, begin + 2, code, 16).ptr == begin + 2;
  text.remove_prefix(is_hex ? 2 : 1);
  return is_hex ? static_cast<char>(code) : *begin;
}

/// Takes the text in front of one of `ends`. Only escaped blanks count at its edges.
std::string take_until(std::string_view& text, std::string_view ends) {
  std::string taken;
  std::size_t kept = 0;
  while (!text.empty() && ends.find(text.front()) == std::string_view::npos) {
    const char next = text.front();
    text.remove_prefix(1);
    if (next == ' ' && taken.empty()) continue;
    taken += next == '\\' && !text.empty() ? take_escaped(text) : next;
    if (next != ' ') kept = taken.size();
  }
  taken.resize(kept);
  return taken;
}

}  // namespace

name_attributes read_distinguished_name(std::string_view text) {
  name_attributes all;
  for (;; text.remove_prefix(1)) {
    std::string type = take_until(text, "=,+");
    if (type.empty() || !text.starts_with('=')) return {};
    text.remove_prefix(1);
    for (char& letter : type)
      if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    all.emplace_back(std::move(type), take_until(text, ",+"));
    if (text.empty()) break;
  }
  std::ranges::sort(all);
  return all;
}

}  // namespace wirebird::auth
