#include "control/config/access/warnings.hh"

#include "control/config/access/protection.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/source_lists.hh"
#include "dataplane/auth/permission.hh"
#include "protocol/credentials/password_hash.hh"

#include <algorithm>
#include <optional>
#include <utility>

namespace wirebird::config {

namespace {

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
  const protection clients = protection_of_clients(run);
  for (const protected_listener& each : other_listeners(run)) {
    const protection& other = each.by;
    // A port that lacks the login of the client port is refused, unless its peers are restricted.
    const bool is_guarded_otherwise = each.address != nullptr && clients.admits_nobody_unknown();
    std::string missing;
    for (const auto& [lacks, what] :
         {std::pair{clients.tls && !other.tls, "no TLS"},
          std::pair{clients.certificate && !other.certificate, "no certificate"},
          std::pair{clients.pinned_key && !other.pinned_key, "no pinned key"},
          std::pair{clients.anonymous > other.anonymous &&
                        (other.anonymous != anonymous_access::full || !is_guarded_otherwise),
                    "no login"}})
      if (lacks) missing.append(missing.empty() ? "" : ", ").append(what);
    if (!missing.empty())
      warnings.push_back(std::string("The ") + each.name +
                         " port is less protected than the client port: it requires " + missing);
  }
}

/// The WebSocket port also serves MQTT clients, which have their own logins.
void warn_of_websocket_paths(const options& run, std::vector<std::string>& warnings) {
  const auth::rules& rules = run.authorization;
  if (access_of_clients(rules, rules.over_websocket) != anonymous_access::none) return;
  if (run.mqtt.port && !run.mqtt.logins.no_auth_user.empty())
    warnings.emplace_back(
        "The no_auth_user of mqtt does not apply on the websocket port, which requires a login");
}

bool lacks_password(const auth::user& one) noexcept {
  return !one.name.empty() && !one.key && one.password.empty();
}

void warn_of_missing_passwords(const options& run, std::vector<std::string>& warnings) {
  const auth::rules& rules = run.authorization;
  const auto has_one = [&run](const auth::rules& of) {
    return std::ranges::any_of(of.users, [&](const auth::user& one) {
      return lacks_password(one) && one.name != of.local_user && !of.maps_certificate_to(one) &&
             one.name != of.no_auth_user && one.name != of.over_websocket.no_auth_user &&
             one.name != run.mqtt.logins.no_auth_user;
    });
  };
  if (has_one(rules) || (rules.leaf != nullptr && has_one(*rules.leaf)) ||
      lacks_password(rules.over_websocket.holder) ||
      (run.mqtt.port && lacks_password(run.mqtt.logins.holder)))
    warnings.emplace_back(
        rules.allows_users_without_password
            ? "Whoever knows the name of a user without a password can log in"
            : "A user without a password can log in only with allow_users_without_password: true");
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
  all.insert(all.begin(), {"client", protection_of_clients(run), &client_address});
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
