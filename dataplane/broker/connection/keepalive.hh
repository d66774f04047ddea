#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"

#include <cstdint>

namespace wirebird::broker {

class publisher;

/// The PINGs that this server sends to one peer: they measure the round trip, and a peer that
/// answers none of `ping_max` in a row is closed. Only input postpones a PING: the kernel of a
/// frozen peer still accepts output. Lives in its publisher.
class keepalive final : public timer {
 public:
  explicit keepalive(publisher& owner) noexcept : owner_(owner) {}

  /// The connection exists: the first PING is due after `ping_interval`.
  void start(instant now);
  /// The peer is ready: the first PING is due after `most` or `ping_interval`, whichever is sooner,
  /// and up to a fifth later, so that peers that connect together are spread.
  void measure_soon(duration most, random& choices, instant now);
  /// The time from INFO to CONNECT stands for the round trip until a PING has measured it.
  void estimate_round_trip(duration handshake) noexcept;
  void on_ping(instant now) noexcept { last_ping_in_ = now; }
  void on_pong(instant now) noexcept {
    if (unanswered_ > 0) round_trip_ = now - last_ping_out_;
    unanswered_ = 0;
    if (in_flight_ > 0) --in_flight_;
    if (until_receipt_ > 0) --until_receipt_;
  }
  /// Sends a PING now. The answers to earlier PINGs do not count as its receipt.
  void request_receipt(instant now);
  [[nodiscard]] bool awaits_receipt() const noexcept { return until_receipt_ > 0; }
  /// The answers to earlier PINGs may lie behind input that the server does not read yet.
  void forget_pings() noexcept { unanswered_ = 0; }
  /// returns: 0 if it is not measured yet.
  [[nodiscard]] duration round_trip() const noexcept { return round_trip_; }

 private:
  void on_timer(instant now) override;

  publisher& owner_;
  instant last_ping_in_{};   ///< from the peer
  instant last_ping_out_{};  ///< to the peer; meaningful once has_pinged_
  duration round_trip_{};
  std::uint32_t unanswered_ = 0;
  std::uint8_t in_flight_ = 0;      ///< PINGs; unlike with `unanswered_`, a PONG answers only one
  std::uint8_t until_receipt_ = 0;  ///< PONGs
  bool has_pinged_ = false;
};

}  // namespace wirebird::broker
