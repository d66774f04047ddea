#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/cache_line.hh"
#include "dataplane/base/check.hh"
#include "dataplane/base/prefetch.hh"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>

namespace wirebird::crossing {

/// A bounded queue of records of any size from one thread to one other: neither side ever waits. A
/// record lies in one piece, aligned to 8 bytes, and is read where it lies. The consumer's position
/// tells the producer which records have been dealt with, so an acknowledgement costs nothing.
///
/// Positions count bytes since the beginning and never go back. Each side keeps a copy of the
/// other's position and looks again only when the ring seems full or empty, and tells its own when
/// it likes: two cores that pass positions to and fro with every record spend most of their time on
/// that.
class byte_ring {
 public:
  /// `bytes`: a power of two, at least 64.
  explicit byte_ring(std::size_t bytes);
  byte_ring(const byte_ring&) = delete;
  byte_ring& operator=(const byte_ring&) = delete;

  /// The longest record: what always fits once everything before has been taken.
  [[nodiscard]] std::size_t record_bytes_max() const noexcept { return capacity_ / 2 - head_bytes; }
  [[nodiscard]] byte_view memory() const noexcept { return {bytes_, capacity_}; }

  // Producer.
  /// requires: 0 < size <= record_bytes_max(). returns: room for a record, or an empty span when
  /// there is none now. Void after any other call.
  [[nodiscard]] mutable_bytes reserve(std::size_t size) noexcept;
  /// Reduces the record that reserve() has just made room for to `size` bytes.
  void shorten(std::size_t size) noexcept;
  /// The record is whole. requires: a reserve() that gave room just before.
  void commit() noexcept;
  /// Hands over all records that are whole.
  void publish() noexcept { tail_.store(tail_here_, std::memory_order_release); }
  /// End of the last record that is whole.
  [[nodiscard]] std::uint64_t produced() const noexcept { return tail_here_; }
  /// Everything in front of this has been dealt with.
  [[nodiscard]] std::uint64_t consumed() const noexcept {
    return head_.load(std::memory_order_acquire);
  }

  // Consumer.
  /// Starts to load the producer's position, which prefetch_arrived() and front() read.
  [[gnu::always_inline]] void prefetch_position() const noexcept {
    __builtin_prefetch(&tail_);
    __builtin_prefetch(bytes_ + offset(head_here_));
  }
  /// Starts to load the oldest records, up to this size.
  [[gnu::always_inline]] void prefetch_arrived(std::size_t bytes_max) const noexcept {
    const std::uint64_t end = std::min(arrived(), head_here_ + bytes_max);
    for (std::uint64_t at = head_here_ - head_here_ % prefetch_stride; at < end;
         at += prefetch_stride)
      __builtin_prefetch(bytes_ + offset(at));
  }
  /// returns: the oldest record, or an empty span when there is none. Stays valid until pop().
  [[nodiscard]] byte_view front() noexcept;
  /// requires: front() gave a record.
  void pop() noexcept;
  /// Tells the producer that all records popped so far have been dealt with.
  void acknowledge() noexcept { head_.store(head_here_, std::memory_order_release); }
  /// End of the last record that has arrived...
  [[nodiscard]] std::uint64_t arrived() const noexcept {
    return tail_.load(std::memory_order_acquire);
  }
  /// ...and of the last that was popped.
  [[nodiscard]] std::uint64_t taken() const noexcept { return head_here_; }

 private:
  static constexpr std::size_t head_bytes = 8;  ///< size of the record, and whether it is padding
  static constexpr std::uint32_t padding = ~std::uint32_t{0};

  struct record_head {
    std::uint32_t size;  ///< of the record, without head and rounding
    std::uint32_t kind;  ///< 0, or padding up to the end of the ring
  };

  [[nodiscard]] static constexpr std::size_t rounded(std::size_t size) noexcept {
    return (size + 7) & ~std::size_t{7};
  }
  [[nodiscard]] std::size_t offset(std::uint64_t position) const noexcept {
    return static_cast<std::size_t>(position) & (capacity_ - 1);
  }
  void write_head(std::uint64_t position, std::uint32_t size, std::uint32_t kind) noexcept;

  std::size_t capacity_;
  std::unique_ptr<std::uint64_t[]> memory_;  ///< words, so that records are aligned
  std::uint8_t* bytes_;
  // Each side writes its private cursors for every record, so they lie apart from the positions
  // that the other side polls.
  alignas(cache_line_bytes) std::atomic<std::uint64_t> tail_{0};
  alignas(cache_line_bytes) std::uint64_t tail_here_ = 0;  // the producer's
  std::uint64_t reserved_begin_ = 0;                       // the producer's
  std::uint64_t reserved_end_ = 0;                         // the producer's
  std::uint64_t head_seen_ = 0;                            // the producer's
  alignas(cache_line_bytes) std::atomic<std::uint64_t> head_{0};
  alignas(cache_line_bytes) std::uint64_t head_here_ = 0;  // the consumer's
  std::uint64_t tail_seen_ = 0;                            // the consumer's
};

inline void byte_ring::write_head(std::uint64_t position, std::uint32_t size,
                                  std::uint32_t kind) noexcept {
  const record_head head{size, kind};
  std::memcpy(bytes_ + offset(position), &head, sizeof head);
}

inline mutable_bytes byte_ring::reserve(std::size_t size) noexcept {
  debug_check(size > 0 && size <= record_bytes_max());
  const std::size_t needed = head_bytes + rounded(size);
  const std::size_t to_end = capacity_ - offset(tail_here_);
  const std::size_t skipped = needed > to_end ? to_end : 0;
  const std::uint64_t end = tail_here_ + skipped + needed;
  if (end - head_seen_ > capacity_) {
    head_seen_ = head_.load(std::memory_order_acquire);
    if (end - head_seen_ > capacity_) return {};
  }
  if (skipped > 0) write_head(tail_here_, 0, padding);
  const std::uint64_t begin = tail_here_ + skipped;
  write_head(begin, static_cast<std::uint32_t>(size), 0);
  reserved_begin_ = begin;
  reserved_end_ = end;
  return {bytes_ + offset(begin) + head_bytes, size};
}

inline void byte_ring::shorten(std::size_t size) noexcept {
  debug_check(size > 0 && reserved_begin_ + head_bytes + size <= reserved_end_);
  write_head(reserved_begin_, static_cast<std::uint32_t>(size), 0);
  reserved_end_ = reserved_begin_ + head_bytes + rounded(size);
}

inline void byte_ring::commit() noexcept {
  debug_check(reserved_end_ > tail_here_);
  tail_here_ = reserved_end_;
}

inline byte_view byte_ring::front() noexcept {
  if (head_here_ == tail_seen_) {
    tail_seen_ = tail_.load(std::memory_order_acquire);
    if (head_here_ == tail_seen_) return {};
  }
  record_head head;
  std::memcpy(&head, bytes_ + offset(head_here_), sizeof head);
  if (head.kind == padding) {
    // Not told to the producer: it comes with the record behind it.
    head_here_ += capacity_ - offset(head_here_);
    std::memcpy(&head, bytes_ + offset(head_here_), sizeof head);
  }
  return {bytes_ + offset(head_here_) + head_bytes, head.size};
}

inline void byte_ring::pop() noexcept {
  record_head head;
  std::memcpy(&head, bytes_ + offset(head_here_), sizeof head);
  head_here_ += head_bytes + rounded(head.size);
}

}  // namespace wirebird::crossing
