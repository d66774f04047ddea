// Messages to leaf nodes and gateways: the entries of link_interest.hh.
#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/publish/link_output.hh"
#include "dataplane/broker/publish/route_delivery.hh"
#include "dataplane/broker/publish/usual_fanout.hh"

#include <algorithm>
#include <limits>

namespace wirebird::broker {

namespace {

/// A queue group is served by the peers for which this is lowest.
std::uint64_t distance_of(const link_peer& peer) noexcept {
  if (peer.of == link_class::inner) return 0;
  return peer.of == link_class::gateway ? std::uint64_t{2} + peer.rank : 1;
}

peer place_of(const link_peer& holder) noexcept {
  if (!holder.is_here) return {subscriber_kind::worker_routes, holder.worker};
  if (holder.of == link_class::routed_leaf) return {subscriber_kind::route, holder.route};
  return {subscriber_kind::link, holder.number};
}

}  // namespace

class_set fanout::receivers_of(const publication& message) noexcept {
  const link_source* const source = message.from.link;
  return broker::receivers_of(source == nullptr ? link_class::none : source->of());
}

std::string_view fanout::subject_at(const link_peer& to, const publication& message,
                                    std::string_view queue) {
  const publisher_ref& from = message.from;
  if (!contains(receivers_of(message), to.of) || (to.is_import && from.is_imported)) return {};
  // No message returns to its origin.
  if (from.link != nullptr && to.origin != 0 && from.link->origin == to.origin) return {};
  std::string_view subject = message.run.subject();
  if (!to.is_here) return subject;
  if (to.output->connection == nullptr) return {};
  if (to.is_import) subject = to.rule->to_importer.apply(subject, state_.subject_buffer);
  // A queue group may have other members, for which the subject is not too long.
  if (subject.empty() && queue.empty()) state_.counts.import_messages_lost.add(message.run.size());
  if (subject.empty() || to.output->filter == nullptr) return subject;
  return to.output->filter->lets_out(subject, queue) ? subject : std::string_view();
}

const subscription* fanout::choose_link(const publication& message,
                                        std::span<subscription* const> members,
                                        const link_choice& among) {
  std::uint64_t nearest = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t weight = 0;
  const subscription* chosen = nullptr;
  for (const subscription* const one : members) {
    if (one->retired) continue;
    const link_peer& holder = peer_of(*one);
    const std::uint64_t distance = distance_of(holder);
    if (distance > nearest || (!holder.is_here && (among.workers >> holder.worker & 1) == 0) ||
        subject_at(holder, message, one->group->text()).empty() ||
        (among.served != nullptr && among.served->has_plain(holder)))
      continue;
    weight = one->weight + (distance == nearest ? weight : 0);
    nearest = distance;
    if (weight == one->weight || state_.choices.below(weight) < one->weight) chosen = one;
  }
  return chosen;
}

[[gnu::noinline]] bool fanout::serve_at_link(const publication& message, std::size_t index,
                                             std::span<subscription* const> members,
                                             peer_targets& remote, const link_choice& among) {
  const subscription* const chosen = choose_link(message, members, among);
  return chosen != nullptr && remote.choose(place_of(peer_of(*chosen)), *chosen, index);
}

bool fanout::pass_to_links(publication& message, std::string_view group, const message_origin& from,
                           instant now) {
  const match_ref targets = state_.interest.match(message.run.subject(), message.from.account->id);
  routes_.clear();
  if (!serve_at_link(message, 0, targets->link_members_named(group), routes_,
                     {.workers = ~from.tried, .served = &*targets}))
    return false;
  if (routes_.routes() != 0) return send_to_routes(message, routes_, now) != 0;
  if (!routes_.first_link()) return state_.peers.send(message, routes_, from);
  cursor at{&*targets};
  return send_to_links(at, message, routes_, now) && at.taken != 0;
}

message_set fanout::send_to_link(route_delivery& next, const link_peer& to, bool plain,
                                 const publication& message, peer_targets& remote) {
  remote.take_groups({subscriber_kind::link, to.number}, chosen_);
  std::string_view subject = plain ? subject_at(to, message, {}) : std::string_view();
  const bool wants_all = !subject.empty();
  if (!wants_all && !chosen_.empty()) subject = subject_at(to, message, chosen_.front().name);
  if (subject.empty()) return 0;
  account_state& account = to.is_import ? *to.importer : *message.from.account;
  const bool ends_trace = to.is_import && !to.rule->allows_trace;
  return next.to({*to.output, account, subject, ends_trace}, wants_all, chosen_, queues_);
}

[[gnu::noinline]] bool fanout::send_to_links(cursor& at, publication& message, peer_targets& remote,
                                             instant now) {
  const std::span<subscription* const> left = at.targets->links().last(remote.links_left());
  const std::size_t cost = steps_each(false, message.run);
  std::size_t allowed = left.size();
  if (allowed > narrow_steps && allowed * cost > budget_ && message.store(state_))
    allowed = std::max<std::size_t>(std::max(budget_, narrow_steps) / cost, 1);
  budget_ -= std::min(budget_, allowed * cost);
  route_delivery next(state_, message, at.targets->links().size(), now);
  const link_peer* last = nullptr;
  std::size_t done = 0;
  // The entries of one peer stand side by side, and no cut lies between them.
  for (; done < left.size(); ++done) {
    if (left[done]->retired || &peer_of(*left[done]) == last) continue;
    if (done >= allowed) break;
    last = &peer_of(*left[done]);
    at.taken |= send_to_link(next, *last, true, message, remote);
  }
  remote.set_links_left(left.size() - done);
  if (done < left.size()) {
    waiting_for_budget_ = was_cut_ = true;
    return false;
  }
  while (const std::optional<std::uint64_t> number = remote.first_link()) {
    if (const link_peer* const to = state_.linked.find(*number))
      at.taken |= send_to_link(next, *to, false, message, remote);
    else
      remote.take_groups({subscriber_kind::link, *number}, chosen_);
  }
  remote.on_links_served();
  return true;
}

}  // namespace wirebird::broker
