#pragma once

#include "control/discovery/types.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::commands {

/// What the configuration of a balancer says besides the servers.
struct balancer_settings {
  std::string bind = "*";
  std::uint16_t port = 4222;
  std::uint16_t http_port = 8222;  ///< 0: monitoring pages are not balanced
  std::uint16_t gateway_port = 0;  ///< of the balancer and of every HTTP gateway; 0: none
  std::string check = "/healthz";  ///< the page that HAProxy asks of each server
  bool round_robin = false;        ///< false: least connections
  bool proxy_protocol = false;
  std::string advertise;  ///< `host[:port]` at which clients reach the balancer; empty: unknown
};

/// The template for `haproxy` or `nginx`; empty: there is none for this program.
[[nodiscard]] std::string_view template_for(std::string_view program);

/// returns: whether a template shows HTTP services.
[[nodiscard]] bool shows_services(std::string_view text);

/// Fills in a template. Names of servers become unique, and nothing of what a server says about
/// itself has another meaning to the balancer: letters, digits, `.`, `-` and `_` remain. A server
/// without a client address is left out. Entries with an HTTP address become the services.
[[nodiscard]] std::string render_balancer(std::string_view text, const balancer_settings&,
                                          std::vector<control::server_entry>);

/// One line `{"nodes":[...],"services":[...]}` with the entries as a registry has them.
[[nodiscard]] std::string render_json(std::vector<control::server_entry>);

}  // namespace wirebird::commands
