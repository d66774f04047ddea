#pragma once

#include "dataplane/base/counter.hh"
#include "dataplane/base/ring_queue.hh"
#include "dataplane/base/shared_wire.hh"
#include "dataplane/tcp/demux.hh"

#include <cstdint>
#include <optional>

namespace wirebird::tcp {

/// Opens the receive windows of all workers in turns, a little below the rate of their link.
///
/// If the workers are faster than the link, all that the windows admit waits in the switch, in
/// front of a quiet client's packets. Smaller windows cannot prevent that: two segments for each of
/// 128 publishers take 0.3 ms at 10 Gbit/s. So a connection reserves the link's time before its
/// window moves, and the excess stays with the publishers. Each worker has one pacer.
class window_pacer {
 public:
  explicit window_pacer(const counter& segments_in) noexcept : segments_in_(segments_in) {}

  /// Without this call, nothing is paced.
  void use(shared_wire& wire) noexcept { wire_ = &wire; }

  /// Tells the other workers that a quiet client has sent input at this time.
  void share_quiet_client(instant at) noexcept {
    if (at >= shares_from_) [[unlikely]]
      announce(at);
  }
  /// Whether the link's speed is known, and any of its workers has a quiet client.
  [[nodiscard]] bool is_active(instant now) noexcept;
  /// returns: how many of the wanted bytes one turn admits. requires: is_active().
  [[nodiscard]] std::uint32_t turn_bytes(std::uint32_t wanted, std::uint32_t mss) const noexcept;
  /// Reserves the link for a turn. returns: whether it begins now; otherwise take_due() will return
  /// the connection. requires: is_active().
  [[nodiscard]] bool reserve(const four_tuple&, std::uint32_t bytes, std::uint32_t mss,
                             instant now);

  [[nodiscard]] bool has_waiting() const noexcept { return !waiting_.empty(); }
  /// returns: a connection whose turn has come. It may have ended meanwhile.
  [[nodiscard]] std::optional<four_tuple> take_due(instant now) noexcept;

 private:
  struct turn {
    instant due{};
    four_tuple connection{};
  };

  void announce(instant quiet_at) noexcept;
  [[nodiscard]] duration take_cost(std::uint32_t bytes, std::uint32_t mss) noexcept;

  const counter& segments_in_;
  std::uint64_t charged_segments_ = 0;
  shared_wire* wire_ = nullptr;
  instant shares_from_{};
  ring_queue<turn> waiting_;  ///< by time; it covers at most pacing_wait_max of the link
  duration prepaid_{};
  std::uint32_t speed_mbps_ = 0;
};

}  // namespace wirebird::tcp
