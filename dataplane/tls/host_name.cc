#include "dataplane/tls/host_name.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::tls {

bool covers(std::string_view name, std::string_view host) noexcept {
  if (host.ends_with('.') && !name.ends_with('.')) host.remove_suffix(1);
  if (name.starts_with("*.") && name.size() > 2) {
    const std::size_t dot = host.find('.');
    if (dot == 0 || dot == std::string_view::npos) return false;
    name.remove_prefix(1);
    host.remove_prefix(dot);
  }
  const auto lower = [](char one) { return one >= 'A' && one <= 'Z' ? one - 'A' + 'a' : one; };
  return !name.empty() && std::ranges::equal(name, host, {}, lower, lower);
}

}  // namespace wirebird::tls
