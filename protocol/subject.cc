#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::protocol {
namespace {

bool is_wildcard(std::string_view token) noexcept {
  return token == "*" || token == ">";
}

}  // namespace

bool is_valid_subscription(std::string_view subject) noexcept {
  bool ended = false;
  for (const std::string_view token : tokens(subject)) {
    if (token.empty() || ended) return false;
    ended = token == ">";
  }
  return true;
}

bool is_well_formed(std::string_view subject) noexcept {
  if (subject.empty() || subject.front() == '.' || subject.back() == '.') return false;
  std::size_t at = 0;
  for (; at + 8 < subject.size(); at += 8)
    if ((dots_in_word(&subject[at]) & dots_in_word(&subject[at + 1])) != 0) return false;
  for (; at + 1 < subject.size(); ++at)
    if (subject[at] == '.' && subject[at + 1] == '.') return false;
  return true;
}

bool is_literal(std::string_view subject) noexcept {
  for (const std::string_view token : tokens(subject))
    if (token.empty() || is_wildcard(token)) return false;
  return true;
}

bool has_wildcard(std::string_view subject) noexcept {
  for (const std::string_view token : tokens(subject))
    if (is_wildcard(token)) return true;
  return false;
}

std::size_t count_tokens(std::string_view subject) noexcept {
  return 1 + static_cast<std::size_t>(std::count(subject.begin(), subject.end(), '.'));
}

bool matches(std::string_view pattern, std::string_view subject) noexcept {
  // The subject is validated last, since most patterns fail within a token or two.
  const tokens wanted(pattern);
  const tokens given(subject);
  auto want = wanted.begin();
  auto have = given.begin();
  while (want != wanted.end() && have != given.end()) {
    if (*want == ">") return is_well_formed(subject);
    if (*want != "*" && *want != *have) return false;
    ++want;
    ++have;
  }
  return want == wanted.end() && have == given.end() && is_well_formed(subject);
}

}  // namespace wirebird::protocol
