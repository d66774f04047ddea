#include "dataplane/tls/admission.hh"

#include "dataplane/auth/distinguished_name.hh"
#include "dataplane/tls/host_name.hh"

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

bool is_expected(const stream::peer_certificate& shown, const settings& rules) {
  for (const std::string& name : shown.hosts)
    for (const std::string& host : rules.peer_hosts)
      if (covers(name, host)) return true;
  if (rules.peer_user.empty()) return false;
  if (std::ranges::count(shown.names(), rules.peer_user) > 0) return true;
  if (std::ranges::count(auth::short_forms_of(shown.subject), rules.peer_user) > 0) return true;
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
