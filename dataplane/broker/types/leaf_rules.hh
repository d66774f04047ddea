#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/options.hh"
#include "protocol/broker_options.hh"
#include "protocol/route/leaf.hh"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// One hub that this server dials. A connection ends when a reload changes any of this.
struct leaf_remote : protocol::broker_remote_options {
  bool needs_tls = false;  ///< otherwise the hub's INFO decides
  bool has_tls_first = false;
  bool has_proxy = false;
  std::string proxy_login{};  ///< `user:password`; empty: none
  duration proxy_timeout{};
  std::string proxy_tls_name{};  ///< that the certificate of the proxy needs; empty: it has no TLS

  [[nodiscard]] bool operator==(const leaf_remote&) const = default;
};

/// What a worker knows about leaf nodes; a part of the snapshot.
struct leaf_rules : protocol::broker_leaf_options {
  // For accepted connections.
  login_rules login;
  std::string account;  ///< of those whose login names none
  bool tls_required = false;
  bool tls_verify = false;
  std::string advertised_host;  ///< empty: the address that the peer has dialled, as for the next
  std::uint16_t advertised_port = 0;
  bool no_advertise = false;  ///< leaf nodes learn no address that they could dial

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
