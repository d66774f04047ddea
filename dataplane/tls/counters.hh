#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::tls {

/// TLS on all listeners of one worker. Written by the worker, read by any thread.
struct counters {
  counter handshakes;  ///< TLS handshakes that were completed
  counter resumed;     ///< TLS handshakes that resumed a session by its ticket
  counter delayed;     ///< TLS handshakes that had to wait for room in the queue of the helpers
  counter plain;       ///< clients that went on without TLS where that is allowed
  counter probes;      ///< connections that the peer closed before it began a TLS handshake
  counter abandoned;   ///< connections that the peer closed in the middle of a TLS handshake
  counter handshake_failures;    ///< connections closed: the TLS handshake failed
  counter handshake_timeouts;    ///< connections closed: the TLS handshake took too long
  counter throttled;             ///< connections closed: beyond connection_rate_limit
  counter certificates_refused;  ///< connections closed: refused by a pin, a name or OCSP
  counter bad_records;  ///< connections closed: a TLS record was forged, malformed or a fatal alert
  counter renegotiations;        ///< connections closed: the peer began a second handshake
  counter records_no_memory;     ///< new peers closed: a part of a record while the heap was full
  counter control_floods;        ///< connections closed: too many TLS records without data
  counter truncated;             ///< connections that the peer closed in the middle of a TLS record
  counter closed_without_alert;  ///< connections that the peer closed without close_notify
  counter records_in;            ///< TLS records received after the handshake
  counter records_out;           ///< TLS records with data that were sent

  /// Calls `visit(name, counter)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("handshakes", handshakes);
    visit("resumed", resumed);
    visit("delayed", delayed);
    visit("plain", plain);
    visit("probes", probes);
    visit("abandoned", abandoned);
    visit("handshake_failures", handshake_failures);
    visit("handshake_timeouts", handshake_timeouts);
    visit("throttled", throttled);
    visit("certificates_refused", certificates_refused);
    visit("bad_records", bad_records);
    visit("renegotiations", renegotiations);
    visit("records_no_memory", records_no_memory);
    visit("control_floods", control_floods);
    visit("truncated", truncated);
    visit("closed_without_alert", closed_without_alert);
    visit("records_in", records_in);
    visit("records_out", records_out);
  }
};

}  // namespace wirebird::tls
