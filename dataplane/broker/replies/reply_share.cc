#include "dataplane/broker/replies/reply_share.hh"

#include "dataplane/accounts/account_table.hh"
#include "dataplane/base/check.hh"
#include "dataplane/base/heap.hh"

#include <algorithm>
#include <bit>
#include <chrono>

namespace wirebird::broker {

namespace {

/// With its node in the map and its place in the heap.
constexpr std::size_t holding_bytes = sizeof(reply_holding) + 48;
/// Requests still work while other things fill the heap: a share of this size loses nothing as long
/// as all entries together take only this part of the heap's limit.
constexpr std::size_t small_share_bytes = 64 * 1024;
constexpr std::size_t small_shares_fraction = 16;
/// About 30 us of work.
constexpr std::size_t dropped_bytes_per_step = 32 * 1024;
constexpr duration full_share_interval = std::chrono::milliseconds(5);
constexpr duration share_interval = std::chrono::milliseconds(100);
/// account_record::largest_reply_holder has a size above the number of a worker.
constexpr unsigned holder_worker_bits = 8;

std::uint64_t holding_key(const reply_holder& holder) noexcept {
  return std::rotl(holder.number, 8) ^ static_cast<std::uint64_t>(holder.kind);
}

}  // namespace

reply_share::~reply_share() {
  bytes_ = 0;
  publish();
}

reply_holding* reply_share::find(const reply_holder& holder) noexcept {
  const auto found = holdings_.find(holding_key(holder));
  return found == holdings_.end() ? nullptr : &found->second;
}

reply_holding& reply_share::find_or_add(const reply_holder& holder) {
  const auto [at, is_new] = holdings_.try_emplace(holding_key(holder), *this, holder);
  if (is_new) {
    at->second.rank = by_size_.size();
    by_size_.push_back(&at->second);
    bytes_ += holding_bytes;
  }
  return at->second;
}

void reply_share::remove(reply_holding& empty) noexcept {
  WIREBIRD_ASSERT(empty.entries.empty());
  reply_holding& last = *by_size_.back();
  swap_ranks(empty, last);
  by_size_.pop_back();
  if (&last != &empty) raise(last);
  holdings_.erase(holding_key(empty.holder));
  bytes_ -= holding_bytes;
}

void reply_share::swap_ranks(reply_holding& one, reply_holding& other) noexcept {
  std::swap(by_size_[one.rank], by_size_[other.rank]);
  std::swap(one.rank, other.rank);
}

void reply_share::raise(reply_holding& grown) noexcept {
  while (grown.rank > 0 && by_size_[(grown.rank - 1) / 2]->bytes < grown.bytes)
    swap_ranks(grown, *by_size_[(grown.rank - 1) / 2]);
}

void reply_share::charge(reply_holding& holding, std::size_t bytes) noexcept {
  holding.bytes += bytes;
  bytes_ += bytes;
  raise(holding);
}

void reply_share::refund(reply_holding& holding, std::size_t bytes) noexcept {
  holding.bytes -= bytes;
  bytes_ -= bytes;
  while (2 * holding.rank + 1 < by_size_.size()) {
    std::size_t child = 2 * holding.rank + 1;
    if (child + 1 < by_size_.size() && by_size_[child + 1]->bytes > by_size_[child]->bytes) ++child;
    if (by_size_[child]->bytes <= holding.bytes) break;
    swap_ranks(holding, *by_size_[child]);
  }
  if (bytes_ + step_bytes < checked_bytes_) publish();
}

bool reply_share::has_largest_holder() const noexcept {
  const std::uint64_t largest = account_.largest_reply_holder.load(std::memory_order_relaxed);
  return largest % (1U << holder_worker_bits) == with_.worker;
}

void reply_share::publish() noexcept {
  // The unsigned difference wraps, so it also lowers the sums.
  if (const std::size_t change = bytes_ - std::exchange(checked_bytes_, bytes_); change != 0) {
    account_.reply_bytes.fetch_add(change, std::memory_order_relaxed);
    add_reclaimable_heap_bytes(change);
  }
  // Two workers may overwrite each other here. The next call corrects that.
  const std::uint64_t size = bytes_ > small_share_bytes ? by_size_.front()->bytes : 0;
  const std::uint64_t own = size << holder_worker_bits | with_.worker;
  const std::uint64_t known = account_.largest_reply_holder.load(std::memory_order_relaxed);
  if (own > known || (own < known && has_largest_holder()))
    account_.largest_reply_holder.store(own, std::memory_order_relaxed);
}

std::size_t reply_share::limit() const {
  const std::size_t pool =
      (with_.heap_bytes_max - std::min(with_.heap_bytes_max, committed_heap_bytes())) / 4;
  const std::size_t all = reclaimable_heap_bytes();
  const std::size_t of_others =
      all - std::min(all, account_.reply_bytes.load(std::memory_order_relaxed));
  return (pool - std::min(pool, of_others)) / (with_.has_several_accounts() ? 2 : 1);
}

bool reply_share::drop_excess(std::size_t bytes_max) {
  publish();
  if (bytes_ > small_share_bytes) {
    if (!is_armed()) with_.timers.arm(*this, instant{});
  } else if (reclaimable_heap_bytes() < with_.heap_bytes_max / small_shares_fraction) {
    return false;
  }
  const std::size_t held = account_.reply_bytes.load(std::memory_order_relaxed);
  const std::size_t allowed = has_largest_holder() ? limit() / 4 * 3 : limit();
  if (held <= allowed) return false;
  const std::size_t goal = bytes_ - std::min({bytes_, held - allowed, bytes_max});
  while (bytes_ > goal && !by_size_.front()->entries.empty()) {
    reply_holding& largest = *by_size_.front();
    if (!largest.is_released()) largest.entries.front().on_dropped(with_.counts);
    store_.erase(largest.entries.front());
  }
  publish();
  return held - allowed > bytes_max;
}

void reply_share::on_timer(instant now) {
  publish();
  if (bytes_ <= small_share_bytes) return;
  if (has_largest_holder() && drop_excess(dropped_bytes_per_step))
    return with_.timers.arm(*this, instant{});
  const bool is_filling = account_.reply_bytes.load(std::memory_order_relaxed) > limit() / 4;
  with_.timers.arm(*this, now + (is_filling ? full_share_interval : share_interval));
}

}  // namespace wirebird::broker
