#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::proxy {

/// The connections that the proxy_acceptors of one worker have accepted and refused. Written by
/// that worker, read by any thread.
struct counters {
  counter headers;          ///< connections with a PROXY header that names the client
  counter local_headers;    ///< connections with a PROXY header that names no client
  counter invalid_headers;  ///< connections closed: no valid PROXY header
  counter header_timeouts;  ///< connections closed: the PROXY header was not complete in time
  counter probes;   ///< connections that the peer closed before its PROXY header was complete
  counter refused;  ///< connections refused after their PROXY header
  counter direct;   ///< connections from outside proxy_protocol_trusted: no PROXY header is read

  /// Calls `visit(name, counter)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("headers", headers);
    visit("local_headers", local_headers);
    visit("invalid_headers", invalid_headers);
    visit("header_timeouts", header_timeouts);
    visit("probes", probes);
    visit("refused", refused);
    visit("direct", direct);
  }
};

}  // namespace wirebird::proxy
