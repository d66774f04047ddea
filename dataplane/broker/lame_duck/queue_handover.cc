#include "dataplane/broker/lame_duck/queue_handover.hh"

#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/peers/route_table.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <functional>
#include <utility>

namespace wirebird::broker {
namespace {

constexpr duration handover_walk_pause = 5ms;
/// Keeps the walks over a large table to a small part of the worker's time.
constexpr duration handover_pause_per_member = 2us;
constexpr std::uint32_t handover_slots_per_step = 16;
/// In this time all servers learn of a successor, and this one learns of other lame ducks.
constexpr duration handover_delay = 500ms;
constexpr duration handover_jitter_max = 1s;
/// The members of a client that has announced its move are active again if it stays for so long.
constexpr duration client_move_time_max = 10s;
/// Messages for a member may arrive for so long after its withdrawal.
constexpr duration withdrawal_time = 500ms;
/// Client libraries pause for up to about 2 s before they reconnect.
constexpr duration member_reconnect_time = 2500ms;

bool is_leaf_member(const subscription* entry) noexcept {
  return entry->kind == subscriber_kind::link && peer_of(*entry).of == link_class::leaf;
}

bool is_leaf_member_here(const subscription* entry) noexcept {
  return is_leaf_member(entry) && peer_of(*entry).is_here;
}

bool is_worker_entry(const subscription* entry) noexcept {
  return entry->kind == subscriber_kind::worker;
}

/// returns: how many of this worker's members stay active in a group without a successor. The first
/// worker rounds up, so the group is never empty. The last rounds down, so some client can always
/// leave, whatever groups the clients share.
std::size_t members_to_keep(const queue_group& group, unsigned worker) noexcept {
  std::size_t earlier = 0;
  std::size_t later = 0;
  for (const subscription* const entry : group.remotes.items())
    if (is_worker_entry(entry)) ++(entry->number < worker ? earlier : later);
  const bool rounds_up = earlier == 0 || (later > 0 && earlier % 2 == 0);
  return (group.members.size() + (rounds_up ? 1U : 0U)) / 2;
}

}  // namespace

void queue_handover::add_moving_client(std::uint64_t id, instant now) {
  clients_[id].moves_until = now + client_move_time_max;
  ends_at_ = std::max(ends_at_, now + client_move_time_max);
  if (!is_armed()) with_.timers.arm(*this, now);
}

void queue_handover::add_server(duration grace, instant now) {
  grace_ = grace;
  is_server_leaving_ = true;
  ends_at_ = never;
  leaves_needed_walk_ = walk_;
  if (!is_armed()) with_.timers.arm(*this, now);
}

bool queue_handover::needs_client(const subscriber& owner, instant now) const noexcept {
  if (walk_ == first_walk) return true;
  const auto found = clients_.find(owner.id());
  if (found == clients_.end()) return false;
  const client& known = found->second;
  // A member may have ended with its last request, which no walk has counted then.
  const instant ended_at = is_recent(known.seen_walk) ? known.active_at : known.member_at;
  return is_recent(known.needed_walk) || now < known.busy_until ||
         now < std::min(owner.last_delivery(), ended_at + withdrawal_time) + grace_;
}

bool queue_handover::needs_leaf_nodes(instant now) const noexcept {
  return is_recent(leaves_needed_walk_) || now < leaves_busy_until_;
}

bool queue_handover::is_serving(std::uint64_t id) const noexcept {
  const auto found = clients_.find(id);
  return found != clients_.end() && is_recent(found->second.serving_walk);
}

void queue_handover::on_timer(instant) {
  with_.tasks.wake(job_, stream::work_class::background);
}

void queue_handover::step(instant now) {
  const bool is_at_end = with_.interest.table().visit_some(
      position_, handover_slots_per_step, [](const subject_entry&) {},
      [&](const queue_group& group) { review(group, now); });
  if (!is_at_end) return with_.tasks.wake(job_, stream::work_class::background);
  ++walk_;
  const auto members = static_cast<duration::rep>(std::exchange(work_, 0));
  standby_members_ = std::exchange(standby_in_walk_, 0);
  unvisited_groups_.clear();
  if (now >= ends_at_ && standby_members_ == 0) {
    groups_.clear();
    return clients_.clear();
  }
  groups_.swap(unvisited_groups_);
  with_.timers.arm(*this, now + handover_walk_pause + members * handover_pause_per_member);
}

queue_handover::group_state& queue_handover::state_of(const queue_group& group) {
  if (auto known = unvisited_groups_.extract(group.hash)) groups_.insert(std::move(known));
  return groups_[group.hash];
}

queue_handover::client& queue_handover::client_of(const subscriber& owner) {
  client& found = clients_[owner.id()];
  if (std::exchange(found.seen_walk, walk_) == walk_) return found;
  if (found.delivered != found.delivered_before)
    found.busy_until = std::max(found.busy_until, owner.last_delivery() + grace_);
  found.delivered_before = std::exchange(found.delivered, 0);
  return found;
}

queue_handover::successor queue_handover::as_successor(const subscription& entry) const noexcept {
  const auto behind = [this](unsigned route, successor kind) {
    const crossing::route_state& peer = with_.routes.state_of(route);
    return peer.peer == 0 || peer.is_silent || peer.is_lame_duck ? successor::none : kind;
  };
  if (entry.is_standby()) return successor::none;
  if (entry.kind == subscriber_kind::route) return behind(entry.number, successor::cluster);
  switch (const link_peer& peer = peer_of(entry); peer.of) {
    case link_class::leaf: return successor::own_leaf;
    case link_class::routed_leaf: return behind(peer.route, successor::other_cluster);
    case link_class::hub:
    case link_class::gateway: return successor::other_cluster;
    default: return successor::none;
  }
}

queue_handover::successor queue_handover::find_successor(const queue_group& group) {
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
  if (group.text().empty()) return;
  const auto remotes = group.remotes.items();
  work_ += group.members.size() + remotes.size();
  const bool has_leaves = is_server_leaving_ && std::ranges::any_of(remotes, is_leaf_member_here);
  // A client that subscribes anew for each request must not restart the delay.
  if (group.members.empty() && !is_server_leaving_) return;
  const successor found = find_successor(group);
  // Of two servers that stop together without knowing it, one must withdraw first. The hash is
  // the same on all workers, and differs between servers.
  const auto jitter = group.hash % static_cast<std::uint64_t>(handover_jitter_max.count());
  const instant due =
      now + handover_delay +
      duration(found == successor::cluster ? 0 : static_cast<duration::rep>(jitter));
  group_state& known = state_of(group);
  known.clients_replaced_at =
      found > successor::none ? std::min(known.clients_replaced_at, due) : never;
  known.leaves_replaced_at =
      found > successor::own_leaf ? std::min(known.leaves_replaced_at, due) : never;
  const bool is_shared = group.members.size() > (has_leaves ? 0U : 1U) ||
                         std::ranges::any_of(remotes, is_worker_entry);
  if (is_shared) known.expects_successor_until = now + member_reconnect_time;
  review_clients(group, known, is_shared, now);
  if (has_leaves) review_leaves(group, known, now);
}

void queue_handover::review_clients(const queue_group& group, const group_state& known,
                                    bool is_shared, instant now) {
  const bool has_successor = known.clients_replaced_at != never;
  std::size_t spare = group.members.size();
  if (now < known.clients_replaced_at) spare -= members_to_keep(group, with_.worker);
  members_.assign(group.members.items().begin(), group.members.items().end());
  if (spare < members_.size())
    std::ranges::sort(members_, std::greater(), [](const subscription* one) {
      return std::pair(one->owner->id(), one->is_standby());
    });
  for (subscription* const member : members_) {
    if (!is_server_leaving_ && !clients_.contains(member->owner->id())) continue;
    client& owner = client_of(*member->owner);
    const bool is_standby =
        (spare > 0 && owner.is_leaving) || (has_successor && now < owner.moves_until);
    if (is_standby && !member->is_standby())
      owner.busy_until = std::max(owner.busy_until, now + withdrawal_time);
    with_.interest.set_standby(*member, is_standby);
    if (has_successor || is_shared) owner.member_at = now;
    if (is_standby) {
      if (spare > 0) --spare;
      ++standby_in_walk_;
      owner.delivered += (member->is_shadow ? source_of(*member).original : member)->delivered;
      continue;
    }
    owner.serving_walk = walk_;
    if (has_successor || is_shared) owner.active_at = now;
    if (has_successor || is_shared || now < known.expects_successor_until)
      owner.needed_walk = walk_;
  }
}

void queue_handover::review_leaves(const queue_group& group, const group_state& known,
                                   instant now) {
  const bool is_standby = now >= known.leaves_replaced_at;
  if (!is_standby && (known.leaves_replaced_at != never || now < known.expects_successor_until))
    leaves_needed_walk_ = walk_;
  for (subscription* const entry : group.remotes.items()) {
    if (!is_leaf_member_here(entry)) continue;
    with_.linked.set_standby(*entry, is_standby);
    const publisher* const link = with_.connections.find(peer_of(*entry).link);
    if (!is_standby || link == nullptr) continue;
    const std::uint32_t members = link_interest::members(*entry);
    standby_in_walk_ += members == standby_only ? 1 : members;
    // A link does not count its messages by group, so any of them may have been a request.
    const instant withdrawn_at = known.leaves_replaced_at + withdrawal_time;
    leaves_busy_until_ = std::max(
        {leaves_busy_until_, withdrawn_at, std::min(link->last_delivery(), withdrawn_at) + grace_});
  }
}

}  // namespace wirebird::broker
