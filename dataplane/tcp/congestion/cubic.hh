#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/congestion/hystart.hh"

#include <cstdint>

namespace wirebird::tcp {

/// How much a connection may have in flight: slow start with HyStart++ (RFC 9406), then CUBIC (RFC
/// 9438). Which segments are lost, and what fast recovery lets out, is not its business
/// (loss_recovery, prr). Bytes throughout. One per connection.
class cubic {
 public:
  /// `mss`: payload of a full segment, bytes.
  explicit cubic(std::uint32_t mss) noexcept;

  /// cwnd (RFC 5681 2): compared with the bytes in flight.
  [[nodiscard]] std::uint32_t window() const noexcept { return window_; }
  /// ssthresh; limits::congestion_window_max before the first loss.
  [[nodiscard]] std::uint32_t threshold() const noexcept { return threshold_; }
  [[nodiscard]] bool is_in_slow_start() const noexcept { return window_ < threshold_; }
  [[nodiscard]] bool has_grown() const noexcept { return window_ > initial_; }
  /// Whether the window is not growing, and a single segment would not use it up.
  [[nodiscard]] bool is_at_rest() const noexcept { return epoch_ == never && window_ >= 2 * mss_; }

  /// The payload of a full segment changed (path MTU). The window stays, but for one segment.
  void set_mss(std::uint32_t mss) noexcept;
  /// An ACK for what the window held back came `round_trip` after it was sent.
  void on_round_trip(sequence una, sequence nxt, duration round_trip) noexcept;
  /// `acked` new bytes were acknowledged outside of fast recovery. `limited`: the window was what
  /// held the sender back; else it does not grow (RFC 9293 3.8.2, RFC 7661 3).
  void on_ack(std::uint32_t acked, bool limited, duration smoothed, instant now) noexcept;
  /// A loss was found: the window falls to the threshold. That follows from the window, not from
  /// what was in flight: a window that is not used does not grow, as RFC 9438 4.6 asks for then.
  void on_loss() noexcept;
  /// The retransmission timer expired (RFC 9438 4.8); `again`: for data that it had expired for
  /// before (RFC 5681 3.1).
  void on_timeout(bool again) noexcept;
  /// The last on_loss() or on_timeout() was a false alarm (RFC 9438 4.9).
  void undo() noexcept;
  /// An ECN mark has proved the congestion, so undo() must not go above the present threshold.
  void keep_reduction() noexcept { before_ = {threshold_, threshold_, peak_}; }
  /// Nothing was sent for longer than the timeout (RFC 5681 4.1).
  void on_idle() noexcept;

 private:
  void grow(std::uint32_t bytes) noexcept;
  void remember() noexcept;
  void avoid_congestion(std::uint32_t acked, duration smoothed, instant now) noexcept;

  struct before_loss {
    std::uint32_t window = 0;
    std::uint32_t threshold = 0;
    double peak = 0;
  };

  hystart start_;
  hystart::phase phase_ = hystart::phase::slow_start;
  std::uint32_t mss_;
  std::uint32_t initial_;
  std::uint32_t window_;
  std::uint32_t threshold_;
  before_loss before_;
  // RFC 9438 4.1.2, in segments and seconds.
  double peak_ = 0;        ///< W_max; 0: no loss yet
  double turn_ = 0;        ///< K
  double friendly_ = 0;    ///< W_est: what Reno would have
  double fraction_ = 0;    ///< of a byte that the window has grown
  instant epoch_ = never;  ///< when this stretch of congestion avoidance began; never: anew
};

}  // namespace wirebird::tcp
