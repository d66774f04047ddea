// Spreads links over the workers: chooses the worker that dials, and opens the data connections of
// routes. wirebird-control knows of neither.

#include "control/server/cluster/route_registry.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/route/connect.hh"

#include <algorithm>
#include <bit>

namespace wirebird::agent {

std::size_t route_registry::shared_worker(protocol::link_kind kind, const ip_address& peer,
                                          std::size_t nearest) {
  std::set<std::size_t> used;
  for (const auto& [id, one] : routes_)
    if (one.kind == kind && one.dial != 0) used.insert(one.worker);
  for (const auto& [number, one] : dials_)
    if (one.shared_worker) used.insert(*one.shared_worker);
  if (used.empty() || used.contains(nearest)) return nearest;
  for (const std::size_t number : used)
    for (const nic_group& nic : nics_)
      if (nic.has_worker(number) && nic.can_dial(peer)) return number;
  const std::string text =
      "The NIC of the other leaf remotes has no route to " + to_string(peer) +
      ". Only remotes on the NIC of the system account's remote reach the hub's JetStream API";
  if (const auto line = failures_.admit(text, worker::read_clock().time_since_epoch()))
    log_.warning(*line);
  return nearest;
}

std::size_t route_registry::dialling_worker(const protocol::plane::dial_route& order,
                                            const dial_terms& parameters) {
  const std::size_t turn = parameters.worker ? *parameters.worker : next_worker_++;
  std::size_t chosen = turn % workers_.size();
  worker_loads::candidates among{.count = static_cast<unsigned>(workers_.size())};
  if (const auto peer = parse_ip(order.address); peer && nics_.size() > 1) {
    const auto uses_kernel = [&](const nic_group& nic) { return nic.dials_over_kernel(*peer); };
    if (!std::ranges::all_of(nics_, uses_kernel)) {
      const auto suitable = workers_that_reach(nics_, *peer, worker::listener_of(order.kind));
      chosen = suitable[turn % suitable.size()];
      for (const nic_group& nic : nics_)
        if (nic.has_worker(chosen))
          among = {nic.first_worker(), static_cast<unsigned>(nic.workers.size())};
    }
    if (parameters.worker) return shared_worker(order.kind, *peer, chosen);
  }
  if (parameters.worker || loads_ == nullptr) return chosen;
  const auto preferred = static_cast<unsigned>(chosen);
  const instant now = clock_();
  const std::optional<unsigned> placed =
      loads_->place_link(role_of(worker::listener_of(order.kind)), preferred, among, now);
  return placed ? *placed : loads_->choose(preferred, among, now);
}

void route_registry::set_connections_per_route(unsigned most,
                                               unsigned separating_workers_min) noexcept {
  connections_per_route_ = most;
  separates_directions_ = separating_workers_min != 0 && workers_.size() >= separating_workers_min;
  if (loads_ != nullptr) loads_->set_connections_per_route(most);
}

bool route_registry::can_serve(const nic_group& nic, const link& route) const {
  if (nic.has_worker(route.worker)) return true;
  const bool is_accepted = route.dial == 0;
  if (is_accepted && workers_[route.worker]->listeners.port(worker::listener_kind::route) == 0)
    return true;
  // A listener on a NIC also has a kernel socket only if the kernel shares an address.
  if (is_accepted &&
      std::ranges::none_of(nics_, [](const auto& any) { return any.link.is_shared; }))
    return false;
  const auto peer = parse_ip(route.address);
  const auto own =
      std::ranges::find_if(nics_, [&](const auto& any) { return any.has_worker(route.worker); });
  return peer && own->dials_over_kernel(*peer) && nic.dials_over_kernel(*peer);
}

void route_registry::plan_data_connections(link& route) const {
  protocol::route_info peer;
  if (route.kind != protocol::link_kind::route || !protocol::read_info(route.info, peer) ||
      peer.flow.empty())
    return;
  const protocol::flow_offer own{.worker = static_cast<unsigned>(route.worker),
                                 .workers = static_cast<unsigned>(workers_.size()),
                                 .connections_max = connections_per_route_,
                                 .separates_directions = separates_directions_};
  route.data.emplace(own, peer, std::move(route.dial_command));
  for (const nic_group& nic : nics_)
    if (!can_serve(nic, route))
      for (const worker::worker* const other : nic.workers) route.data->exclude(other->number);
}

data_connections* route_registry::plan_of(std::uint64_t route) {
  const auto found = routes_.find(route);
  if (found == routes_.end()) return nullptr;
  std::optional<data_connections>& plan = found->second.data;
  return plan ? &*plan : nullptr;
}

worker_loads::candidates route_registry::candidates_of(
    const data_connections& plan) const noexcept {
  return {.count = static_cast<unsigned>(workers_.size()), .excluded = ~plan.open_workers()};
}

void route_registry::dial_data_connection(std::uint64_t route) {
  data_connections* const plan = plan_of(route);
  if (plan == nullptr || is_leaving_) return;
  const std::uint64_t number = ++last_data_dial_;
  if (std::optional<std::string> command = plan->next_dial(number)) {
    auto worker = static_cast<unsigned>(std::countr_zero(plan->open_workers()));
    if (loads_ != nullptr)
      worker = loads_->place_link(connection_role::route, worker, candidates_of(*plan), clock_())
                   .value_or(worker);
    if (give(worker, std::move(*command))) dials_[number] = {.data_of = route};
  } else if (plan->is_incomplete() && !plan->was_renewed()) {
    note(route, routes_.at(route),
         "Not all data connections could be opened, so some workers share the route");
  }
}

void route_registry::notice_data_connection(std::uint64_t id, link& accepted) {
  protocol::route_connect connect;
  if (accepted.kind != protocol::link_kind::route || accepted.dial != 0 || !accepted.info.empty() ||
      !protocol::read_connect(accepted.connect, connect) || connect.data_of_route == 0)
    return;
  tell(accepted, protocol::plane::encode(protocol::plane::route_closed{.route = id}));
  accepted.data_of = connect.data_of_route;
}

void route_registry::admit_data_connection(std::uint64_t id, link& one) {
  if (one.data_of == 0 || !one.is_authorized || one.info.empty() || one.is_registered) return;
  data_connections* const plan = plan_of(one.data_of);
  protocol::route_info peer;
  const bool has_same_direction =
      plan != nullptr && (routes_.at(one.data_of).dial == 0) == (one.dial == 0);
  if (!has_same_direction || !protocol::read_info(one.info, peer) ||
      !plan->admit(one.worker, peer.server_id)) {
    // The listener chooses by the links of all peers, and may never reach what this route lacks.
    if (has_same_direction && one.dial == 0 && loads_ != nullptr && plan->expects(peer.server_id))
      loads_->expect_data_connection(candidates_of(*plan), clock_());
    give(one.worker, protocol::plane::encode(protocol::plane::close_route{.route = id}));
    return;
  }
  one.is_registered = true;
  --counts_[index_of(one.kind)];  // from now on, the plan of the route bounds it
  give(one.worker,
       protocol::plane::encode(protocol::plane::register_route{.route = id,
                                                               .peer_id = peer.server_id,
                                                               .peer_name = peer.server_name,
                                                               .has_headers = peer.headers,
                                                               .takes_back = true,
                                                               .data_of = one.data_of}));
}

void route_registry::on_confirmed(std::uint64_t id) {
  const auto found = routes_.find(id);
  if (found == routes_.end()) return;
  link& one = found->second;
  if (std::exchange(one.is_confirmed, true) && !(one.data && one.data->renew())) return;
  if (one.dial != 0) dial_data_connection(one.data_of != 0 ? one.data_of : id);
}

void route_registry::on_data_connection_closed(const link& closed) {
  if (!closed.is_registered) --counts_[index_of(closed.kind)];
  // The workers close a route that has lost a confirmed data connection.
  data_connections* const plan = closed.is_confirmed ? nullptr : plan_of(closed.data_of);
  if (plan == nullptr) return;
  if (closed.is_registered) plan->on_closed(closed.worker);
  if (closed.dial != 0) dial_data_connection(closed.data_of);
}

}  // namespace wirebird::agent
