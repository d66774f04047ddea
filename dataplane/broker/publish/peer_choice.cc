#include "dataplane/broker/publish/peer_choice.hh"

#include "dataplane/broker/subjects/queue_choice.hh"

#include <limits>

namespace wirebird::broker {
namespace {

/// A queue group is served by the peers for which this is lowest.
std::uint64_t distance_of(const link_peer& peer) noexcept {
  if (peer.of == link_class::inner) return 0;
  return peer.of == link_class::gateway ? std::uint64_t{2} + peer.rank : 1;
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
    const bool is_silent = holder.of == link_class::routed_leaf && routes_.is_silent(holder.route);
    const std::uint64_t distance =
        is_silent ? std::numeric_limits<std::uint64_t>::max() : distance_of(holder);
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

[[gnu::noinline]] std::optional<destination> peer_choice::member_in_cluster(
    const publication& message, const match_result& plan, const group_members& group) {
  const publisher_ref& from = message.from;
  if (from.link != nullptr && from.link->of() == link_class::hub) return std::nullopt;
  const bool may_return = from.here == nullptr || from.here->terms().echo;
  const auto is_candidate = [&](const subscription& one) {
    const std::uint64_t peer = routes_.peer_of(one.number);
    if (peer == 0) return false;
    if (plan.routes().contains(one.number) && !routes_.state_of(one.number).has_flow) return false;
    return may_return || worker_of_peer(peer) != worker_ ||
           linked_.find(peer)->link != from.here->id();
  };
  const subscription* chosen = choose_weighted(
      group.cluster(), choices_,
      [&](const subscription& one) { return !routes_.is_silent(one.number) && is_candidate(one); });
  if (chosen == nullptr) chosen = choose_weighted(group.cluster(), choices_, is_candidate);
  if (chosen == nullptr) return std::nullopt;
  return destination{routes_.peer_of(chosen->number), chosen->group->text(), true};
}

}  // namespace wirebird::broker
