#include "dataplane/tls/admission.hh"

#include "dataplane/auth/distinguished_name.hh"

#include <algorithm>
#include <cstdint>
#include <string>

namespace wirebird::tls {

namespace {

std::string in_hex(const stream::sha256& digest) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const std::uint8_t each : digest) text += {digits[each / 16U], digits[each % 16U]};
  return text;
}

/// A wildcard stands for the whole first label, and letter case does not count (RFC 9525 6.3).
bool covers(std::string_view name, std::string_view host) noexcept {
  if (name.starts_with("*.")) {
    name.remove_prefix(1);
    host.remove_prefix(std::min(host.find('.'), host.size()));
  }
  const auto lower = [](char one) { return one >= 'A' && one <= 'Z' ? one - 'A' + 'a' : one; };
  return !name.empty() && std::ranges::equal(name, host, {}, lower, lower);
}

bool is_expected(const stream::peer_certificate& shown, const settings& rules) {
  for (const std::string& name : shown.hosts)
    for (const std::string& host : rules.peer_hosts)
      if (covers(name, host)) return true;
  if (rules.peer_user.empty()) return false;
  if (std::ranges::count(shown.names(), rules.peer_user) > 0) return true;
  const auth::name_attributes wanted = auth::read_distinguished_name(rules.peer_user);
  return !wanted.empty() && wanted == auth::read_distinguished_name(shown.subject);
}

}  // namespace

std::string_view objection_to(const stream::peer_certificate* shown, const settings& rules,
                              bool was_dialled) {
  if (!rules.pins.empty() &&
      (shown == nullptr || !std::ranges::binary_search(rules.pins, in_hex(shown->key_digest))))
    return "certificate not pinned";
  if (rules.checks_peer_name && !was_dialled && (shown == nullptr || !is_expected(*shown, rules)))
    return "the certificate has none of the expected names";
  return "";
}

}  // namespace wirebird::tls
