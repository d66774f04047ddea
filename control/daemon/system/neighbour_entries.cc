#include "control/daemon/system/neighbour_entries.hh"

#include "control/common/go_text.hh"
#include "protocol/json_writer.hh"
#include "protocol/plane/messages.hh"
#include "protocol/plane/route_messages.hh"
#include "protocol/server_description.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

namespace wirebird::control {

namespace {

/// Whether so many nodes are all that a new JetStream cluster waits for.
bool are_all_expected_nodes(const cluster_view& cluster, std::size_t nodes) {
  // A complete cluster may have several names for one server.
  std::size_t expected = cluster.urls.size();
  if (cluster.is_complete) expected = std::min(expected, cluster.routes.size() + 1);
  for (const auto& [name, urls] : cluster.gateways.settings.remotes)
    if (name != cluster.name) expected += urls.size();
  return nodes >= std::max<std::size_t>(expected, 2);
}

/// returns: the whole RMSG operation.
std::string route_entry_event(const snapshot& from, const std::string& neighbour_id,
                              bool claims_jetstream) {
  const settings& own = from.server;
  protocol::json_object_writer event;
  event.add_json("server", protocol::server_object({.name = own.peer_name(),
                                                    .host = own.host,
                                                    .id = neighbour_id,
                                                    .cluster = from.cluster.name,
                                                    .domain = own.engine.domain,
                                                    .version = own.version,
                                                    .tags = {},
                                                    .metadata = {},
                                                    .has_jetstream = claims_jetstream},
                                                   go_time(from.now_ns)));
  event.add(protocol::role_key, protocol::broker_role);
  const std::string body = std::move(event).finish();
  return "RMSG " + own.system_account + " $SYS.SERVER." + own.server_id + ".STATSZ " +
         std::to_string(body.size()) + "\r\n" + body + "\r\n";
}

}  // namespace

void neighbour_entries::update(const snapshot& from, const active_servers& others,
                               const sender& send) {
  const std::size_t other_nodes = others.nodes_if_any_lacks_storage();
  const bool claim = other_nodes == 0 || !are_all_expected_nodes(from.cluster, other_nodes + 1);
  const std::map<std::uint64_t, bool> before = std::exchange(claims_, {});
  for (const cluster_view::route& route : from.cluster.routes) {
    if (!others.is_storing_nats_server(route.peer_id)) continue;
    const auto sent = before.find(route.id);
    if ((sent != before.end() && sent->second == claim) ||
        send(protocol::plane::encode(protocol::plane::send_to_route{
            route.id, route_entry_event(from, route.peer_id, claim)})))
      claims_.emplace(route.id, claim);
  }
}

}  // namespace wirebird::control
