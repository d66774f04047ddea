// How a connection follows the round trip of a publisher, which has no data to acknowledge.
#include "dataplane/base/flow_limits.hh"
#include "dataplane/tcp/connection.hh"

#include <chrono>

namespace wirebird::tcp {

// Not inlined, because it runs only once for some kilobytes of input.
[[gnu::noinline]] void connection::measure_path(instant now) noexcept {
  if (agreed_.stamps) {
    // The echoed timestamp left no earlier than the start of its millisecond (RFC 7323 4).
    constexpr std::chrono::milliseconds tick(1);
    const std::uint32_t ticks = timestamp_at(agreed_.ts_offset, stamped_at_) - echo_;
    const duration sample = ticks * tick + stamped_at_.time_since_epoch() % tick;
    sending_.bound_round_trip(sample);
    delay_.on_sample(sample, sending_.shortest_round_trip(), receiving_.has_extended_window(), now);
  } else if (env_.settings.receive_ring_frames != 0 &&
             sending_.shortest_round_trip() < distant_round_trip && delay_.starts_probe(now)) {
    keepalive_owed_ = true;
    owe_output();
  }
}

// Not inlined, because the short path rarely meets such a segment.
[[gnu::noinline]] void connection::on_bare_ack(instant now) noexcept {
  delay_.on_bare_ack(sending_.shortest_round_trip(), receiving_.has_extended_window(), now);
}

}  // namespace wirebird::tcp
