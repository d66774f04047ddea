#include "dataplane/broker/lame_duck/queue_handover.hh"

#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/peers/route_table.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>

namespace wirebird::broker {

/// In this time all servers learn of a successor, and this one learns of other lame ducks.
constexpr duration handover_delay = 500ms;
/// The members of a client that has announced its move are active again if it stays for so long.
constexpr duration client_move_time_max = 10s;
/// Messages for a member may arrive for so long after its withdrawal.
constexpr duration withdrawal_time = 500ms;
/// One in so many members may be on standby, so that a group at 80 % load keeps up.
constexpr std::uint32_t members_per_standby = 8;

void queue_handover::add_moving_client(std::uint64_t id, instant now) {
  clients_[id].moves_until = now + client_move_time_max;
  if (!is_armed()) with_.flow.timers.arm(*this, now);
}

void queue_handover::add_server(request_ledger& ledger, instant first_turn, instant withdraw_by,
                                instant now) {
  ledger_ = &ledger;
  first_turn_ = first_turn;
  withdraw_by_ = withdraw_by;
  known_.leaves = found_.leaves = {0};  // stands for the unknown ones until a whole walk has passed
  if (!is_armed()) with_.flow.timers.arm(*this, now);
}

void queue_handover::step(instant now) {
  constexpr std::uint32_t group_slots_max = 16;
  const bool is_at_end = with_.interest.table().visit_some(
      position_, group_slots_max, [](const subject_entry&) {},
      [&](const queue_group& group) { review(group, now); });
  if (!is_at_end) return on_timer(now);
  known_ = std::exchange(found_, {});
  for (auto at = clients_.begin(); at != clients_.end();)
    at = conclude(at->first, at->second, now) ? std::next(at) : clients_.erase(at);
  // The pause keeps the walks over a large table to a small part of the worker's time.
  const auto work = static_cast<duration::rep>(known_.members + clients_.size());
  if (ledger_ != nullptr || !clients_.empty() || known_.standby_members > 0)
    with_.flow.timers.arm(*this, now + 5ms + work * 2us);
}

bool queue_handover::conclude(std::uint64_t id, client& one, instant now) {
  const publisher* const connection = with_.flow.by_id.find(id);
  if (connection == nullptr || !connection->is_open()) {
    for (const standby_quota& each : one.quotas) *each.used -= one.is_admitted ? each.weight : 0;
    return false;
  }
  // A member that subscribes anew for each request is absent from some walks.
  if (one.found.state != member_state::none || one.known.state != member_state::irreplaceable)
    one.known = one.found;
  one.found = {member_state::none, false, one.found.withdrawn_at};
  if (!one.is_admitted && !one.quotas.empty()) {
    one.is_admitted = std::ranges::all_of(
        one.quotas, [](const standby_quota& each) { return *each.used < each.limit; });
    if (!one.is_admitted) one.quotas.clear();
    for (const standby_quota& each : one.quotas) *each.used += each.weight;
  }
  if (one.is_admitted) known_.admitted.insert(id);
  return ledger_ != nullptr || now < one.moves_until;
}

queue_handover::successor queue_handover::find_successor(const queue_group& group) {
  const auto behind = [this](unsigned route, successor kind) {
    const crossing::route_state& peer = with_.routes.state_of(route);
    return peer.peer == 0 || peer.is_silent || peer.is_lame_duck ? successor::none : kind;
  };
  const auto as_successor = [&](const subscription& entry) {
    if (entry.is_standby()) return successor::none;
    if (entry.kind == subscriber_kind::route) return behind(entry.number, successor::cluster);
    switch (const link_peer& peer = peer_of(entry); peer.of) {
      case link_class::leaf: return successor::own_leaf;
      case link_class::routed_leaf: return behind(peer.route, successor::other_cluster);
      case link_class::hub:
      case link_class::gateway: return successor::other_cluster;
      default: return successor::none;
    }
  };
  const std::string_view pattern = plain_subject(group.subject->text());
  const match_ref plan = with_.interest.match(pattern, account_of(group.subject->text()));
  successor best = successor::none;
  for (const auto entries :
       {plan->group_named(group.text()).cluster(), plan->link_members_named(group.text())})
    for (const subscription* const entry : entries)
      if (protocol::includes(plain_subject(entry->subject->text()), pattern))
        best = std::max(best, as_successor(*entry));
  return best;
}

void queue_handover::review(const queue_group& group, instant now) {
  if (group.text().empty() || (group.members.empty() && ledger_ == nullptr)) return;
  found_.members += group.members.size() + group.remotes.size();
  const successor best = find_successor(group);
  // Of two servers that stop together without knowing it, one must withdraw first. The hash is
  // the same on all workers, and differs between servers.
  const auto jitter = static_cast<duration::rep>(group.hash % 1000) * 1ms;
  const instant due = now + handover_delay + (best == successor::cluster ? 0ms : jitter);
  found_.groups.insert(known_.groups.extract(group.hash));
  auto& [clients_replaced_at, leaves_replaced_at] =
      found_.groups.try_emplace(group.hash, never, never).first->second;
  clients_replaced_at = best > successor::none ? std::min(clients_replaced_at, due) : never;
  leaves_replaced_at = best > successor::own_leaf ? std::min(leaves_replaced_at, due) : never;
  std::uint32_t size = group.members.size(), on_this_server = group.members.size();
  for (const subscription* const entry : group.remotes.items()) {
    size += entry->weight;
    if (entry->kind == subscriber_kind::worker) on_this_server += entry->weight;
  }
  standby_quota quota{&with_.workers.standby[group.hash % with_.workers.standby.size()],
                      std::max(size / members_per_standby, 1U), 1};
  for (subscription* const member : group.members.items()) {
    const bool has_neighbour = on_this_server - group.standby > member->weight;
    with_.interest.set_standby(*member, review_member(*member, member->owner->id(), quota,
                                                      clients_replaced_at, has_neighbour, now));
  }
  for (subscription* const entry : group.remotes.items()) {
    const link_peer* const peer = entry->kind == subscriber_kind::link ? &peer_of(*entry) : nullptr;
    if (peer == nullptr || peer->of != link_class::leaf || !peer->is_here) continue;
    const std::uint32_t count = link_interest::members(*entry);
    quota.weight = count == standby_only ? 1 : count;
    with_.linked.set_standby(
        *entry, review_member(*entry, peer->link, quota, leaves_replaced_at, false, now));
    if (leaves_replaced_at != never) found_.leaves.insert(peer->link);
  }
}

bool queue_handover::review_member(const subscription& member, std::uint64_t id,
                                   standby_quota quota, instant replaced_at,
                                   bool has_active_neighbour, instant now) {
  const bool has_successor = replaced_at != never;
  // An irregular member will wait a whole grace period, so it need not wait for its turn too.
  const bool is_early = has_successor && now + withdrawal_time < first_turn_ &&
                        member.kind == subscriber_kind::client && ledger_->is_irregular(id);
  client staying;
  client& owner = is_early || now >= withdraw_by_ || clients_.contains(id) ? clients_[id] : staying;
  // A regular one serves on, and lets the others pass, until it can leave soon.
  const bool is_ready = owner.is_leaving && (ledger_->is_irregular(id) ||
                                             now + withdrawal_time >= ledger_->doubtful_until(id));
  if (has_successor && !owner.is_admitted && (is_early || is_ready)) owner.quotas.push_back(quota);
  const bool may_go = has_successor ? owner.is_admitted || now >= withdraw_by_ : owner.is_leaving;
  const bool is_standby = (may_go && (now >= replaced_at || has_active_neighbour)) ||
                          (has_successor && now < owner.moves_until);
  members& found = owner.found;
  if (is_standby && !member.is_standby()) found.withdrawn_at = now + withdrawal_time;
  const bool is_withdrawn = is_standby && now >= found.withdrawn_at;
  const member_state state = is_withdrawn ? member_state::standby : member_state::serving;
  found.state = std::max(found.state, has_successor ? state : member_state::irreplaceable);
  found.has_irreplaceable = found.has_irreplaceable || !has_successor;
  found_.has_successors = found_.has_successors || has_successor;
  if (is_standby) found_.standby_members += quota.weight;
  return is_standby;
}

}  // namespace wirebird::broker
