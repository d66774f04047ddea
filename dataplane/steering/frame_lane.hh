#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/check.hh"
#include "dataplane/base/frame.hh"
#include "dataplane/base/spsc_ring.hh"

#include <algorithm>
#include <cstddef>
#include <cstring>

namespace wirebird::steering {

/// Frames from one worker to one other, and back: the other one copies what it gets into a frame of
/// its own pool and returns the original, so each pool stays its own worker's and what a connection
/// keeps for long is never another pool's. Bounded: so many frames may be out at once.
class frame_lane {
 public:
  static constexpr std::size_t frames_max = 512;  ///< sixteen bursts
  static constexpr std::size_t attached_bytes_max = 1024 * 1024;

  // The worker that gives.
  /// returns: false when too many frames or too much text are out; the frame stays the caller's.
  [[nodiscard]] bool give(frame& one) noexcept {
    if (!has_room_for(one)) take_back();
    if (!has_room_for(one)) return false;
    attached_bytes_ += one.attached_bytes();
    check(there_.push(one.release()), "a lane holds all frames that may be out");
    ++out_;
    return true;
  }
  /// Frames that the other one has done with go home.
  void take_back() noexcept {
    frame_buffer* head = nullptr;
    while (out_ > 0 && back_.pop(head)) {
      --out_;
      attached_bytes_ -= head->attached_bytes;
      const frame goes_home(*head);
    }
  }
  [[nodiscard]] std::size_t out() const noexcept { return out_; }

  // The worker that takes.
  [[nodiscard]] bool empty() noexcept { return there_.empty(); }
  /// Copies the oldest frame. requires: not empty; `into` is fresh from the taker's pool.
  /// returns: false when `memory` has no room for its attached text; then the frame is lost.
  [[nodiscard]] bool take(frame& into, arena& memory) noexcept {
    frame_buffer* head = nullptr;
    check(there_.pop(head));
    const byte_view bytes{head->bytes + head->offset, head->length};
    const auto size = std::min(head->length, into.tailroom());
    const mutable_bytes room = into.append(size);
    std::memcpy(room.data(), bytes.data(), size);
    into.marks() = head->marks;
    const bool is_whole = head->attached_bytes == 0 || copy_text(*head, into, memory);
    check(back_.push(head), "a lane holds all frames that may be out");
    return is_whole;
  }
  /// Returns the oldest frame unseen. requires: not empty.
  void refuse() noexcept {
    frame_buffer* head = nullptr;
    check(there_.pop(head) && back_.push(head));
  }

 private:
  [[nodiscard]] bool has_room_for(const frame& one) const noexcept {
    return out_ < frames_max && attached_bytes_ + one.attached_bytes() <= attached_bytes_max;
  }
  [[nodiscard]] static bool copy_text(const frame_buffer& from, frame& into,
                                      arena& memory) noexcept {
    buffer* const block = memory.take(from.attached_bytes);
    if (block == nullptr) return false;
    std::uint8_t* end = block->bytes;
    for (const slice& piece : from.attached()) end = std::ranges::copy(piece.bytes(), end).out;
    into.attach(slice(*block, block->bytes, from.attached_bytes));
    return true;
  }

  spsc_ring<frame_buffer*, frames_max> there_;
  spsc_ring<frame_buffer*, frames_max> back_;
  std::size_t out_ = 0;  // the giver's, as the next
  std::size_t attached_bytes_ = 0;
};

}  // namespace wirebird::steering
