#include "tests/simulator/network/nic.hh"

#include "dataplane/base/poison.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>

namespace wirebird::simulator {

namespace {

/// The preamble, the frame check sequence and the gap between frames.
constexpr std::size_t frame_overhead_bytes = 24;
/// A busy NIC moves frames in batches at this interval.
constexpr duration batch_interval = 2us;
// As in port_queue.cc.
constexpr std::size_t coalesced_frames_max = 512;
constexpr std::size_t coalesced_bytes_max = std::size_t{190} * 1024;

steering::toeplitz::key any_key(random& choices) {
  steering::toeplitz::key made;
  for (std::uint8_t& each : made) each = static_cast<std::uint8_t>(choices.below(256));
  return made;
}

steering::flow_director any_director(random& choices, std::uint8_t host, unsigned workers) {
  steering::toeplitz::key key = any_key(choices);
  while (workers > 1 && !steering::toeplitz::spreads_ports(key)) key = any_key(choices);
  return {key, {address_of(host), address_of(host, true)}, workers};
}

}  // namespace

frame lazy_frame_pool::take() noexcept {
  if (available() == 0) return {};
  if (free_.empty()) {
    block& made = blocks_.emplace_back();
    made.bytes = made.memory.data();
    made.capacity = sizeof made.memory;
    made.home = this;
    free_.push_back(&made);
  }
  frame_buffer& head = *free_.back();
  free_.pop_back();
  unpoison(head.bytes, head.capacity);
  head.references = 1;
  head.offset = frame_headroom_bytes;
  head.length = 0;
  head.marks = {};
  return frame(head);
}

std::size_t lazy_frame_pool::available() const noexcept {
  return worker::frames_per_queue - in_use();
}

void lazy_frame_pool::recycle(buffer& head) noexcept {
  poison(head.bytes, head.capacity);
  free_.push_back(static_cast<frame_buffer*>(&head));
}

nic_queue::nic_queue(nic& device, queue_owner& owner, arena& memory)
    : device_(device), owner_(owner), coalescer_(&memory, pool_) {
  if (device.queues_.size() < device.queue_count_) device.queues_.push_back(this);
}

std::size_t nic_queue::receive(std::span<frame> into) noexcept {
  owner_.before_receive();
  into = into.first(std::min(into.size(), burst_frames));
  std::size_t kept = 0;
  std::size_t taken = 0;
  std::size_t bytes = 0;
  while (!receive_ring_.empty() && kept < into.size() && taken < coalesced_frames_max &&
         bytes < coalesced_bytes_max) {
    std::size_t end = kept;
    for (; end < into.size() && !receive_ring_.empty(); receive_ring_.pop_front(), ++taken)
      bytes += (into[end++] = std::move(receive_ring_.front())).size();
    kept = coalescer_.add(into.first(end), kept);
  }
  if (taken > 0) coalescer_.finish(into);
  received_frames.add(taken);
  return kept;
}

std::size_t nic_queue::send(std::span<frame> from) noexcept {
  const std::size_t count = std::min(from.size(), device_.wire.send_ring - send_ring_.size());
  if (count == 0) return 0;
  sent_packets.add(count);
  const instant posted = owner_.local_time();
  for (frame& each : from.first(count)) send_ring_.emplace_back(posted, std::move(each));
  device_.wake_at(posted);
  return count;
}

std::optional<std::size_t> nic_queue::unsent_bytes() noexcept {
  if (device_.wire.unreported_packets >= device_.wire.send_ring) return std::nullopt;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i + device_.wire.unreported_packets < send_ring_.size(); ++i)
    bytes += send_ring_[i].second.size() + send_ring_[i].second.attached_bytes();
  return bytes;
}

mac_address nic_queue::mac() const noexcept {
  return {{2, 0, 0, 0, 0, device_.number}};
}

const port_capabilities& nic_queue::capabilities() const noexcept {
  static constexpr port_capabilities offloads{.verifies_checksums = true,
                                              .fills_checksums = true,
                                              .segments_tcp = true,
                                              .sends_attached_text = true};
  return offloads;
}

void nic_queue::wait(duration) noexcept {
  if (receive_ring_.empty()) owner_.on_sleep();
}

bool nic_queue::give_back() noexcept {
  receive_ring_.clear();
  send_ring_.clear();
  return true;
}

nic::nic(timeline& time, ethernet& network, const wire_options& options, unsigned workers,
         unsigned queues)
    : actor(time),
      number(network.attach(*this)),
      director(any_director(time.choices, number, workers)),
      wire(options),
      switch_(network),
      queue_count_(queues) {}

duration nic::time_for(std::size_t bytes) const {
  return duration((bytes + frame_overhead_bytes) * 1'000'000'000 / wire.bytes_per_second);
}

void nic::enqueue(wire_frame& sent, instant time) {
  arriving_.emplace(time + wire.delay, ++arrivals_, &sent);
  wake_at(std::max(time + wire.delay, receives_from_));
}

void nic::run(instant now) {
  const instant next_arrival = receive_due(now);
  wake_at(std::max(std::min(next_arrival, send_due(now)), now + batch_interval));
}

instant nic::receive_due(instant now) {
  while (!arriving_.empty()) {
    const auto [entered, sequence, next] = arriving_.top();
    const instant begin = std::max(entered, receives_from_);
    if (begin > now) return begin;
    arriving_.pop();
    if (!is_plugged) {
      switch_.release(*next);
      continue;
    }
    if (begin > entered && begin - entered > time_for(wire.switch_buffer_bytes)) {
      switch_.drop(*next);
      continue;
    }
    receives_from_ = begin + time_for(next->size);
    nic_queue& queue =
        *queues_[queue_count_ == 1 ? 0 : director.of(next->bytes()).worker % queue_count_];
    frame filled = queue.receive_ring_.size() < wire.receive_ring ? queue.pool_.take() : frame();
    if (!filled) {
      ++ring_drops;
      switch_.drop(*next);
      continue;
    }
    std::copy_n(next->data.data(), next->size, filled.append(next->size).data());
    filled.marks().checksums_verified = true;
    queue.receive_ring_.push_back(std::move(filled));
    if (queue.receive_ring_.size() == 1) queue.wake();
    switch_.release(*next);
  }
  return never;
}

instant nic::send_due(instant now) {
  instant next = never;
  for (std::size_t idle = 0; idle < queues_.size(); ++idle) {
    if (sends_from_ > now + batch_interval) return sends_from_;
    nic_queue& queue = *queues_[next_queue_++ % queues_.size()];
    if (queue.send_ring_.empty()) continue;
    if (const instant posted = queue.send_ring_.front().first; posted > now) {
      next = std::min(next, posted);
      continue;
    }
    sends_from_ = std::max(sends_from_, now);
    if (is_plugged) transmit(queue.send_ring_.front().second);
    if (queue.send_ring_.size() == wire.send_ring) queue.wake();
    queue.send_ring_.pop_front();
    idle = SIZE_MAX;  // the count of idle queues starts again
  }
  return next;
}

void nic::transmit(const frame& packet) {
  std::uint32_t left = packet.attached_bytes();
  const slice* piece = packet.attached().data();
  std::uint32_t offset = 0;
  do {
    wire_frame& sent = switch_.allocate();
    std::copy_n(packet.bytes().data(), packet.size(), sent.data.data());
    sent.size = packet.size();
    if (left > 0) {
      const std::uint32_t limit = packet.marks().segment_bytes;
      const std::uint32_t payload = limit == 0 ? left : std::min(left, limit);
      const std::uint32_t end = sent.size + payload;
      check(end <= sent.data.size(), "a segment fits the MTU");
      while (sent.size < end) {
        const std::uint32_t count = std::min(end - sent.size, piece->size() - offset);
        std::copy_n(piece->data() + offset, count, &sent.data[sent.size]);
        sent.size += count;
        offset = (offset + count) % piece->size();
        if (offset == 0) ++piece;
      }
      const std::uint32_t tcp_at = port::plain_tcp_at(packet.bytes());
      port::finish_ip_header(sent.bytes(),
                             {tcp_at, packet.size(), payload, tcp_at == port::tcp_at_ipv6});
      std::uint8_t* const sequence = &sent.data[tcp_at + port::field::tcp_sequence];
      store_be32(sequence, load_be32(sequence) + packet.attached_bytes() - left);
      left -= payload;
      if (left > 0)
        sent.data[tcp_at + port::field::tcp_flags] &=
            static_cast<std::uint8_t>(~(port::tcp_flag::fin | port::tcp_flag::psh));
    }
    sends_from_ += time_for(sent.size);
    switch_.forward(sent, sends_from_ + wire.delay);
  } while (left > 0);
}

}  // namespace wirebird::simulator
