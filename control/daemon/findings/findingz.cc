#include "control/daemon/findings/findingz.hh"

#include "control/common/go_text.hh"
#include "control/daemon/findings/rules.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

namespace wirebird::control::findings {

namespace {

/// Collects the findings of all books for one viewer, each once.
class merger {
 public:
  merger(const tier::roster& all, const tier::viewer& asking, tier::moment now)
      : all_(all), asking_(asking), now_(now) {
    for (const auto& [id, each] : all.nodes())
      if (tier::admits(all, each, asking))
        admitted_.insert(id);
      else if (is_answering(each, now))
        sees_all_ = false;
  }

  [[nodiscard]] bool may_see(const std::string& node_id) const {
    return asking_.is_operator || admitted_.contains(node_id);
  }

  /// The address of a server without a name is among its details.
  [[nodiscard]] node_name name_for_viewer(const tier::node& one) const {
    return may_see(one.id) ? name_of(one)
                           : name_of({.id = one.id, .name = one.name, .cluster = one.cluster});
  }

  /// Comes first, because it decides which comparisons are active.
  void add_tier(const book& from) {
    for (finding& each : from.listed())
      // /tierz shows the state of each server to every viewer.
      if (may_see(each.node.id) || each.kind.starts_with("node_")) add(std::move(each));
    for (const auto& [group, count] : from.omitted())
      if (may_see(group.second)) omitted[group.first] += count;
    is_pending = from.has_pending();
  }

  void add_own_findings_of(const tier::node& server) {
    const boost::json::value own = json_or_null(server.findings);
    is_pending = is_pending || flag_at(own, "/pending");
    for (const boost::json::value& each : list_at(own, "/list"))
      if (std::optional<finding> one = read_finding(each)) {
        const auto known = by_id_.find(one->id);
        const bool is_confirmed = known != by_id_.end() && known->second.is_active;
        if (!one->is_active || !is_comparison(one->kind) || is_confirmed) add(*std::move(one));
      }
    if (const boost::json::object* const counts = json_at(own, "/omitted").if_object())
      for (const auto& each : *counts)
        if (!is_comparison(each.key())) omitted[std::string(each.key())] += number_at(each.value());
  }

  /// returns: the active findings, the worst first, and then the resolved ones, the newest first.
  [[nodiscard]] std::vector<finding> take() {
    std::vector<finding> list;
    for (const auto& [id, each] : by_id_)
      if (!is_redundant(each)) list.push_back(each);
    std::ranges::stable_sort(list, {}, [](const finding& one) {
      const auto place = std::ranges::find(kinds, one.kind, &kind::name) - kinds.begin();
      return std::tuple(!one.is_active, one.is_active ? 0 : -one.last_seen_ns, !one.is_critical,
                        place, one.since_ns);
    });
    return list;
  }

  std::map<std::string, std::uint64_t> omitted;  ///< by kind
  bool is_pending = false;

 private:
  [[nodiscard]] static bool is_comparison(std::string_view name) {
    const kind* const known = find_kind(name);
    return known != nullptr && known->is_comparison;
  }

  void add(finding one) {
    const tier::node* const node = all_.find(one.node.id);
    if (node != nullptr) one.node = name_for_viewer(*node);
    if (!sees_all_) std::erase_if(one.parts, [](const part& each) { return each.of == tier_part; });
    // One server may have lost a node that this one still reaches.
    if (one.kind == "node_lost" && node != nullptr && is_answering(*node, now_))
      one.is_active = false;
    const auto [found, is_new] = by_id_.try_emplace(one.id, one);
    finding& known = found->second;
    if (known.is_active && one.is_active)
      known.since_ns = std::min(known.since_ns, one.since_ns);
    else if (std::pair(one.is_active, one.last_seen_ns) >
             std::pair(known.is_active, known.last_seen_ns))
      known = std::move(one);
  }

  /// The loss of a node says enough about the routes to it.
  [[nodiscard]] bool is_redundant(const finding& one) const {
    const auto peer = one.texts.find("peer_id");
    if (one.kind != "route_down" || peer == one.texts.end()) return false;
    const auto loss = by_id_.find("node_lost " + peer->second);
    return loss != by_id_.end() && (loss->second.is_active || !one.is_active);
  }

  const tier::roster& all_;
  const tier::viewer& asking_;
  tier::moment now_;
  std::set<std::string> admitted_;
  bool sees_all_ = true;
  std::map<std::string, finding> by_id_;
};

std::string summary_of(const std::vector<finding>& list, const tier::roster& all) {
  if (list.empty() || !list.front().is_active || !list.front().is_critical) {
    const auto is_up = [](const auto& each) {
      return !each.second.is_gone() && each.second.state != tier::node_state::silent;
    };
    return plural(static_cast<std::uint64_t>(std::ranges::count_if(all.nodes(), is_up)), "node") +
           " up";
  }
  const kind* const worst = find_kind(list.front().kind);
  if (worst == nullptr || worst->badge.empty()) return list.front().kind;
  if (worst->counted.empty()) return std::string(worst->badge);
  const auto count = std::ranges::count_if(list, [worst](const finding& each) {
    const kind* const its = find_kind(each.kind);
    return each.is_active && its != nullptr && its->badge == worst->badge &&
           its->counted == worst->counted;
  });
  return plural(static_cast<std::uint64_t>(count), worst->counted) + ' ' +
         std::string(worst->badge);
}

void add_gaps(json_text& out, const gaps& unchecked, const tier::roster& all,
              const merger& for_viewer) {
  out.begin_array("unchecked");
  for (const auto& [id, one] : unchecked) {
    out.begin_object();
    out.add("node_id", id);
    out.add("node", for_viewer.name_for_viewer(*all.find(id)).label);
    out.add("reason", one.reason);
    out.end_object();
  }
  out.end_array();
}

}  // namespace

bool is_answering(const tier::node& one, tier::moment now) {
  const bool is_up = one.state == tier::node_state::up || one.state == tier::node_state::leaving;
  return is_up && one.access.is_known &&
         one.has_answered(one.kind == "wirebird" ? "NODEZ" : "VARZ", now);
}

std::string render_findingz(const tier::roster& all, const book& of_tier, gaps unchecked,
                            const tier::viewer& asking, tier::moment now) {
  merger merged(all, asking, now);
  merged.add_tier(of_tier);
  for (const auto& [id, each] : all.nodes()) {
    if (!is_answering(each, now)) continue;
    if (merged.may_see(id))
      merged.add_own_findings_of(each);
    else if (each.access.needs_login && !asking.has_logged_in)
      unchecked[id] = {"its monitoring needs a login"};
    else
      unchecked[id] = {"its monitoring does not admit your address"};
  }
  const std::vector<finding> list = merged.take();
  const bool is_awaited =
      std::ranges::any_of(unchecked, [](const auto& each) { return each.second.is_awaited; });
  json_text out;
  out.begin_object();
  out.add("server_id", all.own_id());
  out.add("now", go_time(now.wall_ns));
  out.add("status",
          list.empty() || !list.front().is_active ? "ok" : severity_name(list.front().is_critical));
  out.add("summary", summary_of(list, all));
  out.add("complete", !is_awaited && !merged.is_pending);
  out.begin_array("findings");
  for (const finding& each : list) add_finding(out, each, now.wall_ns);
  out.end_array();
  out.begin_object("omitted");
  for (const auto& [name, count] : merged.omitted) out.add(name, count);
  out.end_object();
  add_gaps(out, unchecked, all, merged);
  out.end_object();
  return std::move(out).take();
}

}  // namespace wirebird::control::findings
