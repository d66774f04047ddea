#include "control/config/access_warnings.hh"

#include "control/config/letters.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/source_lists.hh"
#include "dataplane/auth/permission.hh"
#include "protocol/credentials/password_hash.hh"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace wirebird::config {

namespace {

/// What a peer without credentials gets, from the most to the least.
enum class anonymous_access : std::uint8_t { full, as_user, none };

/// What a listener requires of every peer.
struct protection {
  anonymous_access anonymous = anonymous_access::full;
  bool tls = false;
  bool certificate = false;
  bool pinned_key = false;
};

struct protected_listener {
  const char* name;
  protection by;
  const listener_options* address = nullptr;      ///< null for the HTTP gateway
  const auth::listener_logins* logins = nullptr;  ///< if it has a `no_auth_user` of its own
};

protection protection_by(const std::optional<tls_block>& block, anonymous_access anonymous) {
  if (!block || block->rules.allows_plain) return {anonymous};
  return {block->maps_users && anonymous == anonymous_access::as_user ? anonymous_access::none
                                                                      : anonymous,
          true, block->rules.verifies_clients, !block->rules.pins.empty()};
}

anonymous_access access_of_clients(const auth::rules& rules, const auth::listener_logins& own) {
  if (own.has_credentials()) return anonymous_access::none;
  if (!own.no_auth_user.empty() || !rules.no_auth_user.empty()) return anonymous_access::as_user;
  return rules.is_open() ? anonymous_access::full : anonymous_access::none;
}

anonymous_access access_of_leaves(const options& run) {
  const auth::rules& rules = run.authorization;
  if (!run.leaf.users.empty()) return anonymous_access::none;
  if (rules.allows_leaf_no_auth_user && !rules.no_auth_user.empty())
    return anonymous_access::as_user;
  return rules.is_open() ? anonymous_access::full : anonymous_access::none;
}

/// TLS between servers is mutual, and the certificate is a login.
protection protection_of_servers(const std::optional<tls_block>& block, const std::string& user) {
  return protection_by(block,
                       block || !user.empty() ? anonymous_access::none : anonymous_access::full);
}

std::vector<protected_listener> other_listeners(const options& run) {
  const auth::rules& rules = run.authorization;
  const auth::listener_logins& web = rules.over_websocket;
  std::vector<protected_listener> all;
  if (run.websocket.port)
    all.push_back({"websocket", protection_by(run.websocket.tls, access_of_clients(rules, web)),
                   &run.websocket, &web});
  if (run.leaf.port)
    all.push_back({"leafnodes", protection_by(run.leaf.tls, access_of_leaves(run)), &run.leaf});
  if (run.cluster.port)
    all.push_back(
        {"cluster", protection_of_servers(run.cluster.tls, run.cluster.user), &run.cluster});
  if (run.gateways.is_on())
    all.push_back(
        {"gateway", protection_of_servers(run.gateways.tls, run.gateways.user), &run.gateways});
  if (const mqtt_options& mqtt = run.mqtt; mqtt.port)
    all.push_back({"mqtt", protection_by(mqtt.tls, access_of_clients(rules, mqtt.logins)), &mqtt,
                   &mqtt.logins});
  if (run.services.gateway) {
    const bool has_login = !run.services.user.empty() || !run.services.token_file.empty();
    all.push_back(
        {"services gateway", {has_login ? anonymous_access::as_user : anonymous_access::none}});
  }
  return all;
}

bool is_loopback_host(const std::string& host) {
  const std::optional<ip_address> address = parse_ip(host);
  if (!address) return lower_case(host) == "localhost";
  return address->is_v4() ? address->v4() >> 24 == 127 : address == parse_ip("::1");
}

bool admits_only_loopback(const std::vector<std::string>& networks) {
  const auto is_loopback = [](const std::string& network) {
    return network.starts_with("127.") || network == "::1/128";
  };
  return !networks.empty() && std::ranges::all_of(canonical_networks(networks), is_loopback);
}

/// A `no_auth_user` with permissions is a deliberate guest login, and counts as a protection.
bool is_open_to_network(const protected_listener& one, const auth::rules& rules) {
  if (one.address == nullptr || is_loopback_host(one.address->host) || one.by.certificate ||
      admits_only_loopback(one.address->allow_networks))
    return false;
  if (one.by.anonymous != anonymous_access::as_user)
    return one.by.anonymous == anonymous_access::full;
  const bool has_own = one.logins != nullptr && !one.logins->no_auth_user.empty();
  const auto guest = std::ranges::find(
      rules.users, has_own ? one.logins->no_auth_user : rules.no_auth_user, &auth::user::name);
  return guest != rules.users.end() && !guest->may;
}

void warn_of_weaker_listeners(const options& run, std::vector<std::string>& warnings) {
  const protection clients = protection_by(run.tls, access_of_clients(run.authorization, {}));
  for (const protected_listener& each : other_listeners(run)) {
    const protection& other = each.by;
    std::string missing;
    for (const auto& [lacks, what] :
         {std::pair{clients.tls && !other.tls, "no TLS"},
          std::pair{clients.certificate && !other.certificate, "no certificate"},
          std::pair{clients.pinned_key && !other.pinned_key, "no pinned key"},
          std::pair{clients.anonymous > other.anonymous, "no login"}})
      if (lacks) missing.append(missing.empty() ? "" : ", ").append(what);
    if (!missing.empty())
      warnings.push_back(std::string("The ") + each.name +
                         " port is less protected than the client port: it requires " + missing);
  }
}

/// The WebSocket port also serves MQTT clients and leaf nodes, which have their own logins.
void warn_of_websocket_paths(const options& run, std::vector<std::string>& warnings) {
  const auth::rules& rules = run.authorization;
  if (access_of_clients(rules, rules.over_websocket) != anonymous_access::none) return;
  if (run.mqtt.port && !run.mqtt.logins.no_auth_user.empty())
    warnings.emplace_back(
        "The no_auth_user of mqtt does not apply on the websocket port, which requires a login");
  if (run.leaf.port && access_of_leaves(run) != anonymous_access::none)
    warnings.emplace_back(
        "Leaf nodes can connect through the websocket port without its login: add authorization "
        "to leafnodes");
}

bool lacks_password(const auth::user& one) noexcept {
  return !one.name.empty() && !one.key && one.password.empty();
}

void warn_of_missing_passwords(const options& run, std::vector<std::string>& warnings) {
  const auth::rules& rules = run.authorization;
  const auto has_one = [&run](const auth::rules& of, unsigned kinds) {
    return std::ranges::any_of(of.users, [&](const auth::user& one) {
      return lacks_password(one) && one.name != of.local_user &&
             (one.connection_kinds & kinds) != 0 && !of.maps_certificate_to(one) &&
             one.name != of.no_auth_user && one.name != of.over_websocket.no_auth_user &&
             one.name != run.mqtt.logins.no_auth_user;
    });
  };
  if (has_one(rules, auth::every_connection_kind) ||
      (rules.leaf != nullptr && has_one(*rules.leaf, auth::every_connection_kind)) ||
      lacks_password(rules.over_websocket.holder))
    warnings.emplace_back(
        rules.allows_users_without_password
            ? "Whoever knows the name of a user without a password can log in"
            : "A user without a password can log in only with allow_users_without_password: true");
  if (run.mqtt.port && !rules.allows_users_without_password &&
      (lacks_password(run.mqtt.logins.holder) ||
       (rules.kinds_by_certificate == 0 && has_one(rules, auth::mqtt))))
    warnings.emplace_back(
        "The mqtt port is less protected than the client port: it admits users without a password");
}

bool keeps_back_mqtt(const auth::user& one) {
  const auto omits_mqtt = [](const auth::permission& rules) {
    return auth::may_subscribe(auth::permission{rules.allow, {}}, "$MQTT.msgs.>", "") ==
           auth::subscribe_verdict::refused;
  };
  return (one.connection_kinds & (auth::leafnode | auth::leafnode_websocket)) != 0 && one.may &&
         (omits_mqtt(one.may->publish) || omits_mqtt(one.may->subscribe));
}

void warn_of_leaf_options(const options& run, std::vector<std::string>& warnings) {
  const auth::rules& rules = run.authorization;
  if (run.leaf.users.empty() && !rules.allows_leaf_no_auth_user &&
      (!rules.no_auth_user.empty() || !rules.over_websocket.no_auth_user.empty()))
    warnings.emplace_back(
        "no_auth_user applies to leaf nodes only with leafnodes { allow_no_auth_user: true }");
  if (run.mqtt.port && !run.leaf.allows_mqtt_subjects &&
      std::ranges::any_of(run.leaf.users.empty() ? rules.users : run.leaf.users, keeps_back_mqtt))
    warnings.emplace_back(
        "MQTT messages of QoS 1 and 2 pass the allow lists of a leaf node only with "
        "leafnodes { allow_mqtt_subjects: true }");
}

void warn_of_literal_tokens(const options& run, std::vector<std::string>& warnings) {
  const auto warn_if = [&warnings](bool is_misplaced, const std::string& place) {
    if (is_misplaced) warnings.push_back(auth::literal_token_warning(place));
  };
  // Many users may have the same default permissions, so only the first one is named.
  const auto check_users = [&](const std::vector<auth::user>& users, bool as_leaves) {
    const auto found = std::ranges::find_if(users, [as_leaves](const auth::user& one) {
      const bool may_link =
          (one.connection_kinds & (auth::leafnode | auth::leafnode_websocket)) != 0;
      return one.may && (may_link || !as_leaves) &&
             auth::misplaces_literal_token(*one.may, as_leaves);
    });
    if (found == users.end()) return;
    const std::string place = as_leaves ? "the rules for leaf nodes" : "the publish and deny rules";
    warnings.push_back(auth::literal_token_warning(place + " of user \"" + found->name + '"'));
  };
  const auth::rules& rules = run.authorization;
  check_users(rules.users, false);
  if (run.leaf.port) check_users(run.leaf.users.empty() ? rules.users : run.leaf.users, true);
  for (const auto* const may :
       {&rules.token_may, &rules.over_websocket.holder.may, &run.mqtt.logins.holder.may})
    warn_if(*may && auth::misplaces_literal_token(**may, false),
            "the publish and deny rules of an authorization block");
  warn_if(auth::misplaces_literal_token({run.cluster.imports, run.cluster.exports, {}}, true),
          "the permissions of the cluster");
  for (const remote_hub& each : run.leaf.remotes)
    warn_if(std::ranges::any_of(each.denied_imports, auth::has_literal_token) ||
                std::ranges::any_of(each.denied_exports, auth::has_literal_token),
            "deny_imports and deny_exports");
}

void warn_of_monitor_hashes(const options& run, std::vector<std::string>& warnings) {
  for (const monitor_login& each : run.control.logins)
    if (protocol::is_unverifiable_hash(each.secret.reveal()))
      warnings.push_back(
          "monitor_authorization: the " +
          (each.user.empty() ? std::string("token") : "password of \"" + each.user + '"') +
          " is a hash that the server cannot verify, so it admits nobody: use the bcrypt hash "
          "that `htpasswd -nB NAME` prints after the colon");
}

}  // namespace

std::vector<std::string> access_warnings(const options& run) {
  std::vector<std::string> warnings;
  warn_of_weaker_listeners(run, warnings);
  if (run.websocket.port) warn_of_websocket_paths(run, warnings);
  warn_of_missing_passwords(run, warnings);
  if (run.leaf.port) warn_of_leaf_options(run, warnings);
  warn_of_literal_tokens(run, warnings);
  warn_of_monitor_hashes(run, warnings);
  return warnings;
}

std::vector<std::string> deployment_warnings(const options& run) {
  listener_options client_address{run.host, run.port, {}};
  client_address.allow_networks = run.allow_networks;
  std::vector<protected_listener> all = other_listeners(run);
  all.insert(all.begin(),
             {"client", protection_by(run.tls, access_of_clients(run.authorization, {})),
              &client_address});
  std::vector<std::string> warnings;
  for (const protected_listener& each : all) {
    if (!is_open_to_network(each, run.authorization)) continue;
    const std::vector<std::string>& networks = each.address->allow_networks;
    const bool admits_all = networks.empty() || has_every_address(networks) ||
                            std::ranges::count(networks, "0.0.0.0/0") != 0;
    const std::string reach =
        admits_all ? "is open to the network" : "admits " + networks_text(networks);
    warnings.push_back(std::string("The ") + each.name + " port on " + each.address->host + " " +
                       reach + " without a login: require one, or listen on 127.0.0.1");
  }
  if (run.proxy_protocol && run.proxy_protocol_trusted.empty())
    warnings.emplace_back(
        "proxy_protocol without proxy_protocol_trusted refuses direct clients, which nats-server "
        "admits: list the load balancers in proxy_protocol_trusted");
  return warnings;
}

}  // namespace wirebird::config
