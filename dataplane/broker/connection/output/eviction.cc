#include "dataplane/broker/connection/output/eviction.hh"

#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "dataplane/broker/connection/output/engine_window.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/memory/heap_rules.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::broker {

namespace {

/// Freeing more at once could mean closing hundreds of clients in one iteration.
constexpr std::size_t evicted_bytes_max = std::size_t{4} * 1024 * 1024;

/// A count visits all waiting subscribers, which is too slow for every flush.
constexpr duration recount_interval = 5ms;

std::size_t list_bytes_of(subscriber& one) noexcept {
  return one.output().pieces() * sizeof(slice);
}

bool is_stuck(const subscriber& one, instant now) noexcept {
  return now - one.waits_since() >= eviction_wait_min;
}

std::size_t engine_bytes_of(subscriber& link) noexcept {
  return link.output().pinned_bytes() + link.pinned_bytes_below();
}

/// So many lines that have passed the backlog stay unsent only if the engine does not read.
bool is_stuck_engine(subscriber& link, instant now) noexcept {
  return is_stuck(link, now) || link.passed_bytes() > 2 * engine_window::transport_bytes_max;
}

/// Fast sources can fill a small share before their readers count as stuck. A subscriber that is
/// known to work off its backlog must not pay for those, even if it has the largest one.
bool is_unproven(subscriber& one, std::size_t share) {
  constexpr std::size_t burst_fraction = 64;  // any healthy reader may get a smaller burst
  return one.output().size() >= std::max<std::size_t>(share / burst_fraction, backlog_bytes_min) &&
         one.overflow().known_rate() == 0;
}

}  // namespace

slow_consumer_eviction::slow_consumer_eviction(arena& memory, std::size_t share) noexcept
    : memory_(memory), share_(share) {}

void slow_consumer_eviction::add(subscriber& one) noexcept {
  if (!static_cast<list_hook<waiting_tag>&>(one).is_linked()) waiting_.push_back(one);
}

void slow_consumer_eviction::count_lists(instant now) noexcept {
  recount_at_ = now + recount_interval;
  list_bytes_ = 0;
  std::size_t lists = 0;
  waiting_.for_each([&](subscriber& each) {
    if (each.output().pieces() < long_list_pieces) return;
    list_bytes_ += list_bytes_of(each);
    ++lists;
  });
  mean_list_bytes_ = list_bytes_ / std::max<std::size_t>(lists, 1);
}

[[gnu::noinline]] void slow_consumer_eviction::protect_heap(subscriber& one, const heap_rules& heap,
                                                            std::size_t workers, instant now) {
  // The lists of one fan-out double at the same message, so they need as much again. A further
  // quarter covers their growth between two counts.
  const auto may_double = [&](std::size_t bytes) { return heap.may_take(bytes / 4, bytes); };
  const bool is_ordinary_client =
      one.terms().link == link_class::none && !one.terms().is_control && !one.has_policy();
  if (!is_ordinary_client || !is_stuck(one, now) || may_double(heap_bytes())) return;
  if (now >= recount_at_) count_lists(now);
  // Clients are spread evenly, so the other workers have about as many lists.
  const std::size_t all_lists = list_bytes_ * workers;
  // Closing does not help if something else has filled the heap, or if this list is a short one.
  if (may_double(all_lists) || all_lists < heap_bytes() / eviction_fraction ||
      list_bytes_of(one) < mean_list_bytes_ / 2)
    return;
  list_bytes_ -= std::min(list_bytes_, list_bytes_of(one));
  one.evict(now);
}

bool slow_consumer_eviction::make_room(instant now, const account_state* only) {
  if (last_failed_at_ == now) return false;
  std::size_t worst = 0;
  std::size_t worst_stuck = 0;
  std::size_t worst_unproven = 0;
  std::size_t unproven_bytes = 0;
  intrusive_list<subscriber, waiting_tag> looked_at;
  intrusive_list<subscriber, waiting_tag> spared;
  subscriber* engine = nullptr;  // the stuck link to the storage engine with the most output
  std::size_t engine_bytes = 0;  // of all its links
  for (std::size_t i = 0; i < eviction_candidates_max && !waiting_.empty(); ++i) {
    subscriber& one = waiting_.pop_front();
    if (one.is_engine()) engine_bytes += engine_bytes_of(one);
    if (one.is_engine() && is_stuck_engine(one, now) &&
        (engine == nullptr || engine_bytes_of(one) > engine_bytes_of(*engine)))
      engine = &one;
    const bool is_candidate = !one.is_engine() && (only == nullptr || one.terms().account == only);
    (is_candidate ? looked_at : spared).push_back(one);
    if (!is_candidate) continue;
    const std::size_t pinned = one.output().pinned_bytes();
    worst = std::max(worst, pinned);
    if (is_stuck(one, now)) worst_stuck = std::max(worst_stuck, pinned);
    if (!is_unproven(one, share_)) continue;
    worst_unproven = std::max(worst_unproven, pinned);
    unproven_bytes += pinned;
  }
  waiting_.splice_back(spared);
  // Only traffic that may neither wait nor be dropped takes it this far. Clients must not pay.
  if (only == nullptr && engine != nullptr && engine_bytes > share_ - share_ / 8) {
    waiting_.splice_back(looked_at);
    engine->evict(now);
    return true;
  }
  const bool only_stuck = worst_stuck > 0;
  const bool only_unproven = !only_stuck && unproven_bytes >= share_ / eviction_fraction;
  if (only_unproven) worst = worst_unproven;
  // A subscriber that reads and has little output waiting is not the reason.
  const bool has_victims = only_stuck || worst >= backlog_bytes_min;
  const std::size_t least = (only_stuck ? worst_stuck : worst) / 2;
  const std::size_t before = memory_.used_bytes();
  const std::size_t wanted = std::min(share_ / eviction_fraction, evicted_bytes_max);
  bool any = false;
  while (!looked_at.empty()) {
    subscriber& one = looked_at.pop_front();
    waiting_.push_back(one);
    const bool is_enough = before - memory_.used_bytes() >= wanted;
    if (is_enough || !has_victims || (only_stuck && !is_stuck(one, now))) continue;
    if (one.output().pinned_bytes() < least || (only_unproven && !is_unproven(one, share_)))
      continue;
    one.evict(now);
    any = true;
  }
  if (!any && only == nullptr) last_failed_at_ = now;
  return any;
}

}  // namespace wirebird::broker
