#include "control/server/cluster/route_policy.hh"

#include "control/server/cluster/gateway_policy.hh"

#include <utility>

namespace wirebird::agent {

void route_policy::use(const config::cluster_options& next) {
  constexpr auto kind = protocol::link_kind::route;
  registry_.take_events();  // a peer that came in before TLS checked names still needs its password
  registry_.set_connections_per_route(
      next.connections_per_peer.value_or(1),
      next.connections_per_peer == 1U ? 0 : protocol::separating_workers_min);
  const std::optional<link_login> last_login = login();
  const config::cluster_options last = std::exchange(cluster_, next);
  if (login() && login() != last_login) registry_.close_accepted(kind);
  if (next.imports != last.imports || next.exports != last.exports)
    registry_.close_if(
        kind, [](const route_registry::link&) { return true; }, "", "Permissions Changed");
}

std::optional<link_login> route_policy::login() const {
  // Where the certificate names the peer, TLS has checked it.
  if (cluster_.user.empty() || (cluster_.tls && cluster_.tls->rules.checks_peer_name))
    return std::nullopt;
  return link_login{cluster_.user, cluster_.password};
}

dial_terms route_policy::dial(const protocol::plane::dial_route& order) const {
  dial_terms parameters = with_server_names(order, cluster_.routes);
  link_login own;
  if (const config::route_url* const url = dialled_url(order, cluster_.routes))
    own = {url->user, url->password};
  else if (order.needs_login)
    own = {cluster_.user, cluster_.password};
  parameters.connect = with_login(order.connect, own);
  return parameters;
}

bool route_policy::keeps_info(std::string_view json) const {
  return json.find("\"ldm\":true") != std::string_view::npos;
}

std::string route_policy::terms(const protocol::plane::register_route& order) const {
  return routed_reply_hash(order.peer_id);
}

}  // namespace wirebird::agent
