#include "dataplane/lame_duck/queue_handover.hh"

#include <algorithm>
#include <utility>

namespace wirebird::lame_duck {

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
  if (!is_armed()) with_.timers.arm(*this, now);
}

void queue_handover::add_server(request_ledger& ledger, instant first_turn, instant withdraw_by,
                                instant now) {
  ledger_ = &ledger;
  first_turn_ = first_turn;
  withdraw_by_ = withdraw_by;
  known_.leaves = found_.leaves = {0};  // stands for the unknown ones until a whole walk has passed
  if (!is_armed()) with_.timers.arm(*this, now);
}

void queue_handover::step(instant now) {
  if (!with_.port.review_groups(*this, ledger_ != nullptr, now)) return on_timer(now);
  known_ = std::exchange(found_, {});
  for (auto at = clients_.begin(); at != clients_.end();)
    at = conclude(at->first, at->second, now) ? std::next(at) : clients_.erase(at);
  // The pause keeps the walks over a large table to a small part of the worker's time.
  const auto work = static_cast<duration::rep>(known_.members + clients_.size());
  if (ledger_ != nullptr || !clients_.empty() || known_.standby_members > 0)
    with_.timers.arm(*this, now + 5ms + work * 2us);
}

bool queue_handover::conclude(std::uint64_t id, client& one, instant now) {
  if (!with_.port.state_of(id)) {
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

void queue_handover::on_group(const group& next, instant now) {
  using broker::successor;
  found_.members += next.entries;
  const successor best = next.best;
  // Of two servers that stop together without knowing it, one must withdraw first. The hash is
  // the same on all workers, and differs between servers.
  const auto jitter = static_cast<duration::rep>(next.hash % 1000) * 1ms;
  const instant due = now + handover_delay + (best == successor::cluster ? 0ms : jitter);
  found_.groups.insert(known_.groups.extract(next.hash));
  auto& [clients_replaced_at, leaves_replaced_at] =
      found_.groups.try_emplace(next.hash, never, never).first->second;
  clients_replaced_at = best > successor::none ? std::min(clients_replaced_at, due) : never;
  leaves_replaced_at = best > successor::own_leaf ? std::min(leaves_replaced_at, due) : never;
  replaced_at_ = {clients_replaced_at, leaves_replaced_at};
  on_standby_ = &with_.workers.standby[next.hash % with_.workers.standby.size()];
  group_size_ = next.members;
}

instant queue_handover::deadline_of(const member_profile& profile) const noexcept {
  const bool would_idle = profile.is_irregular || withdraw_by_ <= first_turn_;
  if (!profile.is_busy || !would_idle) return withdraw_by_;
  return withdraw_by_ + ledger_->grace() - profile.answer_time;
}

instant queue_handover::late_turn_of(std::uint64_t id, instant deadline) const noexcept {
  const instant earliest = std::max(first_turn_, withdraw_by_ - ledger_->grace());
  // Multiples of the golden ratio spread the ids evenly, without an agreement between the workers.
  const auto thousandths = static_cast<duration::rep>(id * 618 % 1000);
  return earliest + (deadline - earliest) / 1000 * thousandths;
}

bool queue_handover::may_withdraw(const member& one, instant now) {
  const std::uint64_t id = one.connection;
  const member_profile profile = ledger_->profile_of(id, now);
  // A member that will idle for a whole grace period need not wait for its turn too.
  const bool skips_turn = profile.is_irregular && profile.is_mostly_idle && !one.is_leaf_node &&
                          now + withdrawal_time < first_turn_;
  if (!skips_turn && now < withdraw_by_ && !clients_.contains(id)) return false;
  client& owner = clients_[id];
  // Other members keep serving until the ledger knows enough to let them leave soon.
  const bool can_leave = owner.is_leaving && ((profile.is_irregular && !profile.is_busy) ||
                                              now + withdrawal_time >= profile.known_at);
  // A small group cannot spare a busy member that only waits for a request to expire. If the stop
  // is long enough, three grace periods are reserved for members that always have such a request.
  const instant reserved_from = withdraw_by_ - 3 * ledger_->grace();
  const bool keeps_serving = group_size_ <= members_per_standby && profile.is_busy &&
                             profile.has_overdue_request &&
                             (now < reserved_from || reserved_from < first_turn_);
  const std::uint32_t quota = std::max(group_size_ / members_per_standby, 1U);
  // An overdue request of a regular member is no reason to hurry: it may still get its answer.
  const bool is_blocked =
      keeps_serving ? profile.is_irregular : now >= withdraw_by_ || *on_standby_ >= quota;
  if (!owner.is_admitted || keeps_serving) {
    const instant deadline = deadline_of(profile);
    if (now >= deadline ||
        (profile.is_busy && can_leave && is_blocked && now >= late_turn_of(id, deadline)))
      owner.is_out_of_time = true;
  }
  if (owner.is_out_of_time && profile.is_busy) ledger_->hurry(id);
  if (owner.is_out_of_time || keeps_serving) return owner.is_out_of_time;
  if (!owner.is_admitted && now < withdraw_by_ && (skips_turn || can_leave))
    owner.quotas.push_back({on_standby_, quota, one.weight});
  return owner.is_admitted;
}

bool queue_handover::belongs_on_standby(const member& one, instant now) {
  const std::uint64_t id = one.connection;
  const instant replaced_at = one.is_leaf_node ? replaced_at_.second : replaced_at_.first;
  const bool has_successor = replaced_at != never;
  const bool withdraws = has_successor && ledger_ != nullptr && may_withdraw(one, now);
  client staying;
  client& owner = now >= withdraw_by_ || clients_.contains(id) ? clients_[id] : staying;
  const bool may_go = has_successor ? withdraws : owner.is_leaving;
  const bool is_standby = (may_go && (now >= replaced_at || one.has_active_neighbour)) ||
                          (has_successor && now < owner.moves_until);
  members& found = owner.found;
  if (is_standby && !one.is_standby) found.withdrawn_at = now + withdrawal_time;
  const bool is_withdrawn = is_standby && now >= found.withdrawn_at;
  const member_state state = is_withdrawn ? member_state::standby : member_state::serving;
  found.state = std::max(found.state, has_successor ? state : member_state::irreplaceable);
  found.has_irreplaceable = found.has_irreplaceable || !has_successor;
  found_.has_successors = found_.has_successors || has_successor;
  if (is_standby) found_.standby_members += one.weight;
  if (one.is_leaf_node && has_successor) found_.leaves.insert(id);
  return is_standby;
}

}  // namespace wirebird::lame_duck
