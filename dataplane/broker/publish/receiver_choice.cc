#include "dataplane/broker/publish/receiver_choice.hh"

#include "dataplane/broker/publish/refusal_marks.hh"
#include "dataplane/broker/trace/message_trace.hh"
#include "protocol/route/arguments.hh"

#include <algorithm>
#include <limits>
#include <utility>

namespace wirebird::broker {
namespace {

/// Offers a message to one entry after another, beginning at a random one and whatever their
/// weights. returns: whether one has taken it.
template <typename Offer>
[[gnu::noinline]] bool serve_any(std::span<subscription* const> entries, random& choices,
                                 const Offer& offer) {
  const std::size_t first = entries.size() > 1 ? choices.below(entries.size()) : 0;
  for (std::size_t i = 0; i < entries.size(); ++i)
    if (offer(*entries[(first + i) % entries.size()])) return true;
  return false;
}

/// Chooses one of the entries for which `may(entry)` holds, each with the chance of its weight.
/// returns: null when there is none.
template <typename Predicate>
const subscription* choose_weighted(std::span<subscription* const> entries, random& choices,
                                    const Predicate& may) {
  std::uint64_t weight = 0;
  const subscription* chosen = nullptr;
  for (const subscription* const one : entries) {
    if (one->retired || !may(*one)) continue;
    weight += one->weight;
    if (choices.below(weight) < one->weight) chosen = one;
  }
  return chosen;
}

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

[[gnu::noinline]] std::uint8_t passes_in(std::string_view queues) noexcept {
  const std::string_view first = protocol::take_argument(queues);
  std::uint8_t passes = 0;
  while (!first.empty() && passes < UINT8_MAX && protocol::take_argument(queues) == first) ++passes;
  return passes;
}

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
    if (!engine.empty() && offer_to(link_member(message, engine), at, message, to)) return true;
  }
  const drawn_member first = at.drawn.entry != nullptr ? std::exchange(at.drawn, {})
                                                       : draw(message, plan, group_index, scope);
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
      offer_to(link_member(message, plan.link_members(group_index)), at, message, to))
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
      at.plan->group(group_index).cluster(), with_.choices,
      [this](const subscription& one) { return with_.routes.peer_of(one.number) != 0; });
  if (silent == nullptr ||
      !add(to, destination{with_.routes.peer_of(silent->number), silent->group->text()}))
    return false;
  at.has_unfiltered_member = true;
  return true;
}

[[gnu::noinline]] bool receiver_choice::serve_groups_of_link(
    selection& at, publication& message, destinations& to, std::optional<std::string_view> queues) {
  const match_result& plan = *at.plan;
  const member_scope scope = contains(message.receivers(), link_class::route)
                                 ? member_scope::cluster
                                 : member_scope::server;
  bool must_wait = false;
  std::uint8_t passes = 0;
  const auto pass_on = [&](std::size_t index) {
    if (scope == member_scope::server && queues) {
      if (add(to, member_in_cluster(message, plan, index, passes))) return;
      with_.counts.queue_messages_lost.add();
    }
    if (queues)  // a message that was passed on repeats the name
      with_.links.on_unserved(message, passes > 0 ? queues->substr(0, queues->find(' ')) : *queues);
  };
  const auto serve = [&](std::size_t index) {
    if (!serve_group(at, message, to, index, scope)) pass_on(index);
    if (at.has_filtered_member)
      at.has_filtered_member = must_wait = must_wait || link_must_wait(message);
  };
  if (!queues) {
    for (std::size_t index = 0; index < plan.groups(); ++index) serve(index);
    return true;
  }
  at.has_named_groups = true;
  // Most messages name a single group.
  if (const std::size_t only = plan.index_of(*queues); only != plan.groups()) {
    serve(only);
    return true;
  }
  // All groups are looked up first: a member that takes its last message may end its group.
  named_.clear();
  for (const std::string_view name : protocol::queue_names(*queues))
    if (const std::size_t index = plan.index_of(name); index != plan.groups())
      named_.push_back(index);
  // A group gets the message once, however often the peer names it.
  std::ranges::sort(named_);
  passes = passes_in(*queues);
  const bool is_for_plain = passes == 0;
  const bool is_from_route =
      message.from.link != nullptr && message.from.link->of() == link_class::route;
  std::for_each(named_.begin(), std::unique(named_.begin(), named_.end()), [&](std::size_t index) {
    if (is_for_plain || !is_from_route || !plan.group(index).clients().all.empty() ||
        plan.link_members(index).empty())
      return serve(index);
    // A leaf node with plain interest already has the message.
    if (!add(to, member_at(link_member(message, plan.link_members(index), UINT64_MAX, &plan))) &&
        !serve_last_resort(at, message, to, index, member_scope::server))
      pass_on(index);
    at.has_filtered_member = must_wait;
  });
  if (is_for_plain) return true;
  // The next servers may have got the first copy for another group.
  for (auto* const list : {&to.own_links, &to.elsewhere})
    for (destination& one : *list) one.passes = std::max(one.passes, passes);
  return false;
}

template <typename Predicate>
subscription* receiver_choice::nearest_member(const publication& message,
                                              std::span<subscription* const> members,
                                              const Predicate& is_eligible) {
  std::uint64_t nearest = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t weight = 0;
  subscription* chosen = nullptr;
  for (subscription* const one : members) {
    if (one->retired) continue;
    const link_peer& holder = peer_of(*one);
    const std::uint64_t distance = distance_of(*one, with_.routes);
    const destination candidate{connection_to(holder), one->group->text()};
    if (distance > nearest || candidate.peer == 0 || !is_eligible(holder) ||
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
                                                             std::uint64_t workers,
                                                             const match_result* served) {
  return nearest_member(message, members, [&](const link_peer& holder) {
    return (workers >> worker_of_peer(connection_to(holder)) & 1U) != 0 &&
           (served == nullptr || !served->has_plain(holder));
  });
}

std::optional<destination> receiver_choice::member_at_own_link(const publication& message,
                                                               const match_result& plan,
                                                               std::string_view group) {
  const auto is_own = [&](const subscription& one) {
    const std::optional<destination> at = member_at(&one);
    return at && at->worker() == worker_ && !may_have_copy(one.number, plan) &&
           contains(message.receivers(), link_class::route);
  };
  if (const subscription* const routed =
          choose_weighted(plan.group_named(group).cluster(), with_.choices, is_own))
    return member_at(routed);
  const auto is_own_link = [&](const link_peer& holder) {
    return worker_of_peer(connection_to(holder)) == worker_ &&
           (holder.of != link_class::routed_leaf || !may_have_copy(holder.route, plan));
  };
  return member_at(nearest_member(message, plan.link_members_named(group), is_own_link));
}

std::optional<destination> receiver_choice::next_member(const publication& message,
                                                        const match_result& plan,
                                                        const destination& gone, unsigned origin,
                                                        std::uint64_t tried) {
  const group_members members = plan.group_named(gone.group);
  const std::size_t index = plan.index_of(gone.group);
  const auto is_untried = [tried](const subscription& one) {
    return one.kind == subscriber_kind::worker && (tried >> one.number & 1U) == 0;
  };
  const subscription* at_worker = next_in_server(message, plan, index, tried);
  if (at_worker == nullptr)
    at_worker = choose_weighted(members.remote(), with_.choices, is_untried);
  for (const subscription* const one : plan.standby(index))
    if (at_worker == nullptr && is_untried(*one)) at_worker = one;
  const std::uint64_t self = std::uint64_t{1} << worker_;
  const auto at_link_of = [&](std::uint64_t workers) {
    return member_at(link_member(message, plan.link_members_named(gone.group), workers, &plan));
  };
  if (origin != worker_) {
    // This worker will not be asked again, so its links get their turn if no member is nearer.
    const link_source* const source = message.from.link;
    const bool is_from_hub = source != nullptr && source->of() == link_class::hub;
    if (at_worker == nullptr && (is_from_hub || members.cluster().empty()))
      if (const auto at_link = at_link_of(self)) return at_link;
    // The publisher's worker decides: only it can tell when all workers have answered.
    return destination{clients_of_worker(origin), gone.group, gone.passes};
  }
  if (at_worker != nullptr) {
    std::optional<destination> member = member_at(at_worker);
    if (member) member->passes = gone.passes;
    return member;
  }
  if (const auto in_cluster = member_in_cluster(message, plan, index, gone.passes))
    return in_cluster;
  return at_link_of(~tried | self);
}

std::optional<route_table::own_connection> receiver_choice::arrival_of(
    const publication& message) const noexcept {
  const publisher* const from = message.from.here;
  if (from == nullptr || from->terms().link != link_class::route) return std::nullopt;
  return with_.routes.find_own(from->id());
}

bool receiver_choice::takes_requests_back(unsigned route) const noexcept {
  const crossing::route_state& state = with_.routes.state_of(route);
  return with_.routes.peer_of(route) != 0 && state.has_flow && !state.is_lame_duck &&
         !state.is_leaving && !with_.routes.is_silent(route);
}

[[gnu::noinline]] std::optional<destination> receiver_choice::member_in_cluster(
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
  const std::optional<route_table::own_connection> arrival = arrival_of(message);
  const auto may_use = [&](unsigned route) {
    if (with_.routes.peer_of(route) == 0) return false;
    if (plan.routes().contains(route) && !with_.routes.state_of(route).has_flow) return false;
    return may_return || !arrival || arrival->route != route;
  };
  const auto is_candidate = [&](const subscription& one) { return may_use(one.number); };
  const group_members group = plan.group(group_index);
  const auto answers = [&](const subscription& one) {
    return !with_.routes.is_silent(one.number) && is_candidate(one);
  };
  const subscription* chosen = nullptr;
  if (plan.policy(group_index).is_sticky() || (passes > 0 && can_pass_by_rank(group)))
    chosen = next_in_cluster(message, plan, group_index, std::cref(answers));
  else if (passes > 0 && arrival)  // the sender had no member for the message either
    chosen = choose_weighted(group.cluster(), with_.choices, [&](const subscription& one) {
      return one.number != arrival->route && answers(one);
    });
  if (chosen == nullptr) chosen = choose_weighted(group.cluster(), with_.choices, answers);
  if (chosen == nullptr) chosen = choose_weighted(group.cluster(), with_.choices, is_candidate);
  std::optional<destination> next;
  const auto choose = [&](const subscription& one) {
    if (one.retired || !is_routed(&one)) return false;
    const bool is_leaf = one.kind == subscriber_kind::link;
    if (is_leaf && from.link != nullptr && from.link->origin == peer_of(one).origin) return false;
    const unsigned route = is_leaf ? peer_of(one).route : one.number;
    if (may_use(route)) next = destination{with_.routes.peer_of(route), one.group->text()};
    return next.has_value();
  };
  // The members behind the leaf nodes of other servers come next, and then those on standby.
  if (chosen != nullptr)
    choose(*chosen);
  else if (!refuses && !serve_any(plan.link_members(group_index), with_.choices, choose))
    serve_any(plan.standby(group_index), with_.choices, choose);
  if (!next || (refuses && passes >= passes_max_of(next->group))) return std::nullopt;
  // A third server may not know the inbox yet. The sender's route to it carries the SUB first.
  const bool is_new_request =
      passes == 0 && !refuses && !message.item.reply.empty() && passes_max_of(next->group) > 0;
  // A message returns on the connection that has brought it, because a lane could be full.
  if (arrival && from.link != nullptr &&
      (next->peer == with_.routes.peer_of(arrival->route) ||
       (is_new_request && may_return && takes_requests_back(arrival->route))))
    next->peer = arrival->peer;
  next->passes = passes == UINT8_MAX ? passes : static_cast<std::uint8_t>(passes + 1);
  next->is_refused = needs_mark;
  return next;
}

}  // namespace wirebird::broker
