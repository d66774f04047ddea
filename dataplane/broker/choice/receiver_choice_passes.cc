// The next choice for a queue message whose member has left or has refused it.
#include "dataplane/broker/choice/member_draws.hh"
#include "dataplane/broker/choice/receiver_choice.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/message/refusal_marks.hh"
#include "dataplane/broker/message/search_trail.hh"
#include "protocol/request_info.hh"

#include <algorithm>
#include <functional>
#include <string>

namespace wirebird::broker {
namespace {

bool is_across_route(const subscription* one) noexcept {
  if (one->kind != subscriber_kind::link) return one->kind == subscriber_kind::route;
  return !one->retired && peer_of(*one).of == link_class::routed_leaf;
}

/// Whether this server announces the group to its routes, so that they choose it again.
bool has_own_members(const match_result& plan, std::size_t group_index) noexcept {
  const auto is_own = [](const subscription* one) {
    if (one->kind != subscriber_kind::link) return !is_across_route(one);
    return !one->retired && contains(receivers_of(link_class::route), peer_of(*one).of);
  };
  return !plan.group(group_index).clients().all.empty() ||
         std::ranges::any_of(plan.link_members(group_index), is_own) ||
         std::ranges::any_of(plan.standby(group_index), is_own);
}

/// Whether the message may have been passed on more often than its line says. nats-server forgets
/// the passes of a message.
bool has_unknown_passes(const publisher_ref& from, std::uint8_t passes) noexcept {
  return passes <= 1 && from.link != nullptr && from.link->of() == link_class::route &&
         from.here != nullptr && !from.here->terms().is_wirebird;
}

/// Each server gives a traced message new sizes, but the trace counts the hops itself.
bool may_count_refusal(const publication& message) noexcept {
  constexpr std::ptrdiff_t traced_hops_max = 15;
  const message_trace* const trace = message.from.trace;
  return refusal_marks(message.item).has_room() &&
         (trace == nullptr || std::ranges::count(trace->record().hop, '.') < traced_hops_max);
}

/// Whether the message may take a link that could lead it in a circle. A nats-server on the way
/// forgets the passes, so only the marks can end such a circle. Leaf connections rewrite the header
/// that names a requester, and a message with new sizes has lost its marks.
bool may_circle(const publication& message) {
  std::string pieces;
  return may_count_refusal(message) &&
         (!message.item.has_headers() ||
          !protocol::mentions_request_info(headers_of(message, pieces)));
}

/// MQTT has its own answer for a group without members.
bool is_for_mqtt(const publication& message, std::string_view group) noexcept {
  return involves_copies(message.item.subject, group);
}

/// A cluster's name does not identify a sender, because several sites or hubs may share it.
bool has_brought(const link_peer& peer, const publisher_ref& from) noexcept {
  return !peer.is_import && peer.link == publisher::connection_of(from);
}

/// returns: whether a message that no member has taken may go to this peer, which may_reach() has
/// ruled out.
bool may_detour(const publication& message, const link_peer& peer) {
  const link_source& source = *message.from.link;
  const bool is_marked = refusal_marks(message.item).count() > 0;
  // A message of a hub never reaches another hub or a gateway. On a route it has an origin, and a
  // mark unless it is traced.
  const bool may_leave_cluster =
      source.of() == link_class::route &&
      (source.origin_name().empty() || (!is_marked && message.from.trace == nullptr));
  if (peer.of == link_class::hub && may_leave_cluster && peer.origin != source.origin) return true;
  if (!peer.is_wirebird || !may_circle(message)) return false;
  if (peer.of == link_class::gateway) {
    // The step adds a mark, so a message takes it once. A trace counts hops in place of marks.
    const message_trace* const trace = message.from.trace;
    const bool may_repeat =
        is_marked || (trace != nullptr && trace->record().hop.find('.') != std::string::npos);
    return !may_repeat && (may_leave_cluster || source.of() == link_class::gateway);
  }
  // A traced message loses its marks, so the next server could not limit its reach.
  if (message.from.trace != nullptr) return false;
  // A hub returns a message only once. Otherwise both ends of a full link could wait for the other.
  return has_brought(peer, message.from) &&
         (peer.of == link_class::hub || (peer.of == link_class::leaf && !is_marked));
}

}  // namespace

bool receiver_choice::searches_by_trail(const publication& message, const destination& so_far) {
  if (is_for_mqtt(message, so_far.group)) return false;
  if (so_far.step != search_step::none || search_trail::is_in(message.from)) return true;
  // A message that has been passed on without a trail keeps the older rules, which end its way.
  const link_source* const source = message.from.link;
  return so_far.passes == 0 &&
         (source == nullptr || source->of() == link_class::inner ||
          (source->knows_topology() && refusal_marks(message.item).count() == 0 &&
           may_count_refusal(message)));
}

[[gnu::noinline]] void receiver_choice::pass_on(const publication& message,
                                                const match_result& plan, destinations& to,
                                                std::size_t group_index, const destination& so_far,
                                                member_scope scope) {
  if (searches_by_trail(message, so_far)) {
    if (add(to, next_in_search(message, plan, group_index, so_far.group))) return;
  } else if ((scope == member_scope::server &&
              add(to, member_in_cluster(message, plan, group_index, so_far.passes))) ||
             add(to, member_at_excluded_link(message, plan, group_index, so_far.passes))) {
    return;
  }
  if (!entry_name::is_one(so_far.group)) with_.counts.queue_messages_lost.add();
  with_.links.on_unserved(message, so_far.group);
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
    std::optional<destination> member =
        member_at(link_member(message, plan.link_members_named(gone.group), &plan, workers));
    if (member) member->passes = gone.passes;
    return member;
  };
  const bool has_trail = searches_by_trail(message, gone);
  // The servers of a cluster may all refuse a message, and then pass it round in a circle.
  if (gone.passes > 1 && !has_trail)
    if (const auto at_link = at_link_of(origin == worker_ ? ~tried | self : self)) return at_link;
  if (origin != worker_) {
    // This worker will not be asked again, so its links get their turn if no member is nearer.
    const link_source* const source = message.from.link;
    const bool is_from_hub = source != nullptr && source->of() == link_class::hub;
    if (at_worker == nullptr && !has_trail && (is_from_hub || members.cluster().empty()))
      if (const auto at_link = at_link_of(self)) return at_link;
    // The publisher's worker decides: only it can tell when all workers have answered.
    return destination{clients_of_worker(origin), gone.group, gone.passes};
  }
  if (at_worker != nullptr) {
    std::optional<destination> member = member_at(at_worker);
    if (member) member->passes = gone.passes;
    return member;
  }
  if (has_trail) return next_in_search(message, plan, index, gone.group);
  if (const auto in_cluster = member_in_cluster(message, plan, index, gone.passes))
    return in_cluster;
  if (const auto at_link = at_link_of(~tried | self)) return at_link;
  // A worker that was tried has skipped its links if a nearer member was left at that time.
  if (const auto at_link = at_link_of(tried)) return at_link;
  return member_at_excluded_link(message, plan, index, gone.passes);
}

[[gnu::noinline]] std::optional<destination> receiver_choice::member_at_excluded_link(
    const publication& message, const match_result& plan, std::size_t group_index,
    std::uint8_t passes) {
  if (message.from.link == nullptr || group_index == plan.groups()) return std::nullopt;
  const auto is_eligible = [&](const subscription& one) {
    if (one.retired) return false;
    const link_peer& peer = peer_of(one);
    const destination candidate{peer.number, one.group->text(), 1};
    return !may_reach(peer, message) && !(peer.is_import && message.from.is_imported) &&
           !is_for_mqtt(message, candidate.group) && may_detour(message, peer) &&
           !repeats_for_plain(one, plan) &&
           (candidate.worker() != worker_ || with_.links.accepts(candidate, message));
  };
  const std::span<subscription* const> members = plan.link_members(group_index);
  const subscription* chosen = choose_weighted(members, with_.choices, [&](const auto& one) {
    return !one.is_standby() && is_eligible(one);
  });
  for (const subscription* const one : members)
    if (chosen == nullptr && is_eligible(*one)) chosen = one;
  std::optional<destination> next = member_at(chosen);
  if (!next) return std::nullopt;
  next->passes = passes == UINT8_MAX ? passes : static_cast<std::uint8_t>(passes + 1);
  next->is_refused = may_circle(message);
  return next;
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

void receiver_choice::prefer_arrival(destination& route, const publication& message,
                                     const match_result& plan, std::size_t group_index,
                                     bool is_first) const {
  const std::optional<route_table::own_connection> arrival = arrival_of(message);
  if (!arrival || message.from.link == nullptr) return;
  // A third server may not know the inbox yet. The sender's route to it carries the SUB first.
  const bool is_new_request = is_first && !message.item.reply.empty() &&
                              !has_own_members(plan, group_index) && passes_max_of(route.group) > 0;
  // A message returns on the connection that has brought it, because a lane could be full.
  if (route.peer == with_.routes.peer_of(arrival->route) ||
      (is_new_request && takes_requests_back(arrival->route)))
    route.peer = arrival->peer;
}

[[gnu::noinline]] std::optional<destination> receiver_choice::member_in_cluster(
    const publication& message, const match_result& plan, std::size_t group_index,
    std::uint8_t passes) {
  const publisher_ref& from = message.from;
  if (group_index == plan.groups()) return std::nullopt;
  const bool is_from_hub = from.link != nullptr && from.link->of() == link_class::hub;
  if (is_from_hub && !may_circle(message)) return std::nullopt;
  // Servers whose own members refuse the message would pass it back and forth.
  const bool refuses = has_own_members(plan, group_index);
  const bool needs_mark = is_from_hub || (refuses && has_unknown_passes(from, passes));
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
    if (one.retired || !is_across_route(&one)) return false;
    const bool is_leaf = one.kind == subscriber_kind::link;
    if (is_leaf && from.link != nullptr && from.link->origin == peer_of(one).origin) return false;
    const unsigned route = is_leaf ? peer_of(one).route : one.number;
    if (may_use(route)) next = destination{with_.routes.peer_of(route), one.group->text()};
    return next.has_value();
  };
  // The members behind the leaf nodes of other servers come next, and then those on standby.
  const bool is_turn_of_leaves =
      chosen == nullptr ? !refuses || arrival.has_value() : refuses && passes > group.routes;
  if (is_turn_of_leaves) serve_any(plan.link_members(group_index), with_.choices, choose);
  if (!next && chosen != nullptr) choose(*chosen);
  if (!next && !refuses) serve_any(plan.standby(group_index), with_.choices, choose);
  if (!next || (refuses && passes >= passes_max_of(next->group)) ||
      (is_from_hub && is_for_mqtt(message, next->group)))
    return std::nullopt;
  prefer_arrival(*next, message, plan, group_index, passes == 0 && may_return);
  next->passes = passes == UINT8_MAX ? passes : static_cast<std::uint8_t>(passes + 1);
  next->is_refused = needs_mark;
  return next;
}

}  // namespace wirebird::broker
