#pragma once

#include "dataplane/base/shared_wire.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace wirebird::net {

/// Keeps only as much in a worker's send ring as the link needs until the worker's next visit. The
/// ring is a FIFO, whereas quiet connections can overtake what waits in front of it.
///
/// The backlog is calculated from the link's speed. A virtual function or pause frames make a link
/// slower than it claims, so the backlog that the device reports is limited too.
class send_limit {
 public:
  struct allowance {
    std::size_t ring_bytes;       ///< may enter the ring now; the last packet may exceed them
    std::size_t queue_bytes;      ///< may wait in front of the ring
    std::uint32_t segment_bytes;  ///< the largest payload for TSO
  };

  explicit send_limit(shared_wire& wire) noexcept : wire_(wire) {}

  /// Whether so few bytes may leave without a reading of the clock. They are charged later.
  [[nodiscard]] bool exempts(std::size_t bytes) noexcept {
    if (is_holding_ || uncharged_ + bytes > exempt_bytes_max) return false;
    uncharged_ += bytes;
    return true;
  }
  /// `unsent`: see packet_queue::unsent_bytes(). on_sent() must follow.
  [[nodiscard]] allowance allow(instant now, bool has_quiet_clients,
                                std::optional<std::size_t> unsent) noexcept;
  /// `holds_more`: the allowance, and not the device, has kept frames back.
  void on_sent(std::size_t wire_bytes, bool holds_more) noexcept;

  /// Whether frames will be due within microseconds, so that the worker must not sleep. A device
  /// without a speed is software, which may need this CPU.
  [[nodiscard]] bool is_due_soon() const noexcept { return is_holding_ && speed_mbps_ != 0; }
  /// returns: the largest estimate of the ring's bytes since the previous call.
  [[nodiscard]] std::size_t take_peak_bytes() noexcept { return std::exchange(peak_bytes_, 0); }

 private:
  static constexpr std::size_t exempt_bytes_max = 8 * 1024;

  [[nodiscard]] bool share_quiet_clients(instant now, bool has_own) noexcept;
  [[nodiscard]] duration next_horizon(instant now, bool has_quiet_clients) noexcept;
  [[nodiscard]] bool trusts_device(std::size_t unsent, std::size_t limit) noexcept;
  [[nodiscard]] std::size_t bytes_in(duration) const noexcept;

  shared_wire& wire_;
  std::uint32_t speed_mbps_ = 0;
  instant now_{};
  instant own_free_at_{};  ///< when this worker's last packet will have left
  instant held_at_{};
  instant device_moved_at_{};
  instant distrusts_until_{};
  duration visit_gap_{};  ///< the longest recent time for which held frames were not looked at
  std::size_t unsent_ = 0;
  std::size_t ring_bytes_ = 0;
  std::size_t peak_bytes_ = 0;
  std::size_t uncharged_ = 0;
  bool is_holding_ = false;
  bool has_allowance_ = false;
};

}  // namespace wirebird::net
