#include "control/config/access/protection.hh"

#include "control/config/letters.hh"
#include "dataplane/base/loopback.hh"

#include <optional>

namespace wirebird::config {

namespace {

/// `has_users`: there are users to which a certificate can be mapped.
protection protection_by(const std::optional<tls_block>& block, anonymous_access anonymous,
                         bool has_users) {
  if (!block || block->rules.allows_plain) return {anonymous};
  if (block->maps_users && has_users) anonymous = anonymous_access::none;
  const bool verifies = block->rules.verifies_clients, pins = !block->rules.pins.empty();
  return {anonymous, true, verifies, pins,
          verifies && !pins && anonymous != anonymous_access::none};
}

protection protection_of_listener(const std::optional<tls_block>& block, const auth::rules& rules,
                                  const auth::listener_logins& own) {
  return protection_by(block, access_of_clients(rules, own), rules.required());
}

anonymous_access access_of_leaves(const options& run) {
  const auth::rules& rules = run.authorization;
  if (!run.leaf.users.empty()) return anonymous_access::none;
  if (rules.allows_leaf_no_auth_user && !rules.no_auth_user.empty())
    return anonymous_access::as_user;
  return rules.is_open() ? anonymous_access::full : anonymous_access::none;
}

/// TLS between servers is mutual, so the certificate is a login. A name without a password is none.
protection protection_of_servers(const auto& listener) {
  const std::optional<tls_block>& block = listener.tls;
  const bool is_known = (!listener.user.empty() && !listener.password.empty()) ||
                        (block && (block->maps_users || block->checks_known_urls));
  protection found =
      protection_by(block, is_known ? anonymous_access::none : anonymous_access::full, true);
  if (block) found.anonymous = anonymous_access::none;
  return found;
}

}  // namespace

anonymous_access access_of_clients(const auth::rules& rules, const auth::listener_logins& own) {
  if (own.has_credentials()) return anonymous_access::none;
  if (!own.no_auth_user.empty() || !rules.no_auth_user.empty()) return anonymous_access::as_user;
  return rules.is_open() ? anonymous_access::full : anonymous_access::none;
}

protection protection_of_clients(const options& run) {
  return protection_of_listener(run.tls, run.authorization, {});
}

std::vector<protected_listener> other_listeners(const options& run) {
  const auth::rules& rules = run.authorization;
  const auth::listener_logins& web = rules.over_websocket;
  std::vector<protected_listener> all;
  if (run.websocket.port)
    all.push_back(
        {"websocket", protection_of_listener(run.websocket.tls, rules, web), &run.websocket, &web});
  if (run.leaf.port)
    all.push_back({"leafnodes",
                   protection_by(run.leaf.tls, access_of_leaves(run), rules.required()),
                   &run.leaf});
  if (run.cluster.port)
    all.push_back({"cluster", protection_of_servers(run.cluster), &run.cluster});
  if (run.gateways.is_on())
    all.push_back({"gateway", protection_of_servers(run.gateways), &run.gateways});
  if (const mqtt_options& mqtt = run.mqtt; mqtt.port)
    all.push_back(
        {"mqtt", protection_of_listener(mqtt.tls, rules, mqtt.logins), &mqtt, &mqtt.logins});
  if (run.services.gateway) {
    const bool has_login = !run.services.user.empty() || !run.services.token_file.empty();
    all.push_back(
        {"services gateway", {has_login ? anonymous_access::as_user : anonymous_access::none}});
  }
  return all;
}

bool is_loopback_host(const std::string& host) {
  const std::optional<ip_address> address = parse_ip(host);
  return address ? is_loopback(*address) : lower_case(host) == "localhost";
}

}  // namespace wirebird::config
