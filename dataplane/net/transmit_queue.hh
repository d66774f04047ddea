#pragma once

#include "dataplane/base/datagram.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/net/limits.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>

namespace wirebird::net {

/// Frames on their way to the port, in order: a fixed ring of transmit_frames_max. Owns the frames.
/// One worker; constant time per frame.
///
/// While the link is full, a flow that has no frame in the ring may overtake the ring, so that a
/// quiet connection does not wait for the backlog of others. No flow is reordered.
class transmit_queue {
 public:
  [[nodiscard]] bool empty() const noexcept { return head_ == tail_; }
  [[nodiscard]] std::size_t size() const noexcept { return tail_ - head_; }
  [[nodiscard]] std::size_t room() const noexcept { return transmit_frames_max - size(); }
  /// What all waiting frames will occupy on the wire.
  [[nodiscard]] std::size_t wire_bytes() const noexcept { return ring_bytes() + ahead_bytes_; }
  /// Whether large segments should wait until the port has taken a part of the frames.
  [[nodiscard]] bool has_much_text() const noexcept { return has_much_text_; }
  void set_bytes_max(std::size_t bytes) noexcept { bytes_max_ = bytes; }

  /// requires: room() > 0.
  void push(frame&& packet) noexcept {
    begins_[tail_ & mask] = pushed_;
    pushed_.wire += wire_bytes_of(packet);
    pushed_.attached += packet.attached_bytes();
    if (attached_bytes() >= bytes_max_) has_much_text_ = true;
    frames_[tail_++ & mask] = std::move(packet);
  }

  /// See datagram_sink::admit_reset(). A long queue admits a batch of resets, and the next batch
  /// only when those have left. A flood therefore takes few slots and little of the link.
  [[nodiscard]] bool admit_reset() noexcept {
    if (head_ >= resets_until_) queued_resets_ = 0;
    if (size() >= short_queue_frames && queued_resets_ >= queued_resets_max) return false;
    ++queued_resets_;
    resets_until_ = tail_ + 1;
    return true;
  }

  /// The position behind the newest frame of the ring.
  [[nodiscard]] std::size_t end() const noexcept { return tail_; }
  /// The flow's `queued_until` is end() after its last push(). 0 stands for an unknown flow, such
  /// as a reset, which must stay behind the data of its connection.
  [[nodiscard]] bool may_overtake(const header_template& flow, bool is_large) const noexcept {
    if (!is_port_full_ && ring_bytes() < overtaking_bytes_max / 2) return false;
    if (flow.queued_until == 0 || flow.queued_until > head_) return false;
    // Half of the places are reserved for interactive output.
    const std::size_t part = flow.is_interactive ? 1 : 2;
    return (flow.is_interactive || !is_large) && ahead_end_ < ahead_.size() / part &&
           overtaken_bytes_ < overtaking_bytes_max / part;
  }
  /// requires: may_overtake().
  void push_ahead(frame&& packet) noexcept {
    const std::uint32_t bytes = wire_bytes_of(packet);
    ahead_bytes_ += bytes;
    overtaken_bytes_ += bytes;
    ahead_[ahead_end_++] = std::move(packet);
  }

  /// Offers the port all overtaking frames, and then those that begin within `allowed_bytes`.
  /// returns: frames taken; the rest stays queued.
  std::size_t flush_into(packet_queue& port, std::size_t allowed_bytes) noexcept {
    std::size_t sent = 0;
    is_held_ = false;
    if (ahead_begin_ < ahead_end_) {
      sent = port.send(std::span(ahead_).first(ahead_end_).subspan(ahead_begin_));
      ahead_begin_ += sent;
      if (ahead_begin_ < ahead_end_) return sent;
      ahead_bytes_ = 0;
    }
    const std::size_t last = end_within(allowed_bytes);
    while (head_ < last) {
      const std::size_t first = head_ & mask;
      const std::size_t run = std::min(last - head_, transmit_frames_max - first);
      const std::size_t taken = port.send(std::span(frames_).subspan(first, run));
      head_ += taken;
      sent += taken;
      if (taken > 0) ahead_begin_ = ahead_end_ = overtaken_bytes_ = 0;
      if (taken < run) break;
    }
    is_port_full_ = !empty();
    is_held_ = is_port_full_ && head_ == last;
    taken_ = empty() ? pushed_ : begins_[head_ & mask];
    if (attached_bytes() <= bytes_max_ - bytes_max_ / 4) has_much_text_ = false;
    return sent;
  }
  /// Whether the last flush ended at its allowance, although the port might have taken more.
  [[nodiscard]] bool is_held() const noexcept { return is_held_; }

 private:
  static constexpr std::size_t mask = transmit_frames_max - 1;
  /// Running totals, which wrap around.
  struct byte_counts {
    std::uint32_t wire = 0;
    std::uint32_t attached = 0;
  };

  [[nodiscard]] static std::uint32_t wire_bytes_of(const frame& packet) noexcept {
    const std::uint32_t each = packet.size() + frame_overhead_bytes;
    const std::uint32_t payload = packet.attached_bytes();
    if (payload == 0) return each;
    return payload +
           each * (1 + (payload - 1) / std::max<std::uint32_t>(packet.marks().segment_bytes, 1));
  }
  [[nodiscard]] std::size_t ring_bytes() const noexcept { return pushed_.wire - taken_.wire; }
  [[nodiscard]] std::size_t attached_bytes() const noexcept {
    return pushed_.attached - taken_.attached;
  }
  [[nodiscard]] std::size_t end_within(std::size_t bytes) const noexcept {
    if (bytes >= ring_bytes()) return tail_;
    std::size_t last = head_;
    while (last < tail_ && begins_[last & mask].wire - taken_.wire < bytes) ++last;
    return last;
  }

  std::array<frame, transmit_frames_max> frames_{};
  std::array<byte_counts, transmit_frames_max> begins_{};  ///< pushed_ before each frame
  std::size_t head_ = 0;  // counts for ever; the ring place is what the mask leaves
  std::size_t tail_ = 0;
  byte_counts pushed_;
  byte_counts taken_;
  std::size_t bytes_max_ = transmit_attached_bytes_max;
  bool has_much_text_ = false;
  bool is_port_full_ = false;
  bool is_held_ = false;
  /// Its places are reused only after the ring has moved, so the ring cannot starve.
  std::array<frame, 4 * burst_frames> ahead_{};
  std::size_t ahead_begin_ = 0;
  std::size_t ahead_end_ = 0;
  std::size_t ahead_bytes_ = 0;
  std::size_t overtaken_bytes_ = 0;  ///< since the ring last moved
  std::size_t queued_resets_ = 0;
  std::size_t resets_until_ = 0;  ///< the position behind the last of them
};

}  // namespace wirebird::net
