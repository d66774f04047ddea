#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::websocket {

/// What one stage has done. Written by its worker, read by any thread.
struct counters {
  counter handshakes;           ///< requests that were upgraded to WebSocket
  counter invalid_handshakes;   ///< connections closed: the request was no valid upgrade
  counter forbidden_origins;    ///< connections closed: the origin is not allowed
  counter handshake_timeouts;   ///< connections closed: the request was not complete in time
  counter probes;               ///< connections that ended before their request was complete
  counter refused;              ///< connections reset after their request: no memory
  counter invalid_frames;       ///< connections closed: a frame broke RFC 6455
  counter invalid_compression;  ///< connections closed: compressed data was invalid, or too much
                                ///< before the login
  counter evicted;     ///< connections closed: too many unfinished requests and compressed messages
  counter pings;       ///< ping frames received
  counter frames_out;  ///< data frames sent
  counter inflated_bytes;  ///< bytes that decompression has produced
  counter saved_bytes;     ///< bytes of output that compression has saved

  /// Calls `visit(name, counter)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("handshakes", handshakes);
    visit("invalid_handshakes", invalid_handshakes);
    visit("forbidden_origins", forbidden_origins);
    visit("handshake_timeouts", handshake_timeouts);
    visit("probes", probes);
    visit("refused", refused);
    visit("invalid_frames", invalid_frames);
    visit("invalid_compression", invalid_compression);
    visit("evicted", evicted);
    visit("pings", pings);
    visit("frames_out", frames_out);
    visit("inflated_bytes", inflated_bytes);
    visit("saved_bytes", saved_bytes);
  }
};

}  // namespace wirebird::websocket
