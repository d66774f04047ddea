#include "dataplane/broker/link/mirror_filler.hh"

#include "dataplane/broker/connection/output/output_context.hh"
#include "dataplane/broker/link/interest_family.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/subjects/account.hh"

#include <chrono>
#include <utility>

namespace wirebird::broker {

namespace {

/// So many entries are copied even if the heap is nearly full. The shared table lists them by their
/// hashes, so they also show which families are large.
constexpr std::size_t small_mirror_entries = 2048;
/// One of 256 families of the same kind shares its counter with a leak.
constexpr std::size_t family_counters = 1024;
/// A family is large if it has more than this part of all entries.
constexpr std::size_t large_family_divisor = 8;
constexpr duration refill_check_interval = std::chrono::seconds(1);

}  // namespace

bool mirror_filler::fill_some() {
  if (!mirror_.fill_some(*this)) return false;
  if (!is_refilling_) forget_families();
  return true;
}

void mirror_filler::forget_families() noexcept {
  entries_ = 0;
  entries_by_family_.clear();
}

void mirror_filler::on_unused() noexcept {
  disarm();
  forget_families();
  has_skipped_ = is_refilling_ = false;
}

bool mirror_filler::admits(std::string_view subject) {
  entries_by_family_.resize(family_counters);
  const std::size_t family =
      interest_family(plain_subject(subject), {}) + std::size_t{4} * account_of(subject);
  const std::size_t of_family = ++entries_by_family_[family % family_counters];
  if (++entries_ <= small_mirror_entries) return true;
  const std::size_t used = committed_heap_bytes();
  // Even the small families leave room for the interest that the new links bring.
  const std::size_t reserve = of_family > entries_ / large_family_divisor
                                  ? large_reserve_of(used)
                                  : 2 * small_reserve_of(used);
  if (flow_.heap.may_take(reserve, 0)) return true;
  flow_.counts.route_interest_refused.add();
  if (!lacks_entries())
    flow_.events.on_notice(
        "The heap is too full to announce all subscriptions to a new link: until memory is free, "
        "subscribers can miss the messages of its server");
  if (!std::exchange(has_skipped_, true))
    flow_.timers.arm(*this, flow_.tasks.now() + refill_check_interval);
  return false;
}

/// A refill that does not fit uses the room up, so no further one follows until it is free again.
void mirror_filler::on_timer(instant now) {
  const std::size_t used = committed_heap_bytes();
  if (is_refilling_ || !flow_.heap.may_take(large_reserve_of(used), small_reserve_of(used)))
    return flow_.timers.arm(*this, now + refill_check_interval);
  has_skipped_ = false;
  is_refilling_ = true;
  refill_cursor_ = 0;
  flow_.tasks.wake(*this, stream::work_class::background);
}

void mirror_filler::step(instant /*now*/) {
  while (is_refilling_) {
    // A refill would pass over the classes whose first fill has not ended.
    is_refilling_ = !mirror_.fill_some(*this) || !mirror_.refill_some(refill_cursor_, *this);
    if (!is_refilling_) return forget_families();
    if (!flow_.tasks.has_time()) return flow_.tasks.wake(*this, stream::work_class::background);
  }
}

}  // namespace wirebird::broker
