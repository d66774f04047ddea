#pragma once

#include "dataplane/auth/secret.hh"

#include <cstdint>
#include <string>

namespace wirebird::config {

/// A server to connect to, from a URL such as `nats://user:password@host:6222`.
struct route_url {
  std::string text;        ///< the URL without user and password: for logs and pages
  std::string host;        ///< a name or an address, without brackets
  std::uint16_t port = 0;  ///< 0: the URL has none, so each attempt to connect fails
  std::string user;
  auth::secret password;
};

}  // namespace wirebird::config
