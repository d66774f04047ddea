#include "control/server/access_summary.hh"

#include "dataplane/auth/password.hh"

#include <cstddef>

namespace wirebird::agent {

namespace {

std::string count_of(std::size_t count, const std::string& one, const std::string& many) {
  return std::to_string(count) + " " + (count == 1 ? one : many);
}

struct tally {
  std::size_t clear = 0;
  std::size_t hashed = 0;
  std::size_t keys = 0;
  std::size_t certified = 0;
  std::size_t without = 0;    ///< users with neither password nor key
  std::size_t unlimited = 0;  ///< users that may publish and subscribe to everything
};

tally count(const auth::rules& rules) {
  tally found;
  for (const auth::user& one : rules.users) {
    if (one.key)
      ++found.keys;
    else if (one.password.empty())
      ++(rules.maps_certificate_to(one) ? found.certified : found.without);
    else if (auth::is_bcrypt(one.password))
      ++found.hashed;
    else
      ++found.clear;
    if (!one.may) ++found.unlimited;
  }
  return found;
}

std::string client_access(const auth::rules& rules) {
  if (rules.by_tokens)
    return std::string("users with a token of a trusted operator") +
           (rules.default_sentinel.empty() ? "" : "; a client without one is the default sentinel");
  if (rules.callout)
    return "users that the auth callout service admits, and " +
           count_of(rules.callout->auth_users.size(), "user", "users") + " of the service" +
           (rules.callout->allowed_accounts.empty() ? "" : ", and users outside allowed_accounts");
  if (rules.is_open()) return "every client, without a login, may publish and subscribe everything";
  if (!rules.token.empty())
    return std::string("clients with the token") +
           (rules.token_may ? ", within its permissions" : " may publish and subscribe everything");
  const tally users = count(rules);
  std::string text = count_of(rules.users.size(), "user", "users");
  text += " (" + std::to_string(users.clear) + " by clear password, " +
          std::to_string(users.hashed) + " by bcrypt, " + std::to_string(users.keys) + " by nkey";
  if (users.certified > 0) text += ", " + std::to_string(users.certified) + " by certificate";
  if (users.without > 0)
    text += ", " + std::to_string(users.without) +
            (rules.allows_users_without_password ? " by name alone" : " by no login");
  text += "), " + std::to_string(users.unlimited) + " without limits";
  if (!rules.no_auth_user.empty()) text += "; a client without credentials is one of them";
  return text;
}

std::string tls_access(const tls::settings& rules) {
  std::string text = rules.allows_plain ? "TLS is optional" : "TLS is required";
  if (rules.verifies_clients) text += ", with a certificate";
  if (!rules.pins.empty()) text += ", " + count_of(rules.pins.size(), "key", "keys") + " pinned";
  return text;
}

std::string websocket_access(const config::options& options) {
  const config::websocket_options& listener = options.websocket;
  const auth::listener_logins& own = options.authorization.over_websocket;
  std::string text = "(" + (listener.tls ? tls_access(listener.tls->rules) : "no TLS") + ") ";
  if (!listener.allowed_origins.empty())
    text += "from pages of " + count_of(listener.allowed_origins.size(), "origin", "origins");
  else
    text += listener.same_origin ? "from pages of the same origin" : "from any web page";
  if (own.has_credentials())
    return text + (own.token.empty() ? ": one user" : ": a token") +
           " of their own, without limits";
  text += ": as other clients";
  return own.no_auth_user.empty() ? text : text + ", and one without credentials is a user too";
}

std::string mqtt_access(const config::mqtt_options& listener) {
  std::string text = "(" + (listener.tls ? tls_access(listener.tls->rules) : "no TLS") + "): ";
  if (listener.logins.has_credentials()) return text + "their own login, without limits";
  text += "as other clients";
  if (!listener.logins.no_auth_user.empty()) text += ", and one without credentials is a user too";
  return text;
}

}  // namespace

std::string access_summary(const config::options& options, std::string_view clients) {
  std::string text = "Access: clients on ";
  text.append(clients).append(": ").append(client_access(options.authorization));
  if (options.tls) text += "; " + tls_access(options.tls->rules);
  if (options.cluster.port && (options.tls || options.cluster.tls))
    text +=
        "; routes: " + (options.cluster.tls ? tls_access(options.cluster.tls->rules) : "no TLS");
  if (const config::gateway_options& gateways = options.gateways; gateways.is_on())
    text += std::string("; gateways: ") + (gateways.user.empty() ? "no login, " : "one user, ") +
            (gateways.tls ? tls_access(gateways.tls->rules) : "no TLS");
  if (const config::leaf_options& leaf = options.leaf; leaf.port)
    text += std::string("; leaf nodes: ") +
            (!leaf.users.empty()               ? "their own users, "
             : options.authorization.is_open() ? "no login, "
                                               : "the users of clients, ") +
            (leaf.tls ? tls_access(leaf.tls->rules) : "no TLS");
  if (options.websocket.port) text += "; WebSocket clients " + websocket_access(options);
  if (options.mqtt.port) text += "; MQTT clients " + mqtt_access(options.mqtt);
  if (!options.unix_socket.path.empty()) {
    text += "; Unix socket: no TLS";
    if (!options.unix_socket.user.empty())
      text += ", and a client without credentials is the user " + options.unix_socket.user;
  }
  if (options.services.gateway) {
    text += "; http gateway: every address may send requests";
    if (!options.services.user.empty()) text += " as the user " + options.services.user;
  }
  if (!options.monitor.http_port) return text;
  text += options.monitor.tls ? "; monitoring pages over HTTPS: " : "; monitoring pages: ";
  if (!options.control.logins.empty()) text += "with a login, ";
  if (options.control.allow.empty()) return text + "every address may read them";
  text += "addresses in";
  for (const std::string& network : options.control.allow)
    text.append(&network == &options.control.allow.front() ? " " : ", ").append(network);
  return text + " may read them";
}

std::vector<std::string> password_warnings(const config::options& options) {
  std::vector<std::string> warnings;
  const tally users = count(options.authorization);
  // The words are nats-server's.
  if (users.clear > 0) warnings.emplace_back("Plaintext passwords detected, use nkeys or bcrypt");
  if (users.without > 0 && !options.authorization.allows_users_without_password)
    warnings.push_back(count_of(users.without, "user has", "users have") +
                       " no password: no client can log in with such a name");
  return warnings;
}

}  // namespace wirebird::agent
