#pragma once

#include "control/config/options.hh"
#include "protocol/plane/route_messages.hh"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace wirebird::agent {

struct link_login {
  std::string user;
  auth::secret password;  ///< in clear; one that is checked may be a bcrypt hash

  [[nodiscard]] bool operator==(const link_login& other) const {
    return user == other.user && password.reveal() == other.password.reveal();
  }
};

/// What wirebird adds to a dial of wirebird-control, which has no secrets.
struct dial_terms {
  std::string connect{};                ///< JSON, with the credentials
  std::string server_names{};           ///< for TLS, with blanks between them
  bool is_by_address = false;           ///< the certificate may have the address instead
  std::optional<std::size_t> worker{};  ///< modulo their number; nothing: they take turns
};

/// What differs between the kinds of links in route_registry. Main thread.
class link_policy {
 public:
  /// Further links of this kind are closed at once.
  [[nodiscard]] virtual std::size_t links_max() const = 0;
  /// returns: what the registry checks in the CONNECT of a peer that dialled; nothing: no login is
  /// needed, or TLS or the worker checks it.
  [[nodiscard]] virtual std::optional<link_login> login() const = 0;
  [[nodiscard]] virtual dial_terms dial(const protocol::plane::dial_route&) const = 0;
  /// returns: a peer's CONNECT without its secrets, for control; nothing if it is malformed. As
  /// defined here, it reads the CONNECT of routes and gateways.
  [[nodiscard]] virtual std::optional<std::string> public_connect(std::string_view json) const;
  /// returns: whether a later INFO is about its sender, so that a control that starts later needs
  /// it. Only the last such INFO is kept.
  [[nodiscard]] virtual bool keeps_info(std::string_view json) const = 0;
  /// returns: the `terms` that the worker gets with this command.
  [[nodiscard]] virtual std::string terms(const protocol::plane::register_route& order) const {
    return std::string(order.terms);
  }

 protected:
  ~link_policy() = default;
};

/// returns: the configured URL that is dialled; null if the address comes from gossip.
[[nodiscard]] const config::route_url* dialled_url(const protocol::plane::dial_route&,
                                                   std::span<const config::route_url>);
/// returns: the terms with the names for TLS. A peer that is dialled by name must have that name.
/// One that is dialled by address may instead have the first name among the configured URLs, as
/// with nats-server.
[[nodiscard]] dial_terms with_server_names(const protocol::plane::dial_route&,
                                           std::span<const config::route_url>);
/// returns: the CONNECT of a route or a gateway with this login, unless its user is empty.
[[nodiscard]] std::string with_login(std::string_view json, const link_login&);

}  // namespace wirebird::agent
