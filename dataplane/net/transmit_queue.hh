#pragma once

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
/// While the port is full, a flow that has no frame in the ring may overtake the ring, so that a
/// quiet connection does not wait for megabytes of others. No flow is reordered.
class transmit_queue {
 public:
  [[nodiscard]] bool empty() const noexcept { return head_ == tail_; }
  [[nodiscard]] std::size_t size() const noexcept { return tail_ - head_; }
  [[nodiscard]] std::size_t room() const noexcept { return transmit_frames_max - size(); }
  /// Whether TCP should wait until the port has taken all frames.
  [[nodiscard]] bool has_much_text() const noexcept {
    return attached_bytes_ >= transmit_attached_bytes_max;
  }

  /// requires: room() > 0.
  void push(frame&& packet) noexcept {
    attached_bytes_ += packet.attached_bytes();
    frames_[tail_++ & mask] = std::move(packet);
  }

  /// The position behind the newest frame of the ring.
  [[nodiscard]] std::size_t end() const noexcept { return tail_; }
  /// `queued_until`: end() after the flow's last push(). 0 stands for an unknown flow, such as a
  /// reset, which must stay behind the data of its connection.
  [[nodiscard]] bool may_overtake(std::size_t queued_until) const noexcept {
    return is_port_full_ && queued_until != 0 && queued_until <= head_ &&
           ahead_end_ < ahead_.size();
  }
  /// requires: may_overtake().
  void push_ahead(frame&& packet) noexcept { ahead_[ahead_end_++] = std::move(packet); }

  /// Offers everything to the port, oldest first, until it takes less than offered.
  /// returns: frames taken; the rest stays queued.
  std::size_t flush_into(packet_queue& port) noexcept {
    std::size_t sent = 0;
    if (ahead_begin_ < ahead_end_) {
      sent = port.send(std::span(ahead_).first(ahead_end_).subspan(ahead_begin_));
      ahead_begin_ += sent;
      if (ahead_begin_ < ahead_end_) return sent;
    }
    while (!empty()) {
      const std::size_t first = head_ & mask;
      const std::size_t run = std::min(size(), transmit_frames_max - first);
      const std::size_t taken = port.send(std::span(frames_).subspan(first, run));
      head_ += taken;
      sent += taken;
      if (taken > 0) ahead_begin_ = ahead_end_ = 0;
      if (taken < run) break;
    }
    is_port_full_ = !empty();
    if (empty()) attached_bytes_ = 0;
    return sent;
  }

 private:
  static constexpr std::size_t mask = transmit_frames_max - 1;

  std::array<frame, transmit_frames_max> frames_{};
  std::size_t head_ = 0;  // counts for ever; the ring place is what the mask leaves
  std::size_t tail_ = 0;
  std::size_t attached_bytes_ = 0;  // since the queue was last empty
  bool is_port_full_ = false;
  /// Its places are reused only after the ring has moved, so the ring cannot starve.
  std::array<frame, 2 * burst_frames> ahead_{};
  std::size_t ahead_begin_ = 0;
  std::size_t ahead_end_ = 0;
};

}  // namespace wirebird::net
