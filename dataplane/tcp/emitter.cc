#include "dataplane/tcp/emitter.hh"

#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/segments/segment_checksum.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tcp {

frame emitter::begin(const four_tuple& tuple, segment& what, const flow_cache& cache,
                     bool is_large) {
  if ((is_large ? room() : room_for_small()) == 0 && !sink_.may_overtake(cache.headers, is_large) &&
      !(cache.headers.is_transient && sink_.has_reserved_slot())) {
    counts_.sends_delayed_queue_full.add();
    return {};
  }
  frame packet = frames_.take();
  if (!packet) {
    counts_.sends_delayed_no_frame.add();
    return {};
  }
  what.source_port = tuple.local.port;
  what.destination_port = tuple.remote.port;
  emit(what, packet.append(emitted_bytes(what)));
  return packet;
}

void emitter::finish(const four_tuple& tuple, flow_cache& cache, frame&& packet, ecn_field ecn,
                     instant now) {
  if (cache.checksum_seed == 0) {
    cache.checksum_seed = checksum_seed(tuple.local.address, tuple.remote.address);
    cache.headers.dscp = dscps_.of(tuple.local.port);
  }
  fill_checksum(packet, cache.checksum_seed, fills_checksums_);
  counts_.segments_out.add();
  if (sink_.output_cached(cache.headers, packet, ecn, now)) [[likely]]
    return;
  sink_.output_with(
      cache.headers,
      {tuple.local.address, tuple.remote.address, ip_protocol::tcp, std::move(packet), ecn}, now);
}

bool emitter::send(const four_tuple& tuple, flow_cache& cache, segment& what, const text& with,
                   instant now) {
  frame packet = begin(tuple, what, cache, with.size > with.mss);
  if (!packet) return false;
  if (with.size > with.mss) {
    packet.marks().segment_bytes = static_cast<std::uint16_t>(with.mss);
    for (std::uint32_t done = 0; done < with.size; done = packet.attached_bytes())
      packet.attach(with.queue.share(with.position + done, with.size - done));
    counts_.segments_out.add((with.size - 1) / with.mss);
  } else if (with.size > 0) {
    with.queue.read(with.position, packet.append(with.size));
  }
  counts_.sent_bytes.add(with.size);
  finish(tuple, cache, std::move(packet), what.ecn, now);
  return true;
}

bool emitter::send(const four_tuple& tuple, segment what, instant now) {
  flow_cache once;
  once.headers.is_transient = true;
  return send(tuple, once, what, now);
}

bool emitter::send(const four_tuple& tuple, flow_cache& cache, segment& what, instant now) {
  frame packet = begin(tuple, what, cache, false);
  if (!packet) return false;
  finish(tuple, cache, std::move(packet), what.ecn, now);
  return true;
}

void emitter::refuse(const four_tuple& tuple, const segment& arrived, instant now) {
  if (arrived.has(flag::rst)) return;
  if (resets_paid_at_ > now + limits::reset_burst_time || !sink_.admit_reset()) {
    counts_.resets_rate_limited.add();
    return;
  }
  resets_paid_at_ = std::max(resets_paid_at_, now) + limits::reset_time_fraction * send_cost_;
  segment reset;
  reset.flags = flag::rst;
  if (arrived.has(flag::ack)) {
    reset.seq = arrived.ack;
  } else {
    reset.flags = flag::rst | flag::ack;
    reset.ack = arrived.seq + arrived.length();
  }
  if (send(tuple, reset, now))
    counts_.resets_out.add();
  else
    counts_.replies_not_sent.add();
}

std::uint16_t emitter::mss(const four_tuple& tuple) const noexcept {
  const std::uint32_t headers =
      tuple.remote.address.is_v4() ? limits::headers_v4 : limits::headers_v6;
  const std::uint32_t packet = sink_.mtu();
  const std::uint32_t mss = packet > headers ? packet - headers : 0;
  return static_cast<std::uint16_t>(std::max(mss, limits::mss_floor));
}

}  // namespace wirebird::tcp
