#include "dataplane/broker/connection/slow_consumers/loss_ledger.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

loss_ledger::record& loss_ledger::record_of(std::string_view sid) {
  const auto known = by_sid_.find(sid);
  return (known != by_sid_.end() ? known : by_sid_.emplace(sid, record{}).first)->second;
}

void loss_ledger::merge_or_erase(table::iterator position) {
  record& one = position->second;
  if (one.held != 0) return;
  one.before += std::exchange(one.behind, 0);
  if (one.before == 0 || one.has_ended) by_sid_.erase(position);
}

std::uint32_t loss_ledger::on_held(std::string_view sid) {
  record& one = record_of(sid);
  ++one.held;
  one.has_ended = false;
  const auto gap = static_cast<std::uint32_t>(std::min<std::uint64_t>(one.behind, UINT32_MAX));
  one.behind -= gap;
  return gap;
}

void loss_ledger::on_left(std::string_view sid) {
  const auto known = by_sid_.find(sid);
  WIREBIRD_ASSERT(known != by_sid_.end() && known->second.held > 0);
  --known->second.held;
  merge_or_erase(known);
}

void loss_ledger::add_before(std::string_view sid, std::uint64_t count) {
  if (count != 0) record_of(sid).before += count;
}

void loss_ledger::add_behind(std::string_view sid) {
  record& one = record_of(sid);
  ++(one.held == 0 ? one.before : one.behind);
}

std::uint64_t loss_ledger::due(std::string_view sid) const noexcept {
  const auto known = by_sid_.find(sid);
  return known == by_sid_.end() ? 0 : known->second.before;
}

void loss_ledger::on_reported(std::string_view sid) {
  const auto known = by_sid_.find(sid);
  WIREBIRD_ASSERT(known != by_sid_.end());
  known->second.before = 0;
  merge_or_erase(known);
}

void loss_ledger::on_unsubscribed(std::string_view sid) {
  const auto known = by_sid_.find(sid);
  if (known == by_sid_.end()) return;
  known->second.has_ended = true;
  merge_or_erase(known);
}

}  // namespace wirebird::broker
