#pragma once

#include "dataplane/base/ring_queue.hh"
#include "dataplane/base/time.hh"

#include <cstdint>

namespace wirebird::broker {

/// Bounds the bytes that one connection has written and its peer has not yet passed on.
///
/// The window holds what the peer takes in two round trips of the empty path plus route_queue_time.
/// That keeps a long path full, and leaves little in front of a small message on a short one.
/// Positions are those of the connection's send queue.
class send_window {
 public:
  send_window() noexcept;

  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] std::uint64_t credited() const noexcept { return credited_; }
  /// What the peer took in a second when the window was last full; 0 if it never was.
  [[nodiscard]] std::uint64_t rate() const noexcept { return rate_; }
  /// The shortest recent round trip, or zero before the first ACK.
  [[nodiscard]] duration round_trip() const noexcept { return round_trip_; }
  [[nodiscard]] bool is_full(std::uint64_t end) const noexcept {
    if (allowance_ != 0) return end - credited_ >= allowance_;
    return end - credited_ >= bytes_ || phase_ == phase::closed || phase_ == phase::draining;
  }

  /// The window is full only at so many bytes, or at the smallest window; 0: by the path.
  void set_allowance(std::uint64_t bytes) noexcept;
  [[nodiscard]] std::uint64_t allowance() const noexcept { return allowance_; }
  /// Without an allowance, the window follows the path up to so many bytes.
  void set_bytes_max(std::uint64_t bytes) noexcept;

  [[nodiscard]] bool may_sync() const noexcept;
  /// Whether enough has been written since the last SYNC to send another one.
  [[nodiscard]] bool needs_sync(std::uint64_t end) const noexcept;
  /// requires: may_sync().
  void on_sync(std::uint64_t end, instant now);
  /// returns: false unless the position is that of the oldest unanswered SYNC.
  [[nodiscard]] bool on_ack(std::uint64_t position, instant now) noexcept;
  /// returns: how long the next ACK has been awaited.
  [[nodiscard]] duration silence(instant now) const noexcept;
  /// Whether the oldest unanswered SYNC, or its ACK, has waited in a long queue.
  [[nodiscard]] bool is_late(instant now) const noexcept;
  /// returns: the time until the next ACK is overdue, which may be negative.
  [[nodiscard]] duration time_left(instant now) const noexcept;

 private:
  /// To measure the empty path, the window closes until everything in front has credit.
  enum class phase : std::uint8_t {
    open,
    closed,    ///< the next SYNC marks the end of the queue
    draining,  ///< that SYNC is unanswered
    empty,     ///< the next SYNC measures the round trip
  };
  struct open_sync {
    std::uint64_t position = 0;
    std::uint64_t under_way = 0;  ///< the bytes without credit when the SYNC was written
    instant sent_at{};
    phase sent_in = phase::open;
  };

  [[nodiscard]] duration ack_timeout() const noexcept;

  ring_queue<open_sync> open_;
  std::uint64_t rate_ = 0;
  std::uint64_t bytes_;
  std::uint64_t bytes_max_;
  std::uint64_t allowance_ = 0;
  std::uint64_t credited_ = 0;
  std::uint64_t synced_ = 0;
  std::uint64_t resized_at_ = 0;  ///< only a SYNC beyond this position reflects the present size
  instant credited_at_{};
  duration round_trip_{};
  instant measured_at_{};
  phase phase_ = phase::empty;
};

}  // namespace wirebird::broker
