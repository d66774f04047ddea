#pragma once

#include "control/config/tls_block.hh"
#include "dataplane/base/time.hh"
#include "protocol/plane/shared_options.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::config {

/// The block `websocket`, but for its logins, which are in auth::rules.
struct websocket_options : listener_options, protocol::plane::websocket_block {
  bool proxy_protocol = false;  ///< trusted senders begin with a PROXY header
  duration ping_interval{};     ///< 0: as for other clients
  std::string user_cookie;      ///< names of cookies with credentials; empty: none
  std::string pass_cookie;
  std::string token_cookie;
  std::string jwt_cookie;
  std::vector<std::pair<std::string, std::string>> headers;  ///< of the response to an upgrade

  [[nodiscard]] bool is_secure() const noexcept { return tls.has_value(); }
};

}  // namespace wirebird::config
