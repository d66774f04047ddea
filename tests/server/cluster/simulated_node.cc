#include "tests/server/cluster/simulated_node.hh"

#include "protocol/route/connect.hh"

#include <gtest/gtest.h>

namespace wirebird::worker {
namespace {

namespace plane = protocol::plane;
constexpr std::uint16_t route_port = 6222;

}  // namespace

simulated_node::simulated_node(const simulated_workers::options& how, const sim::clock& clock,
                               sim::lan& hub, agent::log& log)
    : name("N" + std::to_string(how.host)),
      workers(how, clock, hub),
      stalled_until(how.count),
      registry_(log) {
  std::vector<worker*> all;
  for (unsigned i = 0; i < how.count; ++i) {
    worker& one = *all.emplace_back(&workers[i]);
    EXPECT_TRUE(one.port->tcp.listen(
        {{}, route_port}, listeners_.emplace_back(one.listeners.of(listener_kind::route))));
    dialers_.emplace_back(
        one.port->tcp, one.timers, one.choices,
        [this](const ip_address&) { return workers.address(); },
        [this, i](const endpoint& remote, const endpoint& local) {
          return workers.owner_of(remote, local) == i;
        });
  }
  registry_.open(all);
  registry_.serve(protocol::link_kind::route, policy_);
  config::cluster_options cluster;
  cluster.user = "route";
  cluster.password = auth::secret("secret");
  cluster.connections_per_peer = how.rules.route.connections_max;
  policy_.use(cluster);
  registry_.obey(plane::follow_routes{});
  protocol::route_info info;
  info.server_id = info.server_name = name;
  info.headers = true;
  registry_.obey(plane::route_texts{to_json(info)});
}

void simulated_node::run_control(const std::vector<simulated_node*>& dialled, instant now) {
  registry_.take_events();
  registry_.flush([&](std::string_view packet) {
    on_event(packet, now);
    return true;
  });
  for (const simulated_node* const peer : dialled) {
    if (now < next_dial_[peer->name]) continue;
    next_dial_[peer->name] = never;
    registry_.obey(plane::dial_route{.dial = dialled_.size(),
                                     .address = to_string(peer->workers.address()),
                                     .port = route_port,
                                     .needs_login = true,
                                     .connect = "{}"});
    dialled_.push_back(peer->name);
  }
}

void simulated_node::on_event(std::string_view packet, instant now) {
  const auto view = plane::message_view::parse({packet.data(), packet.size()});
  if (!view) FAIL() << "a malformed event";
  const auto event = plane::decode<plane::from_wirebird>(*view);
  if (const auto* const greeted = std::get_if<plane::route_info>(&event)) {
    protocol::route_info peer;
    ASSERT_TRUE(protocol::read_info(greeted->info, peer));
    if (routes_.try_emplace(peer.server_id, greeted->route).second)
      registry_.obey(
          plane::register_route{greeted->route, peer.server_id, peer.server_id, true, true});
    else
      registry_.obey(plane::close_route{.route = greeted->route});
  } else if (const auto* const closed = std::get_if<plane::route_closed>(&event)) {
    if (std::erase_if(routes_, [&](const auto& each) { return each.second == closed->route; }) > 0)
      closed_routes.emplace_back(closed->reason);
    next_dial_[dialled_.at(closed->dial)] = now + std::chrono::seconds(1);
  } else if (const auto* const failed = std::get_if<plane::dial_failed>(&event)) {
    next_dial_[dialled_.at(failed->dial)] = now + std::chrono::seconds(1);
  }
}

bool simulated_node::iterate(std::size_t at, instant now) {
  worker& one = workers[at];
  if (one.routes) one.routes->obey(one.broker, &dialers_[at], one.tls, now);
  return workers.iterate(at, now);
}

std::vector<broker::route_summary> simulated_node::connections() const {
  std::vector<broker::route_summary> all;
  for (std::size_t i = 0; i < workers.size(); ++i) {
    const broker::routes& host = workers[i].broker.cluster_routes();
    for (std::size_t place = 0; place < host.places(); ++place)
      if (const auto one = host.summary(place); one && one->flow.is_confirmed != 0)
        all.push_back(*one);
  }
  return all;
}

bool simulated_node::reset_any(random& choices, instant now) {
  std::vector<broker::route_summary> open = connections();
  std::erase_if(open, [](const auto& each) { return each.identity.dial != 0; });
  if (open.empty()) return false;
  const broker::route_summary& chosen = open[choices.below(open.size())];
  const auto& accepted = listeners_[chosen.flow.worker].accepted;
  const auto found = std::find_if(accepted.rbegin(), accepted.rend(), [&](const auto& each) {
    return each.first == chosen.identity.remote;
  });
  found->second->abort(now);
  return true;
}

std::uint64_t simulated_node::count(counter broker::counters::*which) const {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < workers.size(); ++i)
    sum += (workers[i].broker.counts().*which).value();
  return sum;
}

void simulated_node::end() {
  dialers_.clear();
  workers.end();
}

}  // namespace wirebird::worker
