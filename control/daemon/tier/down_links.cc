#include "control/daemon/tier/down_links.hh"

#include "protocol/json_access.hh"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

namespace wirebird::control::tier {

namespace {

/// Of each list of one server, which bounds the roster's memory.
constexpr std::size_t link_facts_max = 256;

void read_configured_links(link_facts& into, const boost::json::value& varz) {
  into.gateways.clear();
  for (const boost::json::value& each : list_at(varz, "/gateway/gateways"))
    if (into.gateways.size() < link_facts_max) into.gateways.insert(name_at(each, "/name"));
  into.gateways.erase(name_at(varz, "/gateway/name"));
  into.first_remote = name_at(varz, "/leaf/remotes/0/urls/0");
}

void read_outbound_gateways(link_facts& into, const boost::json::value& gatewayz) {
  into.connected_gateways.clear();
  if (const boost::json::object* const all = json_at(gatewayz, "/outbound_gateways").if_object())
    for (const auto& each : *all)
      if (json_at(each.value(), "/connection").is_object() &&
          into.connected_gateways.size() < link_facts_max)
        into.connected_gateways.emplace(each.key().substr(0, json_name_bytes_max));
}

void read_reported_links(link_facts& into, const boost::json::value& nodez, moment now) {
  into.is_reported = json_at(nodez, "/configured_links").is_array();
  into.dialled_down = dialled_links_down(nodez, now);
  into.lost_leaves.clear();
  for (const boost::json::value& each : list_at(nodez, "/findings/lost_leaves"))
    if (into.lost_leaves.size() < leaf_roll::lost_max)
      into.lost_leaves[name_at(each, "/name")] = number_at<std::int64_t>(each, "/since_ns");
}

/// A server that does not report the states of its links has only its configuration and its lists
/// of connections. Those do not tell several remotes apart, nor which server a route leads to.
std::vector<down_link> inferred_links_down(const node& of, moment now) {
  const link_facts& facts = of.wanted_links;
  std::vector<down_link> found;
  if (!of.has_answered("VARZ", now)) return found;
  if (of.has_answered("GATEWAYZ", now))
    for (const std::string& each : facts.gateways)
      if (!facts.connected_gateways.contains(each))
        found.push_back({.kind = "gateway", .name = each, .is_configured = true});
  if (of.has_answered("LEAFZ", now) && !facts.first_remote.empty() && !facts.leaves.has_hub())
    found.push_back({.kind = "leaf", .name = facts.first_remote, .is_configured = true});
  return found;
}

bool is_running(const node& one) {
  return one.is_server && (one.state == node_state::up || one.state == node_state::leaving);
}

/// A leaf node may have moved to another hub.
void add_lost_leaves(std::vector<down_link>& to, const roster& all, const node& hub, moment now) {
  const link_facts& facts = hub.wanted_links;
  for (const auto& [name, since_ns] : facts.is_reported ? facts.lost_leaves : facts.leaves.lost()) {
    const auto has_it = [&](const auto& each) {
      const node& other = each.second;
      return is_running(other) && other.has_answered("LEAFZ", now) &&
             other.wanted_links.leaves.has(name);
    };
    const std::int64_t oldest_ns =
        now.wall_ns - std::chrono::nanoseconds(leaf_roll::lost_time_max).count();
    if (since_ns >= oldest_ns && std::ranges::none_of(all.nodes(), has_it))
      to.push_back({.kind = "leaf", .name = name, .since_ns = since_ns, .is_accepted = true});
  }
}

/// returns: the id of a node that the link led to, or an empty text.
std::string far_end_of(const down_link& link, const roster& all,
                       const std::set<std::string>& cut_off) {
  if (link.kind == "route") return all.find(link.to) != nullptr ? link.to : "";
  for (const auto& [id, each] : all.nodes()) {
    const bool is_it = link.kind == "gateway" ? each.cluster == link.name
                       : link.is_accepted ? configured_name(each.name) == configured_name(link.name)
                                          : each.kind == "hub" && each.reporter == link.from;
    if (is_it && id != link.from && (each.is_gone() || cut_off.contains(id) || link.is_accepted))
      return id;
  }
  return "";
}

std::set<std::string> cut_off_nodes(const roster& all) {
  std::set<std::string_view> clusters;
  std::set<std::string_view> linked;
  for (const auto& [id, each] : all.nodes()) {
    // A server that has missed a round may be cut off itself.
    if (!is_running(each) || each.unanswered > 1) continue;
    if (!each.cluster.empty()) clusters.insert(each.cluster);
    for (const auto& [kind, report] : each.links)
      for (const auto& [peer, link] : report.by_peer) linked.insert(peer);
  }
  std::set<std::string> found;
  for (const auto& [id, each] : all.nodes())
    if ((each.state == node_state::lost || each.state == node_state::silent) && !each.had_route &&
        !linked.contains(id) && !(each.is_server && clusters.contains(each.cluster)))
      found.insert(id);
  return found;
}

}  // namespace

std::vector<down_link> dialled_links_down(const boost::json::value& nodez, moment now) {
  constexpr std::uint64_t down_ms_max = std::uint64_t{1} << 40U;  // 34 years, which fit in ns
  std::vector<down_link> found;
  for (const boost::json::value& each : list_at(nodez, "/configured_links")) {
    const std::string state = name_at(each, "/state");
    if ((state != "down" && state != "connecting") || found.size() == link_facts_max) continue;
    const auto down_ms =
        static_cast<std::int64_t>(std::min(number_at(each, "/down_ms"), down_ms_max));
    found.push_back({.kind = name_at(each, "/kind"),
                     .to = name_at(each, "/peer_id"),
                     .name = name_at(each, "/name"),
                     .account = name_at(each, "/account"),
                     .error = name_at(each, "/error"),
                     .since_ns = now.wall_ns - down_ms * 1'000'000,
                     .is_configured = flag_at(each, "/configured"),
                     .has_never_connected = !flag_at(each, "/was_connected")});
  }
  return found;
}

void read_link_facts(node& of, std::string_view kind, const boost::json::value& data, moment now) {
  if (kind == "VARZ") read_configured_links(of.wanted_links, data);
  if (kind == "GATEWAYZ") read_outbound_gateways(of.wanted_links, data);
  if (kind == "LEAFZ") of.wanted_links.leaves.update(data, now.wall_ns);
  if (kind == "NODEZ") read_reported_links(of.wanted_links, data, now);
}

link_survey::link_survey(const roster& all, moment now) : cut_off(cut_off_nodes(all)) {
  for (const auto& [id, each] : all.nodes()) {
    if (!is_running(each)) continue;
    const link_facts& facts = each.wanted_links;
    if (!each.has_answered(facts.is_reported ? "NODEZ" : "LEAFZ", now)) continue;
    std::vector<down_link> own =
        facts.is_reported ? facts.dialled_down : inferred_links_down(each, now);
    add_lost_leaves(own, all, each, now);
    for (down_link& link : own) {
      link.from = id;
      link.to = far_end_of(link, all, cut_off);
      down.push_back(std::move(link));
    }
  }
  // A route that the lost server had dialled, or that gossip had made.
  for (const auto& [id, each] : all.nodes()) {
    const auto leads_to_it = [&](const down_link& link) {
      return link.from == all.own_id() && link.to == id;
    };
    if (each.had_route && each.state == node_state::lost && std::ranges::none_of(down, leads_to_it))
      down.push_back({.kind = "route",
                      .from = all.own_id(),
                      .to = id,
                      .name = each.name,
                      .since_ns = each.since_ns});
  }
}

}  // namespace wirebird::control::tier
