#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/auth/rule_list.hh"
#include "dataplane/auth/secret.hh"
#include "dataplane/base/time.hh"
#include "protocol/credentials/nkey.hh"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::auth {

/// What may be published or subscribed: what some `allow` has and no `deny` has. `allow` empty:
/// everything, unless only_replies.
struct permission {
  rule_list allow;
  rule_list deny;
  [[nodiscard]] bool operator==(const permission&) const = default;
};

/// How often and how long a reply to a delivered message may be published although the subject is
/// not allowed.
struct response_permission {
  std::int64_t max = 1;                        ///< negative: no limit
  duration expires = std::chrono::minutes(2);  ///< negative: no limit
  [[nodiscard]] bool operator==(const response_permission&) const = default;
};

struct permissions {
  permission publish;
  permission subscribe;
  std::optional<response_permission> responses;  ///< with no `publish.allow`: only replies
  [[nodiscard]] bool operator==(const permissions&) const = default;
};

/// Kinds of connections a user may come by.
enum connection_kind : std::uint8_t {
  standard = 1,
  websocket = 2,
  leafnode = 4,
  leafnode_websocket = 8,
  mqtt = 16,
  mqtt_websocket = 32,
};
inline constexpr std::uint8_t every_connection_kind = 63;

[[nodiscard]] constexpr bool is_mqtt(connection_kind kind) noexcept {
  return kind == mqtt || kind == mqtt_websocket;
}
/// The type of a client, as events name it.
[[nodiscard]] constexpr const char* client_type_of(connection_kind kind) noexcept {
  return is_mqtt(kind) ? "mqtt" : kind == websocket ? "websocket" : "nats";
}

struct token_login;

/// A user that may connect: by name and password, or by an nkey.
struct user {
  std::string name;               ///< or the nkey's text
  secret password;                ///< clear or bcrypt
  std::optional<public_key> key;  ///< set: signs the nonce, no password
  std::optional<permissions> may;
  std::uint8_t connection_kinds = every_connection_kind;
  std::string account{};                       ///< its name; empty: `$G`
  std::shared_ptr<const token_login> token{};  ///< null: the configuration defines the user
  flow_rules flow{};
  bool requires_proxy = false;  ///< see rules::needs_proxy()
  /// Its connections to this server. A number below zero means no limit, and 0 that none is set.
  std::int32_t max_connections = 0;
};

/// A proxy that vouches for a connection by signing its nonce.
struct trusted_proxy {
  std::string text;  ///< of the key
  public_key key;
};
using proxy_pointer = std::shared_ptr<const trusted_proxy>;

/// Logins of one listener; each part that is set replaces the usual one there.
struct listener_logins {
  user holder;   ///< the one user; without a name: the user of clients with the token
  secret token;  ///< clear or bcrypt
  std::string no_auth_user;
  duration timeout{};

  [[nodiscard]] bool has_credentials() const noexcept {
    return !holder.name.empty() || !token.empty();
  }
};

/// `auth_callout` of the configuration: a service decides logins.
struct callout_rules {
  std::string issuer;                   ///< the account key that signs the service's responses
  std::string account;                  ///< in which the service listens
  std::vector<std::string> auth_users;  ///< names and nkeys that log in without a callout
  std::vector<std::string> allowed_accounts;  ///< whose users the service decides on; empty: all
  std::optional<public_key> xkey;             ///< set: requests and responses are encrypted
  [[nodiscard]] bool operator==(const callout_rules&) const = default;
};

/// The users that may connect, and what each may do. Without token and users every client may
/// connect and do everything.
struct rules {
  bool mentioned = false;  ///< the configuration has options about logins, maybe empty ones
  secret token;            ///< clear or bcrypt
  std::optional<permissions> token_may;  ///< for clients with the token
  std::vector<user> users;
  listener_logins over_websocket{};
  listener_logins over_mqtt{};  ///< also for MQTT over WebSocket
  bool single_user = false;     ///< `users` has one that was given without a list
  std::string no_auth_user;     ///< user of clients without credentials; empty: none
  /// Clients without credentials may do everything in the common account: only the system account
  /// has users.
  bool admits_anonymous = false;
  /// Kinds of connections on which the client's certificate names its user (`verify_and_map`).
  std::uint8_t kinds_by_certificate = 0;
  /// From the end of the greeting until CONNECT. Zero: none was given, default_timeout applies.
  duration timeout{};
  bool by_tokens = false;   ///< operator mode: every client needs a user token
  secret default_sentinel;  ///< the user token of clients without one
  std::optional<callout_rules> callout;
  /// The users of leaf nodes; null: they log in as clients do.
  std::shared_ptr<const rules> leaf;
  bool allows_users_without_password = false;         ///< such a user logs in by its name alone
  bool allows_leaf_no_auth_user = false;              ///< `no_auth_user` applies to leaf nodes too
  bool allows_unencrypted_callout_responses = false;  ///< although the service has an xkey
  std::vector<proxy_pointer> proxies{};
  bool requires_proxy =
      false;                 ///< of the token, the single user, and clients that are no listed user
  std::string local_user{};  ///< of clients of the Unix socket without credentials; empty: none
  /// The client port requires a certificate, so the Unix socket admits no client without a secret,
  /// except as `local_user`.
  bool local_needs_secret = false;
  std::int32_t token_max_connections = 0;  ///< of all clients with the token; see `user`

  /// returns: null if the listener of this kind cannot have logins of its own.
  [[nodiscard]] const listener_logins* logins_of(connection_kind kind) const noexcept {
    // Where MQTT or leaf nodes have no login, they must not open a way around the login of the
    // WebSocket port.
    const bool lacks_login =
        kind == leafnode_websocket || (kind == mqtt_websocket && !over_mqtt.has_credentials());
    if (lacks_login && !required()) return &over_websocket;
    return is_mqtt(kind) ? &over_mqtt : kind == websocket ? &over_websocket : nullptr;
  }
  [[nodiscard]] bool needs_proxy(const user& one) const noexcept {
    return one.requires_proxy || (requires_proxy && single_user && one.account.empty());
  }
  [[nodiscard]] bool required() const noexcept {
    return !token.empty() || !users.empty() || by_tokens || callout.has_value();
  }
  /// Whether a certificate can name this user on some listener. Its name alone is then no login.
  [[nodiscard]] bool maps_certificate_to(const user& one) const noexcept {
    return (kinds_by_certificate & one.connection_kinds) != 0 && !single_user;
  }
  /// Whether clients without credentials may do everything.
  [[nodiscard]] bool is_open() const noexcept { return !required() || admits_anonymous; }
};

inline constexpr duration default_timeout = std::chrono::seconds(2);

}  // namespace wirebird::auth
