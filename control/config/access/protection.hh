#pragma once

#include "control/config/options.hh"

#include <cstdint>
#include <string>
#include <vector>

/// What each listener requires of its peers, for the refusals and the warnings that compare them.
namespace wirebird::config {

/// What a peer without credentials gets, from the most to the least.
enum class anonymous_access : std::uint8_t { full, as_user, none };

/// What a listener requires of every peer.
struct protection {
  anonymous_access anonymous = anonymous_access::full;
  bool tls = false;
  bool certificate = false;
  bool pinned_key = false;
  /// A valid certificate is all that a peer needs, whatever its name and its key are.
  bool admits_any_certificate = false;

  [[nodiscard]] bool admits_nobody_unknown() const noexcept {
    return anonymous == anonymous_access::none || certificate;
  }
};

/// The pointers refer to the options.
struct protected_listener {
  const char* name;  ///< of its block
  protection by;
  const listener_options* address = nullptr;      ///< null for the HTTP gateway
  const auth::listener_logins* logins = nullptr;  ///< if it has a `no_auth_user` of its own
};

[[nodiscard]] anonymous_access access_of_clients(const auth::rules&, const auth::listener_logins&);
[[nodiscard]] protection protection_of_clients(const options&);
/// All listeners that are enabled, except for the client port and the Unix socket.
[[nodiscard]] std::vector<protected_listener> other_listeners(const options&);
[[nodiscard]] bool is_loopback_host(const std::string& host);

}  // namespace wirebird::config
