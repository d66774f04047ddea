#include "control/daemon/tier/tierz.hh"

#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/common/networks.hh"
#include "control/daemon/tier/down_links.hh"
#include "control/daemon/tier/reports.hh"

#include <array>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control::tier {

namespace {

constexpr std::array<std::string_view, 5> state_names{"up", "leaving", "silent", "lost", "left"};

using id_set = std::set<std::string_view>;

void add_node(json_text& out, const node& one, bool is_self, bool is_admitted, bool has_logged_in,
              bool with_auth, bool is_cut_off) {
  out.begin_object();
  out.add("id", one.id);
  out.add("name", one.name);
  out.add_unless_empty("cluster", one.cluster);
  out.add("kind", one.kind);
  out.add("state", state_names[static_cast<std::size_t>(one.state)]);
  out.add("since", go_time(one.since_ns));
  out.add("is_self", is_self);
  if (is_cut_off) out.add("cut_off", true);
  out.add_unless_empty("via", one.reporter);
  if (is_admitted) {
    out.add_unless_empty("version", one.version);
    out.add_unless_empty("host", one.host);
    out.add_unless_zero("port", one.port);
  }
  if (!is_admitted && one.access.is_known) out.add("restricted", true);
  if (!is_admitted && one.access.needs_login && !has_logged_in) out.add("needs_login", true);
  // The last statistics of a node that does not answer would pass for current ones.
  const bool is_answering = !one.is_gone() && one.state != node_state::silent;
  for (const auto& [key, value] : one.members)
    if (is_admitted && (is_answering || key == "jetstream"))
      out.add_json(key, key == "traffic" && !with_auth ? without_users(value) : value);
  out.end_object();
}

void add_links_of(json_text& out, const node& from, const id_set& shown) {
  for (const auto& [kind, report] : from.links)
    for (const auto& [peer, link] : report.by_peer) {
      if (!shown.contains(peer)) continue;
      out.begin_object();
      out.add("kind", kind);
      out.add("from", from.id);
      out.add("to", peer);
      out.add("rtt", link.rtt);
      out.add("in_msgs", link.in_msgs);
      out.add("out_msgs", link.out_msgs);
      out.add("in_msgs_per_sec", link.in_msgs_per_second);
      out.add("out_msgs_per_sec", link.out_msgs_per_second);
      out.add("pending", link.pending_bytes);
      if (link.flow_connections > 0) {
        out.add("route_connections", link.flow_connections);
        out.add("waits", link.waits);
        out.add("is_silent", link.is_silent);
      }
      out.end_object();
    }
}

void add_down_link(json_text& out, const down_link& one, const id_set& shown) {
  out.begin_object();
  out.add("kind", one.kind);
  out.add("from", one.from);
  if (shown.contains(one.to)) out.add("to", one.to);
  out.add("name", one.name);
  if (one.since_ns != 0) out.add("since", go_time(one.since_ns));
  out.add_unless_empty("error", one.error);
  out.add("configured", one.is_configured);
  out.end_object();
}

void add_node_event(json_text& out, const node_event& one) {
  out.begin_object();
  out.add("number", one.number);
  out.add("time", go_time(one.time_ns));
  out.add("type", one.type);
  out.add("node", one.name);
  out.add("node_id", one.node_id);
  out.add_unless_empty("reason", one.reason);
  out.end_object();
}

}  // namespace

bool admits(const roster& all, const node& one, const viewer& asking) {
  if (asking.is_operator || one.id == all.own_id()) return true;
  const monitor_access& access = one.access;
  if (!access.is_known || !access.allowed) return false;
  if (access.needs_login && !asking.has_logged_in) return false;
  if (!access.allowed->empty()) return networks(*access.allowed).has(asking.address);
  return access.is_public || is_loopback(asking.address);
}

std::string render_tierz(const roster& all, const viewer& asking, moment now, bool with_auth) {
  id_set admitted;
  for (const auto& [id, each] : all.nodes())
    if (admits(all, each, asking)) admitted.insert(id);
  // The leaf nodes and gateways of a server are among its details.
  const auto is_shown = [&](const std::string& reporter) {
    return reporter.empty() || admitted.contains(reporter);
  };
  const link_survey survey(all, now);
  id_set shown;
  json_text out;
  out.begin_object();
  out.add("server_id", all.own_id());
  out.add("now", go_time(now.wall_ns));
  out.begin_array("nodes");
  for (const auto& [id, each] : all.nodes()) {
    if (!is_shown(each.reporter)) continue;
    shown.insert(id);
    add_node(out, each, id == all.own_id(), admitted.contains(id), asking.has_logged_in, with_auth,
             survey.cut_off.contains(id));
  }
  out.end_array();
  out.begin_array("links");
  for (const auto& [id, each] : all.nodes())
    if (admitted.contains(id) && each.state != node_state::silent) add_links_of(out, each, shown);
  out.end_array();
  out.begin_array("down_links");
  for (const down_link& each : survey.down)
    if (admitted.contains(each.from)) add_down_link(out, each, shown);
  out.end_array();
  out.begin_array("events");
  for (const node_event& each : all.events())
    if (is_shown(each.reporter)) add_node_event(out, each);
  out.end_array();
  out.end_object();
  return std::move(out).take();
}

std::string render_observed_history(const node& of, std::size_t seconds, moment now) {
  const std::int64_t first_ms = now.wall_ns / 1'000'000 - static_cast<std::int64_t>(seconds) * 1000;
  std::vector<history_point> points;
  for (const history_point& each : of.history)
    if (each.time_ms >= first_ms) points.push_back(each);
  json_text out;
  out.begin_object();
  out.add("server_id", of.id);
  out.add("now", go_time(now.wall_ns));
  add_history(out, points);
  out.end_object();
  return std::move(out).take();
}

}  // namespace wirebird::control::tier
