#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/worker/limits.hh"

#include <array>
#include <cstddef>
#include <span>

namespace wirebird::worker {

/// Bursts that have left the receive ring and wait for TCP. Reading ahead is cheap, and keeps the
/// ring free while the worker finishes one burst after another. It owns the frames. One worker.
class burst_queue {
 public:
  static constexpr std::size_t bursts_max = receive_frames_max / burst_frames;

  struct burst {
    /// A port that has coalesced frames may leave the last places of a full burst empty.
    [[nodiscard]] bool is_full() const noexcept { return count > burst_frames - 8; }
    [[nodiscard]] std::span<frame> frames() noexcept { return std::span(places).first(count); }

    std::size_t count = 0;
    std::size_t bytes = 0;
    std::array<frame, burst_frames> places;
  };

  [[nodiscard]] bool empty() const noexcept { return begin_ == end_; }

  /// Reads until the ring is empty, or this queue is full or holds `bytes_max`.
  /// returns: whether frames may be left in the ring.
  [[nodiscard]] bool fill(packet_queue& ring, std::size_t bytes_max) noexcept {
    while (end_ - begin_ < bursts_max && bytes_ < bytes_max) {
      burst& next = bursts_[end_ % bursts_max];
      next.count = ring.receive(next.places);
      if (next.count == 0) return false;
      next.bytes = 0;
      for (const frame& each : next.frames()) next.bytes += each.size() + each.attached_bytes();
      bytes_ += next.bytes;
      ++end_;
      if (!next.is_full()) return false;
    }
    return true;
  }
  /// The caller has to take all frames of the result before the next fill(). requires: !empty().
  [[nodiscard]] burst& pop() noexcept {
    WIREBIRD_ASSERT(!empty());
    burst& first = bursts_[begin_++ % bursts_max];
    bytes_ -= first.bytes;
    if (empty()) begin_ = end_ = 0;
    return first;
  }

 private:
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t bytes_ = 0;
  std::array<burst, bursts_max> bursts_;
};

}  // namespace wirebird::worker
