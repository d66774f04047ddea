#include "perf/load/jetstream/placement.hh"

#include "perf/load/wire/client_set.hh"

namespace wirebird::load {

void client_placement::find_leader(const std::string& leader, const client_connection& admin) {
  const jetstream_options& wanted = settings_.jetstream;
  const protocol::server_info& first = admin.info();
  const bool stores_itself =
      first.jetstream && (wanted.domain.empty() || wanted.domain == first.domain);
  // A server without a cluster names no leader, or names it by the id of its storage engine.
  leader_ = stores_itself && (leader.empty() || first.cluster.empty()) ? first.server_name : leader;
  if (first.server_name == leader_ || !(wanted.is_on_leader || settings_.spread)) return;
  for (std::size_t i = 1; i < settings_.servers.size(); ++i) {
    const client_connection other(admin.poller(), settings_, settings_.servers[i]);
    if (other.info().server_name != leader_) continue;
    leader_index_ = i;
    return;
  }
  if (wanted.is_on_leader)
    refuse("--on-leader", "",
           "the leader \"" + excerpt_of(leader_) +
               "\" is not among the servers; give all nodes to --server");
}

const server_address& client_placement::server_of(std::size_t client) const {
  return settings_
      .servers[(leader_index_ + (settings_.spread ? client : 0)) % settings_.servers.size()];
}

void client_placement::add(const protocol::server_info& node) {
  const std::lock_guard guard(lock_);
  ++clients_[node.server_name];
}

void client_placement::add_to(report& out) const {
  std::string nodes;
  for (const auto& [name, count] : clients_)
    nodes += (nodes.empty() ? "" : ", ") + excerpt_of(name) + ": " + std::to_string(count);
  const auto on_leader = clients_.find(leader_);
  out.add("leader", excerpt_of(leader_));
  out.add("clients_on_leader", on_leader != clients_.end() ? on_leader->second : 0);
  out.add("clients_by_node", nodes);
}

}  // namespace wirebird::load
