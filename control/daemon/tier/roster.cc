#include "control/daemon/tier/roster.hh"

#include "protocol/statsz_role.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::control::tier {

namespace {

node_state state_of(const node& one, bool is_linked, moment now) {
  if (one.was_linked && !is_linked) return one.is_leaving ? node_state::left : node_state::lost;
  const bool is_silent =
      one.unanswered >= 2 && now.steady - one.unanswered_since > roster::silence_max;
  if (one.is_leaving) return is_silent ? node_state::left : node_state::leaving;
  return is_silent ? node_state::silent : node_state::up;
}

}  // namespace

std::string_view configured_name(std::string_view name) {
  if (name.ends_with(protocol::broker_name_suffix))
    name.remove_suffix(protocol::broker_name_suffix.size());
  return name;
}

roster::roster(std::string own_id, moment now) : own_id_(std::move(own_id)) {
  nodes_[own_id_] = {.id = own_id_, .since_ns = now.wall_ns};
}

const node* roster::find(std::string_view id) const noexcept {
  const auto found = nodes_.find(id);
  return found != nodes_.end() ? &found->second : nullptr;
}

node* roster::add(node new_node, bool has_just_joined, moment now) {
  const bool is_back = new_node.reporter.empty() && remove_predecessors(new_node);
  if (nodes_.size() == nodes_max) {
    const auto oldest = std::ranges::min_element(nodes_, {}, [](const auto& each) {
      return std::pair(!each.second.is_gone(), each.second.since_ns);
    });
    if (!oldest->second.is_gone()) return nullptr;
    nodes_.erase(oldest);
  }
  new_node.since_ns = now.wall_ns;
  if (is_back)
    add_event(new_node, "node_back", "it has restarted", now);
  else if (has_just_joined)
    add_event(new_node, "node_joined", "", now);
  const std::string id = new_node.id;
  return &nodes_.emplace(id, std::move(new_node)).first->second;
}

bool roster::remove_predecessors(const node& server) {
  bool was_gone = false;
  std::erase_if(nodes_, [&](const auto& each) {
    const node& other = each.second;
    const bool is_same = other.kind == "gateway"
                             ? other.cluster == server.cluster
                             : configured_name(other.name) == configured_name(server.name) &&
                                   (other.is_gone() || !other.reporter.empty());
    was_gone = was_gone || (is_same && other.is_gone());
    return is_same;
  });
  return was_gone || remove_unnamed_predecessor(server);
}

bool roster::remove_unnamed_predecessor(const node& server) {
  if (!is_generated_name(server.name)) return false;
  auto latest = nodes_.end();
  for (auto each = nodes_.begin(); each != nodes_.end(); ++each) {
    const node& other = each->second;
    if (other.is_gone() && other.had_route && other.cluster == server.cluster &&
        is_generated_name(other.name) &&
        (latest == nodes_.end() || other.since_ns > latest->second.since_ns))
      latest = each;
  }
  if (latest == nodes_.end()) return false;
  nodes_.erase(latest);
  return true;
}

node* roster::on_server_message(const std::string& id, const std::string& name,
                                const std::string& cluster, moment now) {
  const auto known = nodes_.find(id);
  node* const one = known != nodes_.end()
                        ? &known->second
                        : add({.id = id, .name = name, .cluster = cluster}, true, now);
  if (one == nullptr) return nullptr;
  // The event about its arrival has the name of its route.
  if (one->name != name)
    for (node_event& each : events_)
      if (each.node_id == id) each.name = name;
  one->name = name;
  one->cluster = cluster;
  one->is_server = true;
  one->unanswered = 0;
  if (one->is_gone() && !one->had_route) one->was_linked = false;
  return one;
}

void roster::on_route_address(std::string_view id, std::string ip) {
  const auto found = nodes_.find(id);
  if (found != nodes_.end() && found->second.host.empty()) found->second.host = std::move(ip);
}

void roster::on_asked(moment now) {
  for (auto& [id, each] : nodes_)
    if (each.is_server && id != own_id_ && each.unanswered++ == 0)
      each.unanswered_since = now.steady;
}

std::set<std::string> roster::linked_ids(const cluster_view& own, moment now) {
  std::set<std::string> linked{own_id_};
  for (const cluster_view::route& route : own.routes) {
    const auto known = nodes_.find(route.peer_id);
    const std::string& name = route.peer_name.empty() ? route.peer_id : route.peer_name;
    node* const peer =
        known != nodes_.end()
            ? &known->second
            : add({.id = route.peer_id, .name = name, .cluster = own.name}, true, now);
    if (peer == nullptr) continue;
    peer->had_route = true;
    peer->is_leaving = peer->is_leaving || route.is_leaving;
    linked.insert(route.peer_id);
  }
  for (const auto& [id, each] : nodes_) {
    if (each.state != node_state::up && each.state != node_state::leaving) continue;
    for (const auto& [kind, report] : each.links)
      for (const auto& [peer_id, link] : report.by_peer)
        if (const node* const peer = find(peer_id); peer != nullptr && !peer->had_route)
          linked.insert(peer_id);
  }
  return linked;
}

void roster::review(const cluster_view& own, moment now) {
  const std::set<std::string> linked = linked_ids(own, now);
  for (auto& [id, each] : nodes_) {
    const bool is_linked = linked.contains(id);
    // Requests that it missed while it was gone do not make it silent.
    if (is_linked && each.state == node_state::lost && each.had_route) each.unanswered = 0;
    each.was_linked = each.was_linked || is_linked;
    enter(each, state_of(each, is_linked, now), now);
  }
  // A server may return under a new id before the loss of its old one shows.
  std::set<std::string_view> present;
  for (const auto& [id, each] : nodes_)
    if (!each.is_gone() && each.reporter.empty()) present.insert(configured_name(each.name));
  std::erase_if(nodes_, [&](const auto& each) {
    const node& one = each.second;
    return one.is_gone() && (present.contains(configured_name(one.name)) ||
                             std::chrono::nanoseconds(now.wall_ns - one.since_ns) > gone_time_max);
  });
}

void roster::enter(node& one, node_state next, moment now) {
  if (std::exchange(one.state, next) == next) return;
  one.since_ns = now.wall_ns;
  if (one.is_gone()) one.links.clear();
  switch (next) {
    case node_state::up: return add_event(one, "node_back", "it is reachable again", now);
    case node_state::leaving: return add_event(one, "node_leaving", "it announced its end", now);
    case node_state::silent: return add_event(one, "node_silent", "it does not answer", now);
    case node_state::left: return add_event(one, "node_left", "it has shut down", now);
    case node_state::lost: break;
  }
  add_event(one, "node_lost",
            one.had_route ? "its route closed without notice" : "no server has a link to it", now);
}

void roster::add_event(const node& about, std::string_view type, std::string_view reason,
                       moment now) {
  if (events_.size() == events_max) events_.pop_front();
  events_.push_back(
      {++events_total_, now.wall_ns, type, about.id, about.name, about.reporter, reason});
}

}  // namespace wirebird::control::tier
