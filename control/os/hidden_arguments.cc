#include "control/os/hidden_arguments.hh"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr char mask = 'x';

/// A password may contain `@`, commas and slashes, so a list of URLs is not parsed. Everything
/// between the first scheme and the last `@` is overwritten, which may include hosts.
void hide_logins_in_urls(std::span<char> text) {
  const std::string original(text.begin(), text.end());
  const std::size_t last = original.rfind('@');
  if (last == std::string::npos) return;
  constexpr std::string_view scheme_end = "://";
  const std::size_t scheme = original.find(scheme_end);
  const bool has_scheme = scheme < original.find('@') && scheme == original.find(':');
  const std::size_t first = has_scheme ? scheme + scheme_end.size() : 0;
  std::ranges::fill(text.subspan(first, last - first), mask);
}

}  // namespace

hidden_arguments::hidden_arguments(std::span<char* const> originals,
                                   std::initializer_list<std::string_view> secret_flags)
    : copies_(originals.begin(), originals.end()) {
  for (const std::string& each : copies_) pointers_.push_back(each.c_str());
  bool follows_secret_flag = false;
  for (std::size_t i = 1; i < copies_.size(); ++i) {
    const std::string_view word = copies_[i];
    std::span value(originals[i], word.size());
    bool is_secret = std::exchange(follows_secret_flag, false);
    if (!is_secret && word.starts_with('-')) {
      const std::string_view flag = word.substr(0, word.find('='));
      const std::string_view name = flag.substr(std::min(flag.find_first_not_of('-'), flag.size()));
      const bool names_secret = std::ranges::any_of(secret_flags, [name](std::string_view whole) {
        return name == whole || (name.size() > 1 && whole.starts_with(name));
      });
      const bool has_value = flag.size() < word.size();
      if (has_value && !flag.contains('@')) value = value.subspan(flag.size() + 1);
      is_secret = names_secret && has_value;
      follows_secret_flag = names_secret && !has_value;
    }
    if (is_secret)
      std::ranges::fill(value, mask);
    else
      hide_logins_in_urls(value);
  }
}

}  // namespace wirebird::agent
