#include "perf/ice/network.hh"

#include "dataplane/base/bytes.hh"

#include <algorithm>
#include <utility>

namespace wirebird::ice {

namespace {

constexpr nanoseconds wire_round_trip{10'000};
constexpr nanoseconds completion_delay{1'000};
/// A receiver with GRO acknowledges this much at a time.
constexpr std::size_t coalesced_bytes_max = 12 * segment_bytes_max;
/// A sender with TSO keeps the wire for this long.
constexpr unsigned segments_in_row_max = 23;

nanoseconds time_on_wire(std::size_t payload_bytes) {
  constexpr std::size_t gap_and_crc_bytes = 24;
  const std::size_t frames = 1 + payload_bytes / (segment_bytes_max + 1);
  return nanoseconds((payload_bytes + frames * (headers_bytes + gap_and_crc_bytes)) * 8 /
                     network::bits_per_ns);
}

std::uint32_t take_front(std::deque<std::uint32_t>& queue) {
  const std::uint32_t first = queue.front();
  queue.pop_front();
  return first;
}

}  // namespace

network::network(clients& load, rings& nic, bool is_bare)
    : load_(load), nic_(nic), is_bare_(is_bare), connections_(load.size()) {}

network::counts network::take_counts() noexcept {
  return std::exchange(counts_, {});
}

void network::transmit(nanoseconds now) {
  outbound_time_ = std::max(outbound_time_, now);
  for (auto buffers = nic_.next_sent(); !buffers.empty(); buffers = nic_.next_sent()) {
    const std::uint8_t* const frame = as_bytes(buffers.front()).data();
    if (const auto header = read_segment(frame))
      carry(*header, buffers);
    else if (const auto address = read_arp_request(frame))
      arp_requests_.push_back(*address);
    nic_.complete_at(outbound_time_ + completion_delay);
  }
}

void network::carry(segment_header header, std::span<const std::string_view> buffers) {
  if (header.is_end) fail("the server has closed a connection");
  connection& own = connections_.at(header.client);
  if (header.is_syn) own.inspected = ++header.seq;
  const std::uint32_t repeated = own.inspected - header.seq;
  if (static_cast<std::int32_t>(repeated) < 0) fail("a packet was lost on its way to the NIC");
  std::size_t skipped = header.size + repeated;
  std::size_t fresh = 0;
  std::size_t plain = 0;
  for (const std::string_view buffer : buffers) {
    if (skipped < buffer.size()) {
      fresh += buffer.size() - skipped;
      plain += load_.inspect(header.client, buffer.substr(skipped));
    }
    skipped -= std::min(skipped, buffer.size());
  }
  ++counts_.packets_out;
  if (skipped < repeated) {
    ++counts_.retransmissions;
    own.owes_ack = true;
    acks_.push_back(header.client);
  }
  do {
    const std::size_t part = std::min(fresh, coalesced_bytes_max);
    fresh -= part;
    header.seq = own.inspected += static_cast<std::uint32_t>(part);
    outbound_time_ += time_on_wire(part);
    in_flight_.push_back({outbound_time_ + wire_round_trip, header, fresh == 0 ? plain : 0});
  } while (fresh > 0);
}

void network::on_arrival(const arrival& next) {
  const segment_header& header = next.header;
  load_.on_delivered(header.client, next.plain_bytes,
                     load_.is_wire_timed() ? next.time : next.time - wire_round_trip);
  if (is_bare_) return;
  connection& own = connections_[header.client];
  own.window_end = header.ack + (std::uint32_t{header.window} << own.window_shift);
  if (header.is_syn) own.window_shift = header.window_shift;
  own.ts_recent = header.server_time;
  if (!load_.output(header.client).empty()) enqueue(header.client);
  if (std::exchange(own.rcv_nxt, header.seq) == header.seq) return;
  // As in Linux, a client that also sends delays its ACK until a second segment arrives.
  if (std::exchange(own.owes_ack, true) || !load_.is_sender(header.client))
    acks_.push_back(header.client);
}

void network::advance(nanoseconds now) {
  nic_.report_completions(now);
  if (inbound_time_ == nanoseconds::zero()) inbound_time_ = now;
  while (inbound_time_ < now) {
    for (; !in_flight_.empty() && in_flight_.front().time <= inbound_time_; in_flight_.pop_front())
      on_arrival(in_flight_.front());
    if (nic_.free_buffer() == nullptr) {
      ++counts_.full_rings;
      inbound_time_ = now;
    } else if (!send_next()) {
      inbound_time_ =
          std::min({now, load_.probe_due(), in_flight_.empty() ? now : in_flight_.front().time});
    }
  }
}

void network::enqueue(std::uint32_t client) {
  if (!std::exchange(connections_[client].is_queued, true)) senders_.push_back(client);
}

bool network::send_next() {
  // The quiet client takes the next free place on the wire, as another host would.
  if (load_.probe_due() <= inbound_time_ && send_data(load_.send_probe())) return true;
  if (!arp_requests_.empty()) {
    nic_.receive(write_arp_reply(nic_.free_buffer(), take_front(arp_requests_)));
    return true;
  }
  while (!acks_.empty()) {
    const std::uint32_t client = take_front(acks_);
    if (!connections_[client].owes_ack) continue;
    if (!send_data(client)) send_segment(client, {});
    return true;
  }
  if (const auto client = load_.next_to_connect()) {
    send_segment(*client, {}, true);
    return true;
  }
  while (const auto client = load_.next_to_send()) enqueue(*client);
  while (!senders_.empty()) {
    const bool yields = segments_in_row_++ == segments_in_row_max;
    if (!yields && send_data(senders_.front())) return true;
    segments_in_row_ = 0;
    const std::uint32_t client = take_front(senders_);
    connections_[client].is_queued = false;
    if (yields) enqueue(client);
  }
  return false;
}

bool network::send_data(std::uint32_t client) {
  const connection& own = connections_[client];
  const std::string_view payload = load_.output(client).substr(0, segment_bytes_max);
  const auto window = static_cast<std::int32_t>(own.window_end - own.snd_nxt);
  if (payload.empty() || (!is_bare_ && window < std::ssize(payload))) return false;
  send_segment(client, payload);
  load_.on_sent(client, payload.size());
  return true;
}

void network::send_segment(std::uint32_t client, std::string_view payload, bool is_syn) {
  connection& own = connections_[client];
  const auto time_ms = static_cast<std::uint32_t>(inbound_time_ / std::chrono::milliseconds(1));
  nic_.receive(write_segment(nic_.free_buffer(),
                             {client, own.snd_nxt, own.rcv_nxt, own.ts_recent, is_syn}, time_ms,
                             payload));
  own.snd_nxt += is_syn ? 1 : static_cast<std::uint32_t>(payload.size());
  own.owes_ack = false;
  inbound_time_ += time_on_wire(payload.size());
  ++counts_.packets_in;
}

}  // namespace wirebird::ice
