#include "dataplane/broker/publish/peer_choice.hh"

#include "dataplane/broker/publish/refusal_marks.hh"
#include "dataplane/broker/subjects/queue_choice.hh"
#include "dataplane/broker/trace/message_trace.hh"

#include <algorithm>
#include <limits>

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

bool is_routed(const subscription* one) noexcept {
  if (one->kind != subscriber_kind::link) return one->kind == subscriber_kind::route;
  return !one->retired && peer_of(*one).of == link_class::routed_leaf;
}

/// Whether this server announces the group to its routes, so that they choose it again.
bool has_own_members(const match_result& plan, std::size_t group_index) noexcept {
  const auto is_own = [](const subscription* one) {
    if (one->kind != subscriber_kind::link) return !is_routed(one);
    return !one->retired && contains(receivers_of(link_class::route), peer_of(*one).of);
  };
  return !plan.group(group_index).clients().all.empty() ||
         std::ranges::any_of(plan.link_members(group_index), is_own) ||
         std::ranges::any_of(plan.standby(group_index), is_own);
}

/// Whether the message may have been passed on more often than its line says. nats-server forgets
/// the passes of a message, and an early release of Wirebird reports one at most.
bool has_unknown_passes(const publisher_ref& from, std::uint8_t passes) noexcept {
  return passes <= 1 && from.link != nullptr && from.link->of() == link_class::route &&
         from.here != nullptr && !from.here->terms().counts_passes;
}

/// Each server gives a traced message new sizes, but the trace counts the hops itself.
bool may_count_refusal(const publication& message) noexcept {
  constexpr std::ptrdiff_t traced_hops_max = 15;
  const message_trace* const trace = message.from.trace;
  return refusal_marks(message.item).has_room() &&
         (trace == nullptr || std::ranges::count(trace->record().hop, '.') < traced_hops_max);
}

}  // namespace

[[gnu::noinline]] void peer_choice::add_servers(destinations& to, const publication& message,
                                                const match_result& plan) const {
  if (contains(message.receivers(), link_class::route))
    for_each_route(plan, [&](std::uint64_t peer) { add(to, destination{peer}); });
  for_each_link(message, plan, [&](const link_peer& peer) { add(to, destination{peer.number}); });
}

template <typename Predicate>
std::optional<destination> peer_choice::nearest_member(const publication& message,
                                                       std::span<subscription* const> members,
                                                       const Predicate& is_eligible) {
  std::uint64_t nearest = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t weight = 0;
  std::optional<destination> chosen;
  for (const subscription* const one : members) {
    if (one->retired) continue;
    const link_peer& holder = peer_of(*one);
    const std::uint64_t distance = distance_of(*one, routes_);
    const destination candidate{
        holder.of == link_class::routed_leaf ? routes_.peer_of(holder.route) : holder.number,
        one->group->text()};
    if (distance > nearest || candidate.peer == 0 || !is_eligible(holder) ||
        !may_reach(holder, message) || (holder.is_here && !links_.accepts(candidate, message)))
      continue;
    weight = one->weight + (distance == nearest ? weight : 0);
    nearest = distance;
    if (weight == one->weight || choices_.below(weight) < one->weight) chosen = candidate;
  }
  return chosen;
}

[[gnu::noinline]] std::optional<destination> peer_choice::member_at_link(
    const publication& message, std::span<subscription* const> members, std::uint64_t workers,
    const match_result* served) {
  return nearest_member(message, members, [&](const link_peer& holder) {
    return (workers >> holder.worker & 1U) != 0 &&
           (served == nullptr || !served->has_plain(holder));
  });
}

[[gnu::noinline]] std::optional<destination> peer_choice::member_at_silent_peer(
    const group_members& group) {
  const subscription* const chosen =
      choose_weighted(group.cluster(), choices_,
                      [this](const subscription& one) { return routes_.peer_of(one.number) != 0; });
  if (chosen == nullptr) return std::nullopt;
  return destination{routes_.peer_of(chosen->number), chosen->group->text()};
}

std::optional<destination> peer_choice::member_at_own_link(const publication& message,
                                                           const match_result& plan,
                                                           std::string_view group) {
  const auto is_own = [&](const subscription& one) {
    const std::optional<destination> at = member_at(one);
    return at && at->worker() == worker_ && !may_have_copy(one.number, plan) &&
           contains(message.receivers(), link_class::route);
  };
  if (const subscription* const routed =
          choose_weighted(plan.group_named(group).cluster(), choices_, is_own))
    return member_at(*routed);
  return nearest_member(message, plan.link_members_named(group), [&](const link_peer& holder) {
    return holder.is_here &&
           (holder.of != link_class::routed_leaf || !may_have_copy(holder.route, plan));
  });
}

template <typename Predicate>
std::optional<destination> peer_choice::spare_in_cluster(const publication& message,
                                                         const match_result& plan,
                                                         std::size_t group_index,
                                                         const Predicate& may_use) {
  const auto at_links = plan.link_members(group_index);
  const auto standby = plan.standby(group_index);
  std::optional<destination> chosen;
  const auto choose = [&](const subscription& one) {
    if (one.retired || !is_routed(&one)) return false;
    const bool is_leaf = one.kind == subscriber_kind::link;
    const link_source* const source = message.from.link;
    if (is_leaf && source != nullptr && source->origin == peer_of(one).origin) return false;
    const unsigned route = is_leaf ? peer_of(one).route : one.number;
    if (may_use(route)) chosen = destination{routes_.peer_of(route), one.group->text()};
    return chosen.has_value();
  };
  if (!serve_any(at_links, choices_, choose)) serve_any(standby, choices_, choose);
  return chosen;
}

std::optional<std::uint64_t> peer_choice::way_back(const publication& message) const noexcept {
  const publisher_ref& from = message.from;
  if (from.link == nullptr || from.link->of() != link_class::route || from.here == nullptr ||
      !from.here->terms().echo)
    return std::nullopt;
  for (unsigned route = 0; route < routes_max; ++route) {
    const std::uint64_t peer = routes_.peer_of(route);
    if (peer == 0 || worker_of_peer(peer) != worker_ || linked_.find(peer)->link != from.here->id())
      continue;
    const crossing::route_state& state = routes_.state_of(route);
    if (state.has_flow && !state.is_lame_duck && !state.is_leaving && !routes_.is_silent(route))
      return peer;
  }
  return std::nullopt;
}

[[gnu::noinline]] std::optional<destination> peer_choice::member_in_cluster(
    const publication& message, const match_result& plan, std::size_t group_index,
    std::uint8_t passes) {
  const publisher_ref& from = message.from;
  if (group_index == plan.groups() || (from.link != nullptr && from.link->of() == link_class::hub))
    return std::nullopt;
  // Servers whose own members refuse the message would pass it back and forth.
  const bool refuses = has_own_members(plan, group_index);
  const bool needs_mark = refuses && has_unknown_passes(from, passes);
  if (needs_mark && !may_count_refusal(message)) return std::nullopt;
  // The sender has been offered a marked message, so its members have refused it too.
  const bool may_return = (from.here == nullptr || from.here->terms().echo) &&
                          (!needs_mark || refusal_marks(message.item).count() == 0);
  const auto may_use = [&](unsigned route) {
    const std::uint64_t peer = routes_.peer_of(route);
    if (peer == 0) return false;
    if (plan.routes().contains(route) && !routes_.state_of(route).has_flow) return false;
    return may_return || worker_of_peer(peer) != worker_ ||
           linked_.find(peer)->link != from.here->id();
  };
  const auto is_candidate = [&](const subscription& one) { return may_use(one.number); };
  const group_members group = plan.group(group_index);
  const subscription* chosen = choose_weighted(
      group.cluster(), choices_,
      [&](const subscription& one) { return !routes_.is_silent(one.number) && is_candidate(one); });
  if (chosen == nullptr) chosen = choose_weighted(group.cluster(), choices_, is_candidate);
  std::optional<destination> next;
  if (chosen != nullptr)
    next = destination{routes_.peer_of(chosen->number), chosen->group->text()};
  else if (!refuses)
    next = spare_in_cluster(message, plan, group_index, may_use);
  if (!next || (refuses && passes >= passes_max_of(next->group))) return std::nullopt;
  // A third server may not know the inbox yet. The sender's route to it carries the SUB first.
  if (passes == 0 && !refuses && !message.item.reply.empty() && passes_max_of(next->group) > 0)
    next->peer = way_back(message).value_or(next->peer);
  next->passes = passes == UINT8_MAX ? passes : static_cast<std::uint8_t>(passes + 1);
  next->is_refused = needs_mark;
  return next;
}

}  // namespace wirebird::broker
