#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/options.hh"

#include <cstdint>

namespace wirebird::tcp {

/// What the connections of one worker may have in its receive ring or unread, all together.
///
/// Each connection gets a few segments, plus the same part of the credit as it had of the recent
/// input. Nothing is reserved, so a peer that is idle, paused or gone takes nothing from the
/// others. A window reopens as its input is read, which makes the scheduler's turns the peers' too.
///
/// A distant peer also gets the bytes that are on its path: its rate times its round trip.
/// That only sustains the rate, and only if no round trip takes longer, so the peer gets headroom
/// in addition. Headroom grows while the worker has time to spare or the peer has less of the input
/// than the other senders, and otherwise decays, because it would then only fill the ring.
///
/// The *credit* belongs to the worker, a `share` is the state of one connection, and its *part* is
/// the number of bytes of the credit that it currently gets. For example, a receive ring of 1,024
/// frames gives a credit of 482 KiB. Two nearby peers have sent three quarters and one quarter of
/// the recent input. Each also gets four segments, or 6 KiB, and the few bytes on its path:
///
///                      part      window    window while a quiet client is active
///     first peer       361 KiB   367 KiB   96 KiB, because only a quarter of the credit is used
///     second peer      120 KiB   126 KiB   36 KiB
///     a new peer       0         8 KiB     8 KiB, which is the minimum
///
/// If the second peer were 1 ms away and sent 100 MB/s, its window would also cover the 98 KiB on
/// its path, and headroom of up to nearly three times as much.
class receive_credit {
 public:
  /// One connection's part.
  class share {
   public:
    share() noexcept;
    /// The bytes that the peer may send beyond those that the handler has seen.
    [[nodiscard]] std::uint32_t window() const noexcept { return window_; }
    /// Whether the window is larger than usual because the path has become longer.
    [[nodiscard]] bool is_extended() const noexcept { return is_extended_; }
    /// returns: whether so much was read that renew() is due.
    [[nodiscard]] bool on_read(std::uint32_t bytes) noexcept {
      fresh_bytes_ += bytes;
      return fresh_bytes_ >= renewal_bytes;
    }

   private:
    friend receive_credit;
    instant sampled_at_{};
    std::uint32_t window_;
    std::uint32_t fresh_bytes_ = 0;   ///< since the last renewal
    std::uint32_t recent_bytes_ = 0;  ///< halved in each epoch
    std::uint32_t epoch_ = 0;
    std::uint32_t sample_bytes_ = 0;  ///< since sampled_at_
    std::uint32_t path_bytes_ = 0;    ///< on their way at the recent rate, and so in no ring
    std::uint32_t headroom_bytes_ = 0;
    std::uint8_t quiet_reads_ = 0;  ///< since the connection was last busy
    bool is_extended_ = false;
  };
  struct path {
    std::uint32_t mss = 0;
    duration shortest_round_trip{};
    /// See path_delay. It may only show the pauses of a near peer or the queue of a slow line, so
    /// it earns at most twice what the peer sends in this time, and no headroom.
    duration round_trip = shortest_round_trip;
  };

  explicit receive_credit(const options&) noexcept;

  /// The window of a SYN.
  [[nodiscard]] static std::uint32_t first_window(const options& settings) noexcept;
  /// The handler was offered new input. A client counts as quiet only after several such reads, in
  /// none of which it was busy. Logins and the first writes of a publisher are over before smaller
  /// windows could shorten their wait, and would cost the others many more segments.
  void on_input(share& own, bool is_busy, instant now) noexcept {
    if (is_busy)
      own.quiet_reads_ = 0;
    else if (own.quiet_reads_ < reads_of_quiet_client)
      ++own.quiet_reads_;
    else
      quiet_at_ = now;
  }
  /// When a quiet client has last sent input.
  [[nodiscard]] instant quiet_at() const noexcept { return quiet_at_; }
  /// Sets the share's window, after the handshake and whenever on_read() asks for it.
  void renew(share&, const path&, bool has_quiet_clients, instant now) noexcept;
  /// The receive ring is empty, and no input of an earlier iteration waits.
  void on_input_drained(instant now) noexcept { drained_at_ = now; }

 private:
  static constexpr std::uint32_t reads_of_quiet_client = 7;
  static constexpr std::uint32_t renewal_bytes = 4096;

  void measure_path(share&, duration round_trip, std::uint32_t part, bool has_quiet_clients,
                    instant now) const noexcept;
  [[nodiscard]] std::uint32_t headroom_of(const share&, std::uint32_t part) const noexcept;

  std::uint32_t bytes_;
  std::uint32_t bulk_factor_;   ///< multiplies the parts while no quiet client is active
  std::uint32_t recent_bytes_;  ///< of all connections
  std::uint32_t epoch_ = 0;
  // The means over the recent input, in which each connection counts by its bytes.
  std::uint32_t mean_part_ = 0;
  std::uint32_t mean_headroom_ = 0;
  instant drained_at_ = instant::min();
  instant quiet_at_ = instant::min();
};

}  // namespace wirebird::tcp
