#include "dataplane/broker/lanes/route_table.hh"

#include <algorithm>

namespace wirebird::broker {

void route_table::apply(const crossing::route_state& changed) noexcept {
  const unsigned route = changed.route;
  if (changed.is_forgotten) return numbers_.release(route);
  const std::uint64_t lowest = lowest_identity();
  if (changed.peer != states_[route].peer) {
    count_peer(states_[route], false);
    count_peer(changed, true);
    peers_[route] = changed.peer;
    if (!changed.has_flow) random_peers_ += changed.peer == 0 ? -1 : 1;
    if (changed.has_flow) paced_routes_ = changed.peer == 0 ? paced_routes_ - 1 : paced_routes_ + 1;
    std::erase_if(switches_, [route](const pending_switch& each) { return each.route == route; });
    if (data_workers_.erase(route) > 0) update_data_workers();
  }
  states_[route] = changed;
  silences_[route] = changed.is_silent || changed.is_data_silent;
  if (lowest_identity() != lowest && on_lowest_identity) on_lowest_identity();
}

void route_table::count_peer(const crossing::route_state& state, bool is_added) {
  if (state.peer == 0) return;
  if (!state.knows_topology) older_peers_ += is_added ? 1 : -1;
  if (is_added)
    identities_.emplace(state.identity, state.route);
  else
    identities_.erase({state.identity, state.route});
}

std::optional<unsigned> route_table::find_server(std::uint32_t identity) const noexcept {
  for (const auto& [each, route] : identities_)
    if (static_cast<std::uint32_t>(each) == identity && peers_[route] != 0) return route;
  return std::nullopt;
}

std::optional<route_table::own_connection> route_table::find_own(
    std::uint64_t link) const noexcept {
  if (const auto data = own_data_.find(link); data != own_data_.end()) return data->second;
  const std::optional<unsigned> route = find(link);
  if (!route) return std::nullopt;
  return own_connection{*route, states_[*route].peer};
}

void route_table::switch_to(unsigned route, std::uint64_t peer, std::uint64_t next_fanout) {
  if (peer == 0) return confirm_switch(route);
  peers_[route] = peer;
  data_workers_[route] = worker_of_peer(peer);
  update_data_workers();
  lanes_.request_fences();
  if (next_fanout == 0)
    confirm_switch(route);
  else
    switches_.push_back({route, peer, next_fanout});
}

bool route_table::is_switching(unsigned route) const noexcept {
  return std::ranges::find(switches_, route, &pending_switch::route) != switches_.end();
}

void route_table::select_for_fanout(std::uint64_t number) noexcept {
  for (const pending_switch& each : switches_)
    peers_[each.route] = number < each.next_fanout ? states_[each.route].peer : each.peer;
}

void route_table::finish_switches(std::uint64_t oldest_fanout) {
  std::erase_if(switches_, [&](const pending_switch& each) {
    if (oldest_fanout < each.next_fanout) return false;
    confirm_switch(each.route);
    return true;
  });
}

void route_table::confirm_switch(unsigned route) {
  const crossing::route_state& state = states_[route];
  if (const unsigned owner = worker_of_peer(state.peer); owner != lanes_.self())
    lanes_.send_signal(owner, {.event = crossing::route_event::switched, .to = state.link});
}

void route_table::update_data_workers() noexcept {
  crossing::worker_set workers;
  for (const auto& [route, worker] : data_workers_) workers.add(worker);
  workers.remove(lanes_.self());
  lanes_.set_data_workers(workers);
}

}  // namespace wirebird::broker
