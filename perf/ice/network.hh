#pragma once

#include "perf/ice/clients.hh"
#include "perf/ice/frames.hh"
#include "perf/ice/rings.hh"

#include <cstdint>
#include <deque>
#include <vector>

namespace wirebird::ice {

/// A wire of 100 Gbit/s with a round trip of 10 µs, and the clients' TCP behind it. The whole delay
/// lies on the way to the clients. They obey the server's windows, but have no congestion control
/// and never retransmit, so the wire waits while the receive ring is full.
class network {
 public:
  static constexpr std::uint32_t bits_per_ns = 100;

  struct counts {
    std::uint64_t packets_in = 0;
    std::uint64_t packets_out = 0;  ///< before segmentation by the NIC
    std::uint64_t retransmissions = 0;
    std::uint64_t full_rings = 0;  ///< polls that have found the receive ring full
  };

  network(clients& load, rings& nic, bool is_bare);

  /// Puts what the driver has sent on the wire.
  void transmit(nanoseconds now);
  /// Lets the clients act up to this time, and fills the receive ring with their frames.
  void advance(nanoseconds now);
  [[nodiscard]] bool is_idle() const noexcept { return in_flight_.empty(); }
  /// returns: the counts since the last call.
  counts take_counts() noexcept;

 private:
  struct connection {
    std::uint32_t snd_nxt = 0;
    std::uint32_t window_end = 0;
    std::uint32_t rcv_nxt = 0;
    std::uint32_t inspected = 0;  ///< as rcv_nxt, with what is still on the wire
    std::uint32_t ts_recent = 0;
    std::uint8_t window_shift = 0;
    bool owes_ack = false;
    bool is_queued = false;  ///< in senders_
  };
  struct arrival {
    nanoseconds time;
    segment_header header;  ///< its seq is the end of the data
    std::size_t plain_bytes = 0;
  };

  void carry(segment_header, std::span<const std::string_view> buffers);
  void on_arrival(const arrival&);
  void enqueue(std::uint32_t client);
  /// returns: whether any client had a frame to send.
  [[nodiscard]] bool send_next();
  [[nodiscard]] bool send_data(std::uint32_t client);
  void send_segment(std::uint32_t client, std::string_view payload, bool is_syn = false);

  clients& load_;
  rings& nic_;
  bool is_bare_;
  std::vector<connection> connections_;
  std::deque<arrival> in_flight_;
  std::deque<std::uint32_t> arp_requests_;
  std::deque<std::uint32_t> acks_;
  std::deque<std::uint32_t> senders_;
  unsigned segments_in_row_ = 0;
  // The times up to which each direction of the wire is used.
  nanoseconds inbound_time_{};
  nanoseconds outbound_time_{};
  counts counts_;
};

}  // namespace wirebird::ice
