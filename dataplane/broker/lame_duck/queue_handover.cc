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

void queue_handover::add_server(instant withdraw_by, instant now) {
  withdraw_by_ = withdraw_by;
  known_.leaves_until = found_.leaves_until = never;
  if (!is_armed()) with_.flow.timers.arm(*this, now);
}

void queue_handover::remove_client(std::uint64_t id) {
  if (const auto gone = clients_.extract(id); gone && gone.mapped().is_admitted)
    for (const auto& [standby, limit] : gone.mapped().quotas) --*standby;
}

void queue_handover::step(instant now) {
  constexpr std::uint32_t group_slots_max = 16;
  const bool is_at_end = with_.interest.table().visit_some(
      position_, group_slots_max, [](const subject_entry&) {},
      [&](const queue_group& group) { review(group, now); });
  if (!is_at_end) return on_timer(now);
  known_ = std::exchange(found_, {});
  unvisited_groups_ = std::exchange(groups_, {});
  if (withdraw_by_ == never)
    std::erase_if(clients_, [now](const auto& each) { return now >= each.second.moves_until; });
  for (auto& [id, each] : clients_) conclude(each);
  // The pause keeps the walks over a large table to a small part of the worker's time.
  const auto work = static_cast<duration::rep>(known_.members + clients_.size());
  if (withdraw_by_ != never || !clients_.empty() || known_.standby_members > 0)
    with_.flow.timers.arm(*this, now + 5ms + work * 2us);
}

void queue_handover::conclude(client& one) {
  // A member that subscribes anew for each request is absent from some walks.
  if (one.found.state != member_state::none || one.known.state != member_state::irreplaceable)
    one.known = one.found;
  one.found = {member_state::none, false, one.found.withdrawn_at};
  if (one.is_admitted || one.quotas.empty()) return;
  one.is_admitted = std::ranges::all_of(
      one.quotas, [](const standby_quota& each) { return *each.first < each.second; });
  if (!one.is_admitted) one.quotas.clear();
  for (const auto& [standby, limit] : one.quotas) ++*standby;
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
  if (group.text().empty() || (group.members.empty() && withdraw_by_ == never)) return;
  found_.members += group.members.size() + group.remotes.size();
  const successor best = find_successor(group);
  // Of two servers that stop together without knowing it, one must withdraw first. The hash is
  // the same on all workers, and differs between servers.
  const auto jitter = static_cast<duration::rep>(group.hash % 1000) * 1ms;
  const instant due = now + handover_delay + (best == successor::cluster ? 0ms : jitter);
  groups_.insert(unvisited_groups_.extract(group.hash));
  auto& [clients_replaced_at, leaves_replaced_at] =
      groups_.try_emplace(group.hash, never, never).first->second;
  clients_replaced_at = best > successor::none ? std::min(clients_replaced_at, due) : never;
  leaves_replaced_at = best > successor::own_leaf ? std::min(leaves_replaced_at, due) : never;
  review_clients(group, clients_replaced_at, now);
  for (subscription* const entry : group.remotes.items())
    if (entry->kind == subscriber_kind::link && peer_of(*entry).of == link_class::leaf &&
        peer_of(*entry).is_here && withdraw_by_ != never)
      review_leaf(*entry, leaves_replaced_at, now);
}

void queue_handover::review_clients(const queue_group& group, instant replaced_at, instant now) {
  const bool has_successor = replaced_at != never;
  std::uint32_t size = group.members.size();
  std::uint32_t on_other_workers = 0;
  for (const subscription* const entry : group.remotes.items()) {
    size += entry->weight;
    if (entry->kind == subscriber_kind::worker) on_other_workers += entry->weight;
  }
  const standby_quota quota{&with_.workers.standby[group.hash % with_.workers.standby.size()],
                            std::max(size / members_per_standby, 1U)};
  client staying;
  for (subscription* const member : group.members.items()) {
    const std::uint64_t id = member->owner->id();
    client& owner = now >= withdraw_by_ || clients_.contains(id) ? clients_[id] : staying;
    const bool has_active_neighbour =
        on_other_workers + group.members.size() - group.standby > member->weight;
    const bool may_go = has_successor ? owner.is_admitted || now >= withdraw_by_ : owner.is_leaving;
    const bool is_standby = (may_go && (now >= replaced_at || has_active_neighbour)) ||
                            (has_successor && now < owner.moves_until);
    if (has_successor && owner.is_leaving && !owner.is_admitted) owner.quotas.push_back(quota);
    if (is_standby && !member->is_standby()) owner.found.withdrawn_at = now + withdrawal_time;
    with_.interest.set_standby(*member, is_standby);
    const bool is_withdrawn = is_standby && now >= owner.found.withdrawn_at;
    const member_state state = is_withdrawn ? member_state::standby : member_state::serving;
    owner.found.state =
        std::max(owner.found.state, has_successor ? state : member_state::irreplaceable);
    owner.found.has_irreplaceable = owner.found.has_irreplaceable || !has_successor;
    found_.has_successors = found_.has_successors || has_successor;
    if (is_standby) ++found_.standby_members;
  }
}

void queue_handover::review_leaf(subscription& entry, instant& replaced_at, instant now) {
  const bool is_standby = (are_leaves_leaving_ || now >= withdraw_by_) && now >= replaced_at;
  if (is_standby && !entry.is_standby()) replaced_at = now;
  with_.linked.set_standby(entry, is_standby);
  const publisher* const link = with_.flow.by_id.find(peer_of(entry).link);
  if (replaced_at == never || link == nullptr) return;
  const std::uint32_t count = link_interest::members(entry);
  if (is_standby) found_.standby_members += count == standby_only ? 1 : count;
  // A link does not count its messages by group, so any of them may have been a request.
  const instant withdrawn_at = replaced_at + withdrawal_time;
  const instant last =
      is_standby && now >= withdrawn_at ? std::min(link->last_delivery(), withdrawn_at) : never;
  found_.leaves_until = std::max(found_.leaves_until, last);
}

}  // namespace wirebird::broker
