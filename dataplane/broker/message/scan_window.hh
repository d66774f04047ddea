#pragma once

#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/subjects/match_cache.hh"
#include "protocol/batch_item.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace wirebird::broker {

/// Scans several items ahead of their delivery, and prefetches their plans together.
///
/// A lookup is a chain of dependent loads. With thousands of subjects most of them miss the
/// processor's cache, and one message after another they would take most of the fan-out's time.
/// Each link of the chain is therefore prefetched for all items before the next one is followed.
class scan_window {
 public:
  /// Leaves the entries uninitialised, which a lone message could not afford.
  explicit scan_window(const match_cache& plans) noexcept : plans_(plans) {}

  /// Sets the item and the hash of `message` to those that begin at `line`, and for links `queues`.
  /// `scan(line, item, hash, queues)` reads one item. Both return false at the end of the batch.
  /// requires: `line` follows the preceding item, or one of its messages if it had several.
  template <typename Scan>
  [[nodiscard]] bool next(const char* line, const Scan& scan, publication& message,
                          std::string_view* queues = nullptr) {
    if (next_ == end_) {
      if (--unbuffered_ > 0 || !should_fill())
        return scan(line, message.item, message.hash, queues);
      fill(line, scan);
      if (next_ == end_) return false;
    }
    message.item = next_->item;
    message.hash = next_->hash;
    if (queues != nullptr) *queues = next_->queues;
    ++next_;
    return true;
  }

 private:
  struct scanned_item {
    protocol::batch_item item;
    std::uint64_t hash = 0;
    std::string_view queues;
    const match_result* likely_plan = nullptr;  ///< only for prefetching
  };
  static constexpr std::size_t entries_max = 32;
  union storage {
    storage() noexcept : none() {}
    char none;
    std::array<scanned_item, entries_max> entries;
  };

  [[nodiscard]] bool should_fill() noexcept {
    if (plans_.needs_prefetch()) return true;
    unbuffered_ = INT32_MAX;
    return false;
  }
  template <typename Scan>
  void fill(const char* line, const Scan& scan) {
    scanned_item* const first = storage_.entries.data();
    scanned_item* end = first;
    while (scan(line, end->item, end->hash, &end->queues)) {
      plans_.prefetch_cell(end->hash);
      const protocol::batch_item& item = end->item;
      if (++end == first + entries_max || item.count > 1) break;
      line += item.stride;
    }
    for (scanned_item& each : std::span(first, end)) {
      each.likely_plan = plans_.prefetch_slots(each.hash);
      __builtin_prefetch(each.likely_plan);
    }
    for (const scanned_item& each : std::span(first, end))
      if (each.likely_plan != nullptr) [[likely]]
        each.likely_plan->prefetch();
    next_ = first;
    end_ = end;
  }

  const match_cache& plans_;
  /// Counts down to the first fill, so a batch that ends early has scanned nothing in vain.
  std::int32_t unbuffered_ = 3;
  const scanned_item* next_ = nullptr;
  const scanned_item* end_ = nullptr;
  storage storage_;
};

}  // namespace wirebird::broker
