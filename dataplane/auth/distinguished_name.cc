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

std::string escaped(std::string_view value) {
  std::string text;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const char one = value[i];
    if (std::string_view(",+\"\\<>;").find(one) != std::string_view::npos ||
        (one == ' ' && (i == 0 || i + 1 == value.size())) || (one == '#' && i == 0))
      text += '\\';
    text += one;
  }
  return text;
}

/// The attributes of one type, in the order of the certificate, which is the reverse of the text.
std::string joined(const name_attributes& all, std::string_view type, char separator) {
  const auto lower = [](char one) { return static_cast<char>(one - 'A' + 'a'); };
  const bool keeps_last_only = type == "CN" || type == "SERIALNUMBER";
  std::string text;
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    if (!std::ranges::equal(type, each->first, {}, lower)) continue;
    if (keeps_last_only) text.clear();
    if (!text.empty()) text += separator;
    text.append(type).append("=").append(escaped(each->second));
  }
  return text;
}

}  // namespace

name_attributes read_attributes_in_order(std::string_view text) {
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
  return all;
}

name_attributes read_distinguished_name(std::string_view text) {
  name_attributes all = read_attributes_in_order(text);
  std::ranges::sort(all);
  return all;
}

std::vector<std::string> short_forms_of(std::string_view subject) {
  const name_attributes all = read_attributes_in_order(subject);
  std::string known;
  for (const std::string_view type :
       {"SERIALNUMBER", "CN", "OU", "O", "POSTALCODE", "STREET", "L", "ST", "C"})
    if (const std::string part = joined(all, type, '+'); !part.empty())
      known += (known.empty() ? "" : ",") + part;
  if (known.empty()) return {};
  const std::string domain = joined(all, "DC", ',');
  if (domain.empty()) return {known};
  return {known + "," + domain, known};
}

}  // namespace wirebird::auth
