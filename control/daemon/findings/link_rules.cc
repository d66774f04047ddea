// The rules about nodes that are missing, and about links that are down.
#include "control/common/host_port.hh"
#include "control/daemon/findings/rules.hh"

#include <algorithm>

namespace wirebird::control::findings {

namespace {

using tier::node_state;

void judge_dialled_link(observations& out, const node_name& from, const tier::down_link& link) {
  const auto add = [&](known_kind what) -> finding& {
    return out.add(what, from, link.account + ' ' + link.name)
        .about("link", link.name)
        .about("account", link.account)
        .about("peer_id", link.to)
        .since(link.since_ns);
  };
  finding& one = link.kind == "route"     ? add("route_down") << "The route from "
                 : link.kind == "gateway" ? add("gateway_down") << "The gateway from "
                                          : add("leaf_remote_down") << "The leaf connection from ";
  one << its_node() << " to " << (link.kind == "gateway" ? "the cluster " : "") << link.name;
  if (!link.account.empty() && link.account != "$G") one << " in " << link.account;
  one << (link.has_never_connected ? " has never connected" : " is down");
  if (!link.error.empty()) one << ": " << link.error;
  if (!link.error.ends_with('.')) one << ".";
}

/// A server without a name may have returned under a new id before its loss showed.
bool has_successor(const tier::node& lost, const tier::roster& all) {
  return lost.port != 0 && !lost.host.empty() &&
         std::ranges::any_of(all.nodes(), [&lost](const auto& each) {
           const tier::node& other = each.second;
           return other.state == node_state::up && other.port == lost.port &&
                  other.host == lost.host;
         });
}

void judge_loss(observations& out, const tier::node& one, const tier::roster& all,
                tier::moment now) {
  if (is_recently_lost(one, now) && !has_successor(one, all))
    out.add("node_lost", name_of(one)).since(one.since_ns) << "Node " << its_node() << " was lost.";
}

}  // namespace

node_name name_of(const tier::node& one) {
  constexpr std::size_t shown_letters = 8;
  const std::string name(one.cluster.empty() ? one.name : tier::configured_name(one.name));
  if (!tier::is_generated_name(name)) return {one.id, name};
  if (one.host.empty() || one.port == 0) return {one.id, name.substr(0, shown_letters) + "\u2026"};
  return {one.id, host_port{one.host, static_cast<std::uint16_t>(one.port)}.text()};
}

bool is_recently_lost(const tier::node& one, tier::moment now) {
  return one.state == node_state::lost &&
         std::chrono::nanoseconds(now.wall_ns - one.since_ns) < tier::leaf_roll::lost_time_max;
}

void judge_dialled_links(observations& out, const node_report& of, tier::moment now) {
  for (const tier::down_link& each : tier::dialled_links_down(of.status, now))
    judge_dialled_link(out, of.node, each);
}

void judge_lost_leaf(observations& out, const node_name& hub, const std::string& leaf,
                     std::int64_t since_ns, tier::moment now) {
  if (std::chrono::nanoseconds(now.wall_ns - since_ns) < link_onset) return;
  out.add_shared("leaf_node_lost", hub, leaf).about("link", leaf).since(since_ns)
      << "The leaf node " << tier::configured_name(leaf) << " has lost its connection to "
      << its_node() << ".";
}

void judge_neighbours(observations& out, const tier::roster& all, tier::moment now) {
  for (const auto& [id, each] : all.nodes())
    if (each.had_route) judge_loss(out, each, all, now);
}

void judge_roster(observations& out, const tier::roster& all, const tier::link_survey& survey,
                  tier::moment now) {
  for (const auto& [id, each] : all.nodes()) {
    // Of the others, only the link that led to them is known to be down.
    if ((!each.is_server && !each.had_route) || survey.cut_off.contains(id)) continue;
    judge_loss(out, each, all, now);
    if (each.state == node_state::silent)
      out.add("node_silent", name_of(each)).since(each.since_ns)
          << "Node " << its_node() << " has stopped answering.";
    if (each.state == node_state::leaving)
      out.add("node_leaving", name_of(each)).since(each.since_ns)
          << "Node " << its_node() << " is shutting down.";
  }
  for (const tier::down_link& link : survey.down) {
    const tier::node& from = *all.find(link.from);
    if (from.state != node_state::up) continue;
    if (link.is_accepted)
      judge_lost_leaf(out, name_of(from), link.name, link.since_ns, now);
    else if (!from.wanted_links.is_reported && link.kind != "route")
      judge_dialled_link(out, name_of(from), link);
  }
}

}  // namespace wirebird::control::findings
