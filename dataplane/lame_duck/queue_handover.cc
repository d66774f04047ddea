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
  quota_ = {&with_.workers.standby[next.hash % with_.workers.standby.size()],
            std::max(next.members / members_per_standby, 1U), 1};
}

bool queue_handover::belongs_on_standby(const member& one, instant now) {
  const std::uint64_t id = one.connection;
  const instant replaced_at = one.is_leaf_node ? replaced_at_.second : replaced_at_.first;
  const bool has_successor = replaced_at != never;
  // An irregular member will wait a whole grace period, so it need not wait for its turn too.
  const bool is_early = has_successor && now + withdrawal_time < first_turn_ && !one.is_leaf_node &&
                        ledger_->is_irregular(id);
  client staying;
  client& owner = is_early || now >= withdraw_by_ || clients_.contains(id) ? clients_[id] : staying;
  // A regular one serves on, and lets the others pass, until it can leave soon.
  const bool is_ready = owner.is_leaving && (ledger_->is_irregular(id) ||
                                             now + withdrawal_time >= ledger_->doubtful_until(id));
  if (has_successor && !owner.is_admitted && (is_early || is_ready))
    owner.quotas.push_back({quota_.used, quota_.limit, one.weight});
  const bool may_go = has_successor ? owner.is_admitted || now >= withdraw_by_ : owner.is_leaving;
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
