#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/options.hh"
#include "protocol/route/leaf.hh"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// One hub that this server dials. A connection ends when a reload changes any of this.
struct leaf_remote {
  std::string account;  ///< the local one
  bool is_hub = false;  ///< the roles are swapped: this server is the hub
  bool is_isolated = false;
  bool asks_for_isolation = false;
  std::vector<std::string> denied_imports{};
  std::vector<std::string> denied_exports{};
  duration first_info_timeout{};
  bool needs_tls = false;  ///< otherwise the hub's INFO decides
  bool has_tls_first = false;
  bool is_websocket = false;
  bool asks_for_no_masking = false;
  bool asks_for_deflate = false;
  std::vector<std::string> paths{};  ///< of the WebSocket request, for each configured URL
  bool has_proxy = false;
  std::string proxy_login{};  ///< `user:password`; empty: none
  duration proxy_timeout{};
  duration dial_timeout{};                       ///< 0: the default
  protocol::compression_settings compression{};  ///< its level changes on an open connection

  [[nodiscard]] bool operator==(const leaf_remote&) const = default;
};

/// What a worker knows about leaf nodes; a part of the snapshot.
struct leaf_rules {
  // For accepted connections.
  login_rules login;
  std::string account;  ///< of those whose login names none
  bool tls_required = false;
  bool tls_verify = false;
  std::string advertised_host;  ///< empty: the address that the peer has dialled, as for the next
  std::uint16_t advertised_port = 0;
  std::string min_version;  ///< empty: any
  bool isolates = false;    ///< leaf nodes do not learn each other's interest
  protocol::compression_settings compression;

  bool allows_mqtt_subjects = false;  ///< all of `$MQTT.>` passes allow lists, in both roles

  std::string cluster;  ///< the configured name; empty: none, or one that was drawn
  std::map<std::string, leaf_remote, std::less<>> remotes;  ///< by plane::dial_route::remote
  /// Replaces the secret in `jwt` (a credentials file) or `nkey` (a seed) by its public part, and
  /// signs the nonce. returns: false if the secret is invalid.
  bool (*sign)(protocol::leaf_connect&, std::string_view nonce) = nullptr;

  bool has_jetstream = false;
  std::string domain;  ///< of JetStream
  /// Accounts whose JetStream API crosses leaf connections: their `default_js_domain` is empty.
  std::vector<std::string> accounts_without_domain;

  /// Whether this server stores nothing itself and belongs to the JetStream domain of that peer.
  [[nodiscard]] bool extends(std::string_view peer_domain) const noexcept {
    return !has_jetstream && !domain.empty() && domain == peer_domain;
  }
};

}  // namespace wirebird::broker
