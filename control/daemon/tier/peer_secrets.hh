#pragma once

#include "control/daemon/tier/roster.hh"

#include <span>
#include <string>

namespace wirebird::control::tier {

/// Removes the secrets that nats-server puts into its list of connections. `data`: the answer of
/// that node for any endpoint. `own_users`: the names of users that this server knows.
///
/// Before 2.11.2, `authorized_user` is the token of a client that has logged in with one. A token
/// cannot be told from a name, so only public keys and the names in `own_users` are kept.
///
/// `jwt` may be a bearer token, which is a whole login. A closed connection has that key even if it
/// has no user, and even if the request did not ask for `auth`.
[[nodiscard]] std::string without_secrets(const node&, std::string data,
                                          std::span<const std::string> own_users);

}  // namespace wirebird::control::tier
