#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/prefetch.hh"
#include "dataplane/base/ring_queue.hh"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

namespace wirebird::stream {

/// The final bytes of one connection from the moment they are written until the peer has
/// acknowledged them: the session writes at the back, the transport reads anywhere and releases at
/// the front, nothing is ever rebuilt.
///
/// Small messages are copied together into blocks that only this queue writes to; large payloads,
/// and text that another queue has too, are appended as references to blocks that several queues
/// share. Both are counted in full (`pinned_bytes`), whole blocks, so a slow consumer is charged
/// with what it really holds. An empty queue holds no memory. Lives in its connection, on the
/// connection's worker.
///
/// Bytes have positions: the first byte ever written is 0, `begin_position()` is the first not yet
/// acknowledged, `end_position()` is one past the last written.
class send_queue {
 public:
  explicit send_queue(arena& memory) noexcept : memory_(memory) {}

  /// Room for `size` bytes in one run at the back. requires: 0 < size <= arena::block_bytes_max.
  /// returns: at least `size` bytes to write to, or an empty span when the arena is dry. The room
  /// is void after any other call.
  [[nodiscard]] mutable_bytes reserve(std::uint32_t size) { return reserve(size, size); }
  /// The same where `expected` bytes are about to follow, these included: a new block has room for
  /// all of them, if there is one. requires: size <= expected <= arena::block_bytes_max.
  [[nodiscard]] mutable_bytes reserve(std::uint32_t size, std::uint32_t expected) {
    const std::uint32_t left = open_bytes();
    if (size > left) return open_block(size, expected);
    return {const_cast<std::uint8_t*>(open_.owner()->bytes) + open_used_, left};
  }
  /// Room that reserve() has without new memory.
  [[nodiscard]] std::uint32_t open_bytes() const noexcept { return open_.footprint() - open_used_; }
  /// Makes the first `size` bytes of the room part of the stream. requires: a reserve() of at least
  /// that just before.
  void commit(std::uint32_t size) {
    if (entries_.empty() || entries_.back().owner() != open_.owner()) {
      begin_entry(size);
      return;
    }
    entries_.back().extend(size);
    open_used_ += size;
    bytes_ += size;
  }
  /// Copies `bytes` of any length to the back. returns: false when the arena is dry (then nothing
  /// was added).
  [[nodiscard]] bool append_copy(byte_view bytes);
  /// Puts a reference at the back: the bytes stay where they are.
  void append(slice piece);
  /// The same for the last `count` bytes of another queue. returns: false when this queue already
  /// pins much more memory than it has bytes; then nothing was added. requires: count <=
  /// other.size().
  [[nodiscard]] bool append_end_of(const send_queue& other, std::size_t count);

  [[nodiscard]] bool empty() const noexcept { return bytes_ == 0; }
  /// Bytes written and not yet acknowledged: what max_pending limits.
  [[nodiscard]] std::size_t size() const noexcept { return bytes_; }
  /// Runs of memory that those bytes lie in.
  [[nodiscard]] std::size_t pieces() const noexcept { return entries_.size(); }
  /// requires: index < pieces().
  [[nodiscard]] byte_view piece(std::size_t index) const noexcept {
    return entries_[index].bytes();
  }
  /// Memory this queue keeps from others: every block it refers to, in full. A block of its own is
  /// counted once; a shared one that comes back after more than one piece of others, once more.
  [[nodiscard]] std::size_t pinned_bytes() const noexcept { return pinned_bytes_; }
  [[nodiscard]] std::uint64_t begin_position() const noexcept { return begin_; }
  [[nodiscard]] std::uint64_t end_position() const noexcept { return begin_ + bytes_; }

  /// Copies the bytes at `position` on into `out`; reading on from where the last or the furthest
  /// read ended, or from begin_position(), costs no search. requires: begin_position() <= position,
  /// position + out.size() <= end_position().
  void read(std::uint64_t position, mutable_bytes out) noexcept {
    debug_check(position >= begin_ && position + out.size() <= end_position());
    if (entries_.size() != 1 || out.empty()) return read_pieces(position, out);
    std::memcpy(out.data(), entries_.front().data() + (position - begin_), out.size());
  }
  /// Names the runs of bytes from `position` on, for gather I/O. returns: how many runs were
  /// written to `runs`.
  [[nodiscard]] std::size_t gather(std::uint64_t position, std::span<byte_view> runs) noexcept;
  /// returns: a reference to the run of bytes at `position`, `most` of them at most.
  /// requires: begin_position() <= position < end_position().
  [[nodiscard]] slice share(std::uint64_t position, std::uint32_t most) noexcept;
  /// returns: how many of `count` bytes from `position` on lie in the first `runs` runs.
  /// requires: as read().
  [[nodiscard]] std::uint32_t reach(std::uint64_t position, std::uint32_t count,
                                    std::size_t runs) noexcept;

  /// Releases everything in front of `position`. requires: begin_position() <= position <=
  /// end_position().
  void acknowledge(std::uint64_t position) noexcept {
    if (position == end_position()) return clear();
    acknowledge_part(position);
  }
  /// Releases everything; positions go on where they ended.
  void clear() noexcept;

  [[gnu::always_inline]] void prefetch_entries() const noexcept { entries_.prefetch(); }
  /// Prefetches what a short queue touches outside this object when it is written or released.
  [[gnu::always_inline]] void prefetch() const noexcept {
    entries_.prefetch();
    if (open_.owner() == nullptr) return;
    __builtin_prefetch(open_.owner());
    // The arena gives a released block to the next writer.
    __builtin_prefetch(open_.data());
    __builtin_prefetch(open_.data() + prefetch_stride);
  }

 private:
  struct place {
    std::size_t index;       ///< of the entry
    std::uint64_t position;  ///< of its first byte
  };
  /// Where a read ended.
  struct cursor {
    std::uint64_t entry = 0;     ///< counted from the first entry ever
    std::uint64_t position = 0;  ///< of its first byte, unless it is at the front or gone
  };
  struct own_block {
    const buffer* block = nullptr;
    std::size_t entries = 0;  ///< that refer to it
  };
  [[nodiscard]] place find(std::uint64_t position) noexcept;
  [[nodiscard]] std::uint32_t next_block_bytes(std::uint32_t size) const noexcept;
  [[nodiscard]] mutable_bytes open_block(std::uint32_t size, std::uint32_t expected);
  void read_pieces(std::uint64_t position, mutable_bytes out) noexcept;
  void begin_entry(std::uint32_t size);
  [[nodiscard]] bool append_long_copy(byte_view bytes);
  [[nodiscard]] bool ends_charge() noexcept;
  void pop_front_entry() noexcept;
  void acknowledge_part(std::uint64_t position) noexcept;

  std::size_t bytes_ = 0;
  arena& memory_;
  ring_queue<slice> entries_;
  ring_queue<own_block> own_blocks_;  ///< earlier open blocks with entries: each charged once
  std::size_t pinned_bytes_ = 0;
  std::uint64_t begin_ = 0;
  std::uint64_t popped_entries_ = 0;
  cursor furthest_;  ///< of all reads: new text goes on there
  cursor repeated_;  ///< of the last read in front of that: a retransmission
  /// The block that reserve() writes into: one reference of its own, and the next free byte.
  slice open_;
  std::uint32_t open_used_ = 0;
  std::uint32_t open_entries_ = 0;  ///< that refer to the open block
};

}  // namespace wirebird::stream
