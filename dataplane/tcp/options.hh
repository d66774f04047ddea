#pragma once

#include "dataplane/base/time.hh"

#include <chrono>
#include <cstdint>

namespace wirebird::tcp {

/// What an operator or a test may choose; fixed for the life of a stack.
struct options {
  /// In-order bytes that a session may leave unread before the peer's window is closed.
  std::uint32_t receive_buffer_bytes = 256 * 1024;
  /// The frames of the NIC's receive ring, which all windows share; 0: windows are independent.
  std::uint32_t receive_ring_frames = 0;
  /// A thread of another program fills that ring, as with memif and virtio-user.
  bool has_software_peer = false;

  duration rto_min = std::chrono::milliseconds(200);
  /// Up to this many timeouts in a row, the pause between them stops doubling at a second or more.
  /// 0: it always doubles (RFC 6298 5.5).
  unsigned steady_timeouts = 0;
  /// A peer that answers nothing for this long is given up (R2 of RFC 1122 4.2.3.5: at least
  /// 100 s). Windows that stay closed are no silence as long as probes are answered.
  duration user_timeout = std::chrono::seconds(120);

  /// So many segments at the start of a connection are acknowledged without delay: a peer that
  /// holds small writes back (Nagle) sends the second one only then.
  unsigned quick_acks = 16;
  /// What a packet costs the worker when the port sends it, after the step that has made it.
  duration send_cost = std::chrono::nanoseconds(400);
  duration time_wait = std::chrono::seconds(60);  ///< 2 MSL with an MSL of 30 s
  /// How long a peer may keep its half open after we closed both.
  duration fin_wait_2 = std::chrono::seconds(60);

  // Keepalive (RFC 1122 4.2.3.6), for the connections that enable it.
  duration keepalive_idle = std::chrono::seconds(15);      ///< silence before the first probe
  duration keepalive_interval = std::chrono::seconds(15);  ///< between probes
  std::uint8_t keepalive_probes = 9;  ///< unanswered ones before the peer is given up

  std::uint32_t connections_max = 64 * 1024;  ///< established and closing; SYNs beyond are dropped
  std::uint32_t half_open_max = 4096;         ///< beyond: SYN cookies (RFC 4987 3.6)
  std::uint32_t time_wait_max = 8192;         ///< beyond: the oldest is forgotten

  bool ecn = false;  ///< ask for ECN and accept it (RFC 3168)
  /// Simulations clear this for some seeds, so that all input takes the handler's general path.
  bool offers_lone_input = true;
};

}  // namespace wirebird::tcp
