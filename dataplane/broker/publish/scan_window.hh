#pragma once

#include "dataplane/broker/subjects/match_cache.hh"
#include "protocol/batch_item.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace wirebird::broker {

struct scanned_item {
  protocol::batch_item item;
  std::uint64_t hash = 0;   ///< of the subject in its account
  std::string_view queues;  ///< set only for the messages of links
};

/// Scans several items ahead of their delivery, and prefetches their plans together.
///
/// A lookup is a chain of dependent loads. With thousands of subjects most of them miss the
/// processor's cache, and one message after another they would take most of the fan-out's time.
class scan_window {
 public:
  /// Leaves the entries uninitialised, which a lone message could not afford.
  explicit scan_window(const match_cache& plans) noexcept : plans_(plans) {}

  /// `scan(line, entry)` fills an entry, or returns false at the end of the batch.
  /// returns: the item that begins at `line`, or null. requires: `line` follows the preceding item,
  /// or one of its messages if it had several.
  template <typename Scan>
  [[nodiscard]] const scanned_item* next(const char* line, const Scan& scan) {
    if (next_ != end_) [[likely]]
      return next_++;
    scanned_item* const first = storage_.entries.data();
    // A batch that ends after its first item has not scanned further ones in vain.
    scanned_item* const limit = first + (end_ == nullptr ? 1 : entries_max);
    scanned_item* end = first;
    while (scan(line, *end)) {
      const protocol::batch_item& item = end->item;
      if (++end == limit || item.count > 1) break;
      line += item.stride;
    }
    if (end == first) return nullptr;
    if (plans_.needs_prefetch())
      for (const scanned_item& each : std::span(first, end)) plans_.prefetch(each.hash);
    next_ = first + 1;
    end_ = end;
    return first;
  }

 private:
  static constexpr std::size_t entries_max = 32;
  union storage {
    storage() noexcept : none() {}
    char none;
    std::array<scanned_item, entries_max> entries;
  };

  const match_cache& plans_;
  const scanned_item* next_ = nullptr;
  const scanned_item* end_ = nullptr;
  storage storage_;
};

}  // namespace wirebird::broker
