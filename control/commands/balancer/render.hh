#pragma once

#include "control/commands/balancer/settings.hh"
#include "control/registry/types.hh"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::commands {

/// The template for `haproxy` or `nginx`; empty: there is none for this program.
[[nodiscard]] std::string_view template_for(std::string_view program);

/// returns: whether a template shows HTTP services.
[[nodiscard]] bool shows_services(std::string_view text);

/// returns: whether a template lists the servers.
[[nodiscard]] bool shows_nodes(std::string_view text);

/// returns: how many of the entries a template gets as servers.
[[nodiscard]] std::size_t count_nodes(const std::vector<control::server_entry>&);

/// Fills in a template. Names of servers become unique, and nothing of what a server says about
/// itself has another meaning to the balancer: letters, digits, `.`, `-` and `_` remain. A server
/// without a client address is left out. Entries with an HTTP address become the services.
[[nodiscard]] std::string render_balancer(std::string_view text, const balancer_settings&,
                                          std::vector<control::server_entry>);

/// One line `{"nodes":[...],"services":[...]}` with the entries as a registry has them.
[[nodiscard]] std::string render_json(std::vector<control::server_entry>);

}  // namespace wirebird::commands
