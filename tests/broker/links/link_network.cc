#include "tests/broker/links/link_network.hh"

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <iterator>

namespace wirebird::broker {

link_network::link_network(const std::vector<cluster_plan>& plans, random& choices)
    : choices_(choices), prints_(std::getenv("WIREBIRD_TRACE") != nullptr) {
  using protocol::link_kind;
  for (std::size_t cluster = 0; cluster < plans.size(); ++cluster)
    for (std::size_t i = 0; i < plans[cluster].servers; ++i)
      nodes.emplace_back(cluster, i, plans[cluster], choices);
  for (linked_server& one : nodes) {
    const cluster_plan& plan = plans[one.cluster];
    for (linked_server* const other : members_of(one.cluster))
      if (one.name < other->name) links_.push_back({link_kind::route, &one, {other}});
    for (std::size_t other = 0; other < plans.size(); ++other)
      if (other != one.cluster && plan.has_gateways && plans[other].has_gateways)
        links_.push_back({link_kind::gateway, &one, members_of(other)});
    if (plan.hub)
      for (const char* const account : simulated_accounts)
        links_.push_back({link_kind::leaf, &one, members_of(*plan.hub), account});
  }
  for (link& each : links_) each.dial_at = now + any_time_below(100ms);
}

link_network::~link_network() {
  for (linked_server& each : nodes) each.shutdown();
  for (const instant done = now + settling_time; now < done; now += tick)
    for (linked_server& each : nodes) each.run(now);
}

duration link_network::any_time_below(duration limit) {
  return duration(choices_.below(static_cast<std::uint64_t>(limit.count())));
}

std::vector<linked_server*> link_network::members_of(std::size_t cluster) {
  std::vector<linked_server*> members;
  for (linked_server& each : nodes)
    if (each.cluster == cluster) members.push_back(&each);
  return members;
}

void link_network::trace(const std::string& from, const std::string& to, std::string_view bytes) {
  digest = siphash({digest, 0}, as_bytes(bytes));
  if (prints_)
    std::cout << (now.time_since_epoch() - 1h) / 1ms << " ms " << from << " > " << to << ' '
              << testing::PrintToString(bytes) << '\n';
}

void link_network::dial(link& wanted) {
  wanted.dial_at = never;
  linked_server* const target = wanted.targets[choices_.below(wanted.targets.size())];
  const end dialling{wanted.from, &wanted.from->dial(wanted.kind, wanted.account)};
  const end accepting{target, &target->accept(wanted.kind)};
  connections_.push_back(
      {&wanted, {dialling, accepting}, choices_.chance(1, 2) ? delay_max : tick});
}

void link_network::carry(end& from, const end& to, duration delay) {
  if (!from.socket->received.empty()) {
    const std::string bytes = std::exchange(from.socket->received, {});
    trace(from.node->name, to.node->name, bytes);
    if (bytes.find("MSG ") != std::string::npos) ++messages_sent;
    const std::size_t split = choices_.below(bytes.size());
    for (const std::string& piece : {bytes.substr(0, split), bytes.substr(split)})
      from.in_flight.emplace_back(now + any_time_below(delay), piece);
  }
  for (; !from.in_flight.empty() && from.in_flight.front().first <= now; from.in_flight.pop_front())
    to.socket->send(from.in_flight.front().second);
}

void link_network::cut_any() {
  if (connections_.empty()) return;
  connection& chosen = *std::next(connections_.begin(),
                                  static_cast<std::ptrdiff_t>(choices_.below(connections_.size())));
  if (std::exchange(chosen.is_cut, true)) return;
  trace(chosen.ends[0].node->name, chosen.ends[1].node->name, "(cut)");
  for (end& each : chosen.ends)
    if (choices_.chance(3, 4)) each.reset_at = now + any_time_below(50ms);
}

void link_network::follow_cut(connection& broken) {
  for (const end& each : broken.ends)
    if (now >= each.reset_at) each.socket->reset();
  if (broken.of == nullptr || !broken.ends[0].socket->ended) return;
  // wirebird-control never registers two routes to one server.
  if (broken.of->kind == protocol::link_kind::route && !broken.ends[1].socket->ended) return;
  // As in a real network, the pause outlasts the messages that are still on their way.
  std::exchange(broken.of, nullptr)->dial_at = now + settling_time / 2;
}

void link_network::step() {
  now += tick;
  for (linked_server& each : nodes) each.run(now);
  for (link& each : links_)
    if (now >= each.dial_at) dial(each);
  for (connection& each : connections_) {
    if (each.is_cut) {
      follow_cut(each);
      continue;
    }
    auto& [one, other] = each.ends;
    each.is_cut = !one.socket->is_open() || !other.socket->is_open();
    EXPECT_FALSE(each.is_cut) << "a healthy link from " << one.node->name << " to "
                              << other.node->name << " was closed: " << one.socket->received
                              << other.socket->received;
    carry(one, other, each.delay);
    carry(other, one, each.delay);
  }
  connections_.remove_if(
      [](const connection& each) { return each.of == nullptr && each.ends[1].socket->ended; });
}

bool link_network::is_whole() const {
  return connections_.size() == links_.size() &&
         std::ranges::none_of(connections_, &connection::is_cut);
}

}  // namespace wirebird::broker
