#include "dataplane/broker/choice/receiver_choice.hh"

#include "dataplane/broker/choice/member_draws.hh"
#include "dataplane/broker/message/search_trail.hh"
#include "protocol/route/arguments.hh"

#include <algorithm>
#include <limits>
#include <utility>

namespace wirebird::broker {
namespace {

/// A queue group is served by the peers for which this is lowest.
std::uint64_t distance_of(const subscription& member, const route_table& routes) noexcept {
  constexpr std::uint64_t farthest = std::numeric_limits<std::uint64_t>::max();
  const link_peer& peer = peer_of(member);
  if (is_leaf_connection(peer.of)) return member.is_standby() ? farthest - 1 : 1;
  if (peer.of == link_class::gateway) return std::uint64_t{2} + peer.rank;
  if (peer.of == link_class::inner) return 0;
  return routes.is_silent(peer.route) ? farthest : 1;
}

/// The storage engine is a member of this server, so it has the same chance as the engines behind
/// routes. returns: its entry among `at_links` if it is drawn against members of `other_weight`.
std::span<subscription* const> draw_engine(std::span<subscription* const> at_links,
                                           std::uint64_t other_weight, random& choices) noexcept {
  const auto engine = std::ranges::find_if(at_links, [](const subscription* one) {
    return !one->retired && peer_of(*one).of == link_class::inner;
  });
  if (engine == at_links.end()) return {};
  const std::uint64_t weight = (*engine)->weight;
  return {engine, choices.below(other_weight + weight) < weight ? 1U : 0U};
}

}  // namespace

[[gnu::noinline]] bool receiver_choice::add(destinations& to,
                                            const std::optional<destination>& chosen) const {
  if (!chosen) return false;
  if (chosen->is_link()) to.link_names_bytes += chosen->group.size();
  (chosen->worker() == worker_ ? to.own_links : to.elsewhere).push_back(*chosen);
  return true;
}

void receiver_choice::add_plain(destinations& to, const publication& message,
                                const match_result& plan) const {
  to.workers = plan.workers();
  to.width = plan.remote_width();
  if (!plan.has_servers()) return;
  if (contains(message.receivers(), link_class::route))
    for_each_route(plan, [&](std::uint64_t peer) { add(to, destination{peer}); });
  for_each_link(message, plan, [&](const link_peer& peer) { add(to, destination{peer.number}); });
}

[[gnu::noinline]] bool receiver_choice::serve_group(selection& at, publication& message,
                                                    destinations& to, std::size_t group_index,
                                                    member_scope scope) {
  const match_result& plan = *at.plan;
  if (!plan.is_ordinary(group_index)) [[unlikely]] {
    if (plan.subgroups(group_index).has_several() &&
        serve_subgroups(at, message, to, group_index, scope))
      return true;
    if (!plan.policy(group_index).is_random())
      return serve_by_policy(at, message, to, group_index, scope);
  }
  if (scope == member_scope::cluster && plan.group(group_index).route_weight > 0) {
    const auto engine =
        draw_engine(plan.link_members(group_index), plan.group(group_index).weight, with_.choices);
    if (!engine.empty() && offer_to(link_member(message, engine, at.served()), at, message, to))
      return true;
  }
  const drawn_member first = at.drawn.entry != nullptr
                                 ? std::exchange(at.drawn, {})
                                 : draw(message, plan, group_index, scope, at.served());
  if (offer_to(first.entry, at, message, to)) [[likely]]
    return true;
  const group_members members = members_in(plan.group(group_index), scope);
  // The members of this worker come first. Both rounds begin at a random place.
  const std::size_t remotes = members.remotes;
  const std::size_t locals = members.all.size() - remotes;
  for (std::size_t tried = 0; tried < members.all.size(); ++tried) {
    const std::size_t next =
        tried < locals ? remotes + (first.position + locals - remotes % locals + tried) % locals
                       : (first.position + tried) % remotes;
    if (next != first.position && offer_to(members.all[next], at, message, to)) return true;
  }
  // In a group without other members, the draw has tried the links already.
  if (!members.all.empty() && scope != member_scope::worker &&
      offer_to(link_member(message, plan.link_members(group_index), at.served()), at, message, to))
    return true;
  return serve_last_resort(at, message, to, group_index, scope);
}

[[gnu::noinline]] bool receiver_choice::serve_last_resort(selection& at, publication& message,
                                                          destinations& to, std::size_t group_index,
                                                          member_scope scope) {
  const auto offer = [&](subscription& one) {
    const bool is_in_scope = scope == member_scope::cluster ||
                             one.kind == subscriber_kind::client ||
                             (scope == member_scope::server && one.kind != subscriber_kind::route);
    return is_in_scope && offer_to(&one, at, message, to);
  };
  if (serve_any(at.plan->standby(group_index), with_.choices, offer)) return true;
  if (scope != member_scope::cluster) return false;
  const subscription* const silent = choose_weighted(
      at.plan->group(group_index).cluster(), with_.choices, [&](const subscription& one) {
        return with_.routes.peer_of(one.number) != 0 &&
               (!at.is_passed_on || !repeats_for_plain(one, *at.plan));
      });
  if (silent == nullptr ||
      !add(to, destination{with_.routes.peer_of(silent->number), silent->group->text()}))
    return false;
  at.has_unfiltered_member = true;
  return true;
}

[[gnu::noinline]] bool receiver_choice::serve_groups_of_link(
    selection& at, publication& message, destinations& to, std::optional<std::string_view> queues) {
  const match_result& plan = *at.plan;
  member_scope scope = contains(message.receivers(), link_class::route) ? member_scope::cluster
                                                                        : member_scope::server;
  bool must_wait = false;
  bool is_in_transit = false;
  std::uint8_t passes = 0;
  const auto serve = [&](std::size_t index, std::string_view name) {
    if ((is_in_transit || !serve_group(at, message, to, index, scope)) && queues)
      pass_on(message, plan, to, index, {0, name, passes}, scope);
    if (at.has_filtered_member)
      at.has_filtered_member = must_wait = must_wait || link_must_wait(message);
  };
  if (!queues) {
    for (std::size_t index = 0; index < plan.groups(); ++index) serve(index, {});
    return true;
  }
  at.has_named_groups = true;
  // Most messages name a single group.
  if (const std::size_t only = plan.index_of(*queues); only != plan.groups()) {
    serve(only, *queues);
    return true;
  }
  // All groups are looked up first: a member that takes its last message may end its group.
  named_.clear();
  for (const std::string_view name : protocol::queue_names(*queues))
    named_.emplace_back(plan.index_of(name), name);
  // A group gets the message once, however often the peer names it.
  std::ranges::sort(named_);
  named_.erase(std::unique(named_.begin(), named_.end()), named_.end());
  passes = passes_in(*queues);
  at.is_passed_on = passes > 0;
  if (passes > 0 && search_trail::is_in(message.from)) {
    scope = member_scope::server;
    is_in_transit = has_refused_before(message);
  }
  for (const auto& [index, name] : named_) {
    if (index != plan.groups()) {
      serve(index, name);
    } else if (searches_by_trail(message, {0, name, passes}) && !entry_name::is_one(name)) {
      // No member is known here, but the trail may lead back to a hub that knows one.
      if (add(to, next_in_search(message, plan, index, name))) message.item.count = 1;
    }
  }
  if (passes == 0) return true;
  // The next servers may have got the first copy for another group.
  for (auto* const list : {&to.own_links, &to.elsewhere})
    for (destination& one : *list) one.passes = std::max(one.passes, passes);
  return false;
}

template <typename Predicate>
subscription* receiver_choice::nearest_member(const publication& message,
                                              std::span<subscription* const> members,
                                              std::uint8_t passes, const Predicate& is_eligible) {
  std::uint64_t nearest = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t weight = 0;
  subscription* chosen = nullptr;
  for (subscription* const one : members) {
    if (one->retired) continue;
    const link_peer& holder = peer_of(*one);
    const std::uint64_t distance = distance_of(*one, with_.routes);
    const destination candidate{connection_to(holder), one->group->text(), passes};
    if (distance > nearest || candidate.peer == 0 || !is_eligible(*one) ||
        !may_reach(holder, message) ||
        (candidate.worker() == worker_ && !with_.links.accepts(candidate, message)))
      continue;
    weight = one->weight + (distance == nearest ? weight : 0);
    nearest = distance;
    if (weight == one->weight || with_.choices.below(weight) < one->weight) chosen = one;
  }
  return chosen;
}

[[gnu::noinline]] subscription* receiver_choice::link_member(const publication& message,
                                                             std::span<subscription* const> members,
                                                             const match_result* served,
                                                             std::uint64_t workers) {
  if (served != nullptr && search_trail::is_in(message.from)) return nullptr;
  return nearest_member(message, members, served == nullptr ? 0 : 1, [&](const subscription& one) {
    return (workers >> worker_of_peer(connection_to(peer_of(one))) & 1U) != 0 &&
           (served == nullptr || !repeats_for_plain(one, *served));
  });
}

[[gnu::noinline]] bool receiver_choice::repeats_for_plain(const subscription& entry,
                                                          const match_result& plan) const noexcept {
  if (entry.retired || entry.kind != subscriber_kind::link) return takes_one_copy(entry, plan);
  const link_peer& peer = peer_of(entry);
  const bool reads_passes = peer.of == link_class::routed_leaf
                                ? with_.routes.state_of(peer.route).has_flow
                                : peer.is_wirebird;
  return !(reads_passes && passes_max_of(entry.group->text()) > 0) && plan.has_plain(peer);
}

std::optional<destination> receiver_choice::member_at_own_link(const publication& message,
                                                               const match_result& plan,
                                                               const destination& failed) {
  const std::string_view group = failed.group;
  const auto repeats = [&](const subscription& one) {
    return failed.passes > 0 && repeats_for_plain(one, plan);
  };
  const auto is_own = [&](const subscription& one) {
    const std::optional<destination> at = member_at(&one);
    return at && at->worker() == worker_ && !may_have_copy(one.number, plan) && !repeats(one) &&
           contains(message.receivers(), link_class::route);
  };
  if (const subscription* const routed =
          choose_weighted(plan.group_named(group).cluster(), with_.choices, is_own))
    return member_at(routed);
  const auto is_own_link = [&](const subscription& one) {
    const link_peer& holder = peer_of(one);
    return worker_of_peer(connection_to(holder)) == worker_ && !repeats(one) &&
           (holder.of != link_class::routed_leaf || !may_have_copy(holder.route, plan));
  };
  return member_at(
      nearest_member(message, plan.link_members_named(group), failed.passes, is_own_link));
}

}  // namespace wirebird::broker
