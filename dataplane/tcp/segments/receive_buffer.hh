#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/slice_queue.hh"
#include "dataplane/tcp/segments/reassembly.hh"
#include "dataplane/tcp/segments/seq.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace wirebird::tcp {

/// What a peer has sent and the session has not read: bytes in order, and behind a gap the pieces
/// of reassembly. Bounded by the window in bytes and by a footprint in memory, so that a peer can
/// pin neither more than its window nor many frames with few bytes.
class receive_buffer {
 public:
  receive_buffer(arena& memory, std::uint32_t capacity) noexcept
      : memory_(memory), capacity_(capacity) {}

  /// How the bytes of a segment are kept.
  enum class keeping : std::uint8_t { frame, copy };
  struct taken {
    std::uint32_t in_order = 0;  ///< bytes that RCV.NXT moves on by
    std::uint32_t copied = 0;    ///< bytes copied into the arena
    bool refused = false;        ///< payload dropped for want of memory
  };
  /// Payload that starts at `seq`, inside the window. requires: seq >= nxt.
  [[nodiscard]] taken take(sequence seq, sequence nxt, slice bytes, keeping how);
  [[nodiscard]] bool holds_nothing() const noexcept {
    return unread_.empty() && tail_.owner() == nullptr && out_of_order_ == nullptr;
  }
  /// Keeps the next bytes of the stream in their frame. requires: holds_nothing().
  void take_first(slice bytes) {
    unread_.push_back(std::move(bytes));
    holds_frames_ = true;
  }

  /// Bytes for the session, from the front.
  [[nodiscard]] slice_queue& unread() noexcept;
  /// The same without the latest copied bytes.
  [[nodiscard]] const slice_queue& queued() const noexcept { return unread_; }
  [[nodiscard]] std::uint32_t unread_bytes() const noexcept {
    return static_cast<std::uint32_t>(unread_.size()) + tail_.size();
  }
  /// Slices that wait unread: many of them mean that the session does not keep up.
  [[nodiscard]] std::size_t unread_slices() const noexcept { return unread_.slices(); }
  /// Bytes that the peer may send behind RCV.NXT.
  [[nodiscard]] std::uint32_t free_bytes() const noexcept {
    return capacity_ > unread_bytes() ? capacity_ - unread_bytes() : 0;
  }
  [[nodiscard]] std::uint32_t capacity() const noexcept { return capacity_; }
  void set_capacity(std::uint32_t bytes) noexcept { capacity_ = bytes; }
  [[nodiscard]] bool has_gap() const noexcept {
    return out_of_order_ != nullptr && !out_of_order_->empty();
  }
  /// requires: has_gap(), or the last take() was out of order.
  [[nodiscard]] reassembly& out_of_order() noexcept { return *out_of_order_; }
  void drop_out_of_order() noexcept { out_of_order_.reset(); }

  /// The next bytes lie in the memory for output, not in a frame.
  void expect_large_text() noexcept { holds_large_text_ = true; }
  /// After the session read: when what is left pins much more than its bytes, or lies in frames or
  /// memory for output that are scarce, it moves together into arena blocks. returns: bytes copied.
  std::uint32_t settle(bool frames_low, bool memory_low = false);
  /// Whether the last settle() found bytes unread.
  [[nodiscard]] bool is_behind() const noexcept { return is_behind_; }
  void clear() noexcept;

 private:
  [[nodiscard]] std::size_t footprint() const noexcept {
    return unread_.footprint() + tail_.footprint() +
           (out_of_order_ ? out_of_order_->footprint() : 0);
  }
  [[nodiscard]] std::size_t footprint_max() const noexcept;
  [[nodiscard]] bool append(slice bytes, keeping how, taken& result);
  [[nodiscard]] bool append_copy(byte_view bytes);
  std::uint32_t compact();
  void push_tail();

  arena& memory_;
  slice_queue unread_;
  slice tail_;  ///< the end of the stream, in a block of ours with room behind it
  std::unique_ptr<reassembly> out_of_order_;  ///< null while segments arrive in order
  std::uint32_t capacity_;
  bool holds_frames_ = false;
  bool holds_large_text_ = false;
  bool is_behind_ = false;
};

}  // namespace wirebird::tcp
