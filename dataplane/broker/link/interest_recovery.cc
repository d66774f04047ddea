#include "dataplane/broker/link/interest_recovery.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/link/link_session.hh"
#include "protocol/route/wirebird_peer.hh"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

/// This is also the shortest time between two lists for a peer that keeps asking.
constexpr duration gap_check_interval = std::chrono::seconds(1);
/// Two checks enclose a whole interval without a refusal.
constexpr unsigned checks_before_request = 2;
/// A reconnect loses messages, so the peer gets time to withdraw the rest of a leak. That often
/// leaves nothing to repeat.
constexpr unsigned checks_before_reconnect = 5;
constexpr duration tenant_reconnect_interval = std::chrono::hours(1);

std::uint64_t bit_of_account(std::string_view name) noexcept {
  return std::uint64_t{1} << std::hash<std::string_view>()(name) % 64;
}

}  // namespace

void interest_recovery::on_greeting(std::string_view json) {
  if (!link_.is_registered() && protocol::repeats_interest(json)) peer_repeats_ = true;
}

bool interest_recovery::take_request(std::string_view json, instant now) {
  if (!link_.is_registered() || !json.starts_with(protocol::interest_request)) return false;
  is_requested_ = true;
  if (!is_armed()) link_.flow().timers.arm(*this, now + gap_check_interval);
  return true;
}

std::uint64_t interest_recovery::hash_of(std::string_view origin,
                                         const interest_change& change) const {
  const subject_hash& hash = link_.with_.interest.hash();
  return hash(change.subject, hash(change.queue, hash(origin)));
}

interest_recovery::gap& interest_recovery::open_gap(account_id account) {
  WIREBIRD_ASSERT(link_.is_open());
  output_context& flow = link_.flow();
  if (!is_armed()) flow.timers.arm(*this, flow.tasks.now() + gap_check_interval);
  link_.refusals_.count_link(link_.terms().link);
  if (gaps_.empty()) link_.on_interest_lacking();
  gap& opened = gaps_[account];
  opened.checks_with_room = 0;
  return opened;
}

void interest_recovery::on_refused(const account_state& account, std::string_view origin,
                                   const interest_change& change) {
  if (!link_.is_open()) return;
  gap& missing = open_gap(account.id);
  missing.hash_sum += hash_of(origin, change);
  // After the first list, a group begins with one member, so this line was counted before.
  if (!change.queue.empty() && change.members > 1 &&
      link_.keepalive_.round_trip() > duration::zero())
    return;
  ++missing.lines;
  missing.bytes += link_.charges_.bytes_of(change.subject, change.queue);
}

void interest_recovery::on_withdrawn(const account_state& account, std::string_view origin,
                                     const interest_change& change) {
  const auto found = gaps_.find(account.id);
  if (found == gaps_.end()) return;
  gap& missing = found->second;
  missing.lines -= std::min<std::size_t>(missing.lines, 1);
  missing.bytes -= std::min(missing.bytes, link_.charges_.bytes_of(change.subject, change.queue));
  // Up to its first PONG, a peer may withdraw a line that its first list has not named yet. That
  // must not cancel a later refusal of the same line.
  if (link_.keepalive_.round_trip() > duration::zero()) missing.hash_sum -= hash_of(origin, change);
}

void interest_recovery::on_refused_in_unknown(std::string_view account) {
  if (unknown_accounts_ == 0) known_accounts_ = link_.flow().tenants.table().size();
  unknown_accounts_ |= bit_of_account(account);
}

void interest_recovery::follow_accounts() {
  if (unknown_accounts_ == 0) return;
  const accounts::account_table& table = link_.flow().tenants.table();
  for (; known_accounts_ < table.size(); ++known_accounts_) {
    const auto id = static_cast<account_id>(known_accounts_);
    // No withdrawal can bring this sum back to 0.
    if ((unknown_accounts_ & bit_of_account(table.record(id).name)) != 0) ++open_gap(id).hash_sum;
  }
}

/// The sums can be too high, so for a repeated list a good part of either limit also counts as
/// room. A list that does not fit uses that room up, and no further list follows until as much is
/// free again. A reconnect needs room for everything, because the new list comes in any order, and
/// could displace lines that the link holds now.
bool interest_recovery::has_room_for(const account_state& account, const gap& missing) const {
  const std::size_t lines_max = link_.interest_lines_max();
  std::size_t lines = missing.lines;
  std::size_t bytes = missing.bytes;
  if (peer_repeats_) {
    lines = std::min(lines, lines_max / 4 + 1);
    bytes = std::min(bytes, link_.flow().heap.limit_bytes() / 16);
  }
  return link_.wanted() + lines <= lines_max &&
         link_.charges_.has_space(account, bytes, !peer_repeats_);
}

/// A reconnect costs all accounts of the link their messages, so one of several may cause it only
/// once an hour. In that hour, each link that was open at its beginning may reconnect.
bool interest_recovery::take_reconnect(const account_state& account, instant now) const {
  if (link_.only_account() != nullptr || !link_.flow().tenants.has_several()) return true;
  std::atomic<instant>& until = account.record->reconnects_limited_until;
  const instant limit = until.load(std::memory_order_relaxed);
  if (now < limit) return opened_at_ < limit - tenant_reconnect_interval;
  until.store(now + tenant_reconnect_interval, std::memory_order_relaxed);
  return true;
}

void interest_recovery::on_timer(instant now) {
  if (!link_.is_open() || link_.is_withdrawn()) return;
  if (std::exchange(is_requested_, false) && link_.audience_place) link_.walk_alone({});
  if (gaps_.empty()) return;
  // A repeated list has the same withdrawals as a first one, but no PONG marks its end.
  if (!peer_repeats_)
    std::erase_if(gaps_, [](const auto& each) { return each.second.hash_sum == 0; });
  const unsigned checks = peer_repeats_ ? checks_before_request : checks_before_reconnect;
  bool is_due = false;
  for (auto& [id, missing] : gaps_) {
    const account_state& account = link_.flow().tenants[id];
    missing.checks_with_room = has_room_for(account, missing) ? missing.checks_with_room + 1 : 0;
    is_due = is_due || (missing.checks_with_room >= checks &&
                        (peer_repeats_ || take_reconnect(account, now)));
  }
  if (is_due && !peer_repeats_) return link_.close_as_replaced({}, "Incomplete Interest", now);
  if (is_due) {
    // The list covers all accounts, and a line that still does not fit opens a new gap.
    gaps_.clear();
    link_.write(std::string("INFO ").append(protocol::interest_request).append("\r\n"));
  }
  if (gaps_.empty()) return link_.refusals_.clear();
  link_.flow().timers.arm(*this, now + gap_check_interval);
}

void interest_recovery::on_closed() noexcept {
  disarm();
  link_.refusals_.clear();
}

}  // namespace wirebird::broker
