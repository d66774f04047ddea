#include "dataplane/port/port_queue.hh"

#include "dataplane/port/offload/segmenter.hh"
#include "dataplane/port/offload/vlan_tag.hh"

#include <algorithm>
#include <array>
#include <utility>

#include <poll.h>
#include <rte_lcore.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

/// Sleep between polls of a driver that cannot wake us: latency against an idle core's heat.
constexpr duration blind_sleep = std::chrono::microseconds(100);

/// One receive() reads at most so much: it is still in the cache when the sessions parse it.
constexpr std::size_t coalesced_bytes_max = std::size_t{190} * 1024;
constexpr std::size_t coalesced_frames_max = 512;
/// Vector drivers round a request down to a multiple of this.
constexpr std::size_t receive_step = 8;

using send_end = driver_queue::send_end;

timespec to_timespec(duration length) noexcept {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(length);
  return {.tv_sec = seconds.count(), .tv_nsec = (length - seconds).count()};
}

}  // namespace

port_queue::port_queue(place at, const device_facts& device, frame_pool_dpdk& pool) noexcept
    : pool_(pool),
      place_(at),
      device_(device),
      coalescer_(at.memory, pool),
      wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  offered_.sends_attached_text = true;
  if (driver_ != nullptr) driver_->use_pool(pool);
}

port_queue::~port_queue() = default;

void port_queue::meet_thread() noexcept {
  // The main thread only polls until it has a DHCP lease; the worker comes later.
  thread_met_ = rte_lcore_id() != rte_get_main_lcore();
  // Gives the thread a frame cache. If DPDK has no place left the pool's ring does, more slowly.
  if (rte_lcore_id() == LCORE_ID_ANY) rte_thread_register();
}

std::size_t port_queue::receive(std::span<frame> into) noexcept {
  if (!thread_met_) [[unlikely]]
    meet_thread();
  if (place_.queue == nullptr) return 0;
  into = into.first(std::min(into.size(), burst_frames));
  std::size_t kept = 0;
  std::size_t frames = 0;
  std::size_t bytes = 0;
  // Coalescing frees places in the burst, so it reads on while the device has frames.
  for (std::size_t wanted = into.size(); wanted > 0;) {
    const std::size_t got = place_.queue->receive(into.subspan(kept, wanted), counts_);
    if (got == 0) {
      backlog_frames_ = 0;
      break;
    }
    // A driver may count the buffers of an LRO packet against the burst.
    const bool has_more =
        got == wanted || (device_.limits.lro && into[kept + got - 1].attached_bytes() > 0);
    peak_backlog_frames_ = std::max(peak_backlog_frames_, backlog_frames_ + got);
    backlog_frames_ = has_more ? backlog_frames_ + got : 0;
    const std::size_t ours = place_.vlan == 0 ? got : keep_own_vlan(into.subspan(kept, got));
    for (frame& one : into.subspan(kept, ours)) {
      if (vlan_tag::has_priority_tag(one.bytes())) [[unlikely]]
        vlan_tag::remove(one);
      bytes += one.size() + one.attached_bytes();
      if (place_.trusts_checksums) one.marks() = {.checksums_verified = true};
    }
    frames += ours;
    const bool is_lone = frames == 1 && !has_more;
    kept = is_lone ? 1 : coalescer_.add(into.first(kept + ours), kept);
    if (!has_more || ours < got || frames >= coalesced_frames_max || bytes >= coalesced_bytes_max)
      break;
    wanted = (into.size() - kept) / receive_step * receive_step;
  }
  if (frames > 0) {
    coalescer_.finish(into);
    counts_.received.add(frames);
    counts_.received_coalesced.add(frames - kept);
    counts_.received_bytes.add(bytes);
  }
  if (place_.arp == nullptr) return kept;
  const std::size_t copies = place_.arp->receive(into.subspan(kept), pool_);
  counts_.received.add(copies);
  return kept + copies;
}

ring_reading port_queue::read_receive_ring() noexcept {
  const std::uint64_t drops = lost_.missed.value();
  std::uint64_t peak = std::exchange(peak_backlog_frames_, 0);
  // Frames keep arriving while a backlog is read.
  if (device_.receive_ring_frames != 0) peak = std::min(peak, device_.receive_ring_frames);
  return {peak, drops - std::exchange(reported_drops_, drops)};
}

/// Moves the frames of our VLAN to the front, without their tags. returns: how many.
std::size_t port_queue::keep_own_vlan(std::span<frame> received) noexcept {
  std::size_t kept = 0;
  for (frame& each : received) {
    frame one = std::move(each);
    const unsigned stripped = one.marks().stripped_vlan;
    if ((stripped != 0 ? stripped : vlan_tag::vlan_of(one.bytes())) != place_.vlan) continue;
    if (stripped == 0) vlan_tag::remove(one);
    received[kept++] = std::move(one);
  }
  counts_.received_other_vlan.add(received.size() - kept);
  return kept;
}

bool port_queue::is_sendable(const frame& one) const noexcept {
  return one && one.size() >= ethernet_bytes && one.size() <= ethernet_bytes + offered_.mtu &&
         (place_.vlan == 0 || one.headroom() >= vlan_tag::bytes);
}

bool port_queue::fills_checksums(const tcp_layout& layout) const noexcept {
  return offered_.fills_checksums && (!layout.is_ipv6 || device_.limits.ipv6_checksums);
}

bool port_queue::has_tso_for(const frame& large, const tcp_layout& layout) const noexcept {
  const offload_limits& limits = device_.limits;
  const std::uint16_t mss = large.marks().segment_bytes;
  return offered_.segments_tcp && fills_checksums(layout) && (!layout.is_ipv6 || limits.ipv6_tso) &&
         limits.tso_buffers_max >= 4 && mss >= limits.tso_mss_min && mss <= limits.tso_mss_max &&
         large.attached_bytes() > mss;
}

std::size_t port_queue::send(std::span<frame> from) noexcept {
  if (place_.queue == nullptr) return 0;
  std::span<frame> rest = from;
  for (bool segments_first = false; !rest.empty();) {
    const send_end end = send_burst(rest, segments_first);
    if (end == send_end::full) {
      counts_.send_queue_full.add();
      break;
    }
    segments_first = end == send_end::refused;
  }
  return from.size() - rest.size();
}

/// Fills leaving_ from the front of `frames`. It moves the frames that leave as they are, and
/// leaves those in place that it segments. returns: the number of packets.
[[gnu::flatten]] std::size_t port_queue::stage(std::span<frame> frames,
                                               bool segments_first) noexcept {
  std::size_t count = 0;
  for (frame& one : frames) {
    if (count == burst_limit_ || !is_sendable(one)) break;
    const bool is_large = one.attached_bytes() > 0;
    tcp_layout layout;
    if (is_large || one.marks().offload_checksums)
      layout = tcp_layout_of(one.bytes()).value_or(tcp_layout{});
    if (is_large) {
      check(layout.tcp_at != 0 && one.marks().segment_bytes > 0, "payload without TCP headers");
      if ((segments_first && count == 0) || !has_tso_for(one, layout)) {
        if (!stage_segments(one, layout, count)) break;
        continue;
      }
    }
    leaving_packet& packet = leaving_[count++];
    packet.data = std::move(one);
    packet.layout = layout;
    packet.cut_bytes = 0;
    finish_staging(packet);
  }
  return count;
}

/// returns: whether all segments of the frame found a place.
[[gnu::noinline]] bool port_queue::stage_segments(const frame& large, const tcp_layout& layout,
                                                  std::size_t& count) noexcept {
  segmenter segments(large, layout);
  while (!segments.is_done() && count < burst_limit_) {
    leaving_packet& packet = leaving_[count];
    packet.data = pool_.take();
    if (!packet.data) break;
    packet.layout = segments.write_next(packet.data);
    packet.cut_bytes = packet.layout.payload_bytes;
    finish_staging(packet);
    ++count;
  }
  return segments.is_done();
}

/// Computes the checksums that the device will not, and adds the VLAN tag.
void port_queue::finish_staging(leaving_packet& packet) const noexcept {
  if (packet.needs_checksum() && !fills_checksums(packet.layout)) {
    finish_ip_header(packet.data.writable(), packet.layout);
    finish_tcp_checksum(packet.data.writable(), packet.layout);
    packet.layout = {};
  }
  packet.counted_bytes = packet.data.size() + packet.data.attached_bytes();
  packet.counts_as_large = packet.is_large();
  if (place_.vlan == 0) return;
  vlan_tag::insert(packet.data, place_.vlan);
  packet.tag_bytes = vlan_tag::bytes;
}

/// Returns unsent frames to the places that stage() took them from, and frees unsent segments.
void port_queue::unstage(std::span<leaving_packet> unsent, std::span<frame> into) noexcept {
  auto hole = into.begin();
  for (leaving_packet& packet : unsent) {
    frame one = std::move(packet.data);
    if (packet.cut_bytes > 0) continue;
    if (place_.vlan != 0) vlan_tag::remove(one);
    while (*hole) ++hole;
    *hole = std::move(one);
  }
}

/// Removes from the front of `rest` what has left or never can.
/// returns: `refused` if the next frame is a large segment that has to be segmented in software.
send_end port_queue::send_burst(std::span<frame>& rest, bool segments_first) noexcept {
  const auto remove_first = [&rest] {
    rest.front() = frame();
    rest = rest.subspan(1);
  };
  const auto packets = std::span(leaving_).first(stage(rest, segments_first));
  if (packets.empty()) {
    if (is_sendable(rest.front())) return send_end::full;  // no frame for a segment
    remove_first();
    counts_.send_invalid_length.add();
    return send_end::done;
  }
  const auto [taken, end, partial_bytes] = place_.queue->send(packets, counts_);
  std::uint32_t sent_of_first = 0;  // attached bytes of rest.front()
  std::uint64_t bytes = partial_bytes;
  for (const leaving_packet& sent : packets.first(taken)) {
    bytes += sent.counted_bytes;
    if (sent.counts_as_large) counts_.sent_large.add();
    if (sent.cut_bytes > 0) {
      counts_.sent_segmented.add();
      sent_of_first += sent.cut_bytes;
      if (sent_of_first < rest.front().attached_bytes()) continue;
      sent_of_first = 0;
    }
    remove_first();
  }
  counts_.sent.add(taken + (partial_bytes > 0 ? 1 : 0));
  counts_.sent_bytes.add(bytes);
  if (partial_bytes > 0) counts_.sent_large.add();
  const bool refuses_tso = end == send_end::refused && packets[taken].is_large();
  if (taken < packets.size()) unstage(packets.subspan(taken), rest);
  if (sent_of_first + partial_bytes > 0) skip_payload(rest.front(), sent_of_first + partial_bytes);
  burst_limit_ = end == send_end::full ? 1 : std::min(2 * burst_limit_, burst_frames);
  if (end != send_end::refused) return end;
  if (refuses_tso) return send_end::refused;  // the driver's queue counts it, once it is certain
  counts_.send_refused.add();
  remove_first();
  return send_end::done;
}

bool port_queue::give_back() noexcept {
  if (driver_ != nullptr) driver_->release_lent_blocks();
  return true;
}

void port_queue::wait(duration longest) noexcept {
  if (place_.queue != nullptr && !place_.queue->prepare_to_sleep()) return;
  const int packets = place_.queue != nullptr ? place_.queue->descriptor() : -1;
  const bool is_told = packets >= 0 || place_.queue == nullptr;
  const duration length = is_told ? longest : std::min(longest, blind_sleep);
  const timespec timeout = to_timespec(std::max(length, duration::zero()));
  // A negative descriptor is passed over.
  const int arp = place_.arp != nullptr ? place_.arp->descriptor() : -1;
  std::array<pollfd, 4> descriptors{{{.fd = packets, .events = POLLIN, .revents = 0},
                                     {.fd = wake_.get(), .events = POLLIN, .revents = 0},
                                     {.fd = arp, .events = POLLIN, .revents = 0},
                                     {.fd = guest_, .events = POLLIN, .revents = 0}}};
  ppoll(descriptors.data(), descriptors.size(), &timeout, nullptr);
  // An error is always ready to be read: the interface behind the descriptor was deleted.
  if ((descriptors[0].revents & (POLLERR | POLLHUP | POLLNVAL)) != 0) place_.queue = nullptr;
  if (descriptors[1].revents == 0) return;
  std::uint64_t times = 0;
  static_cast<void>(!read(wake_.get(), &times, sizeof times));
}

void port_queue::wake() noexcept {
  const std::uint64_t once = 1;
  static_cast<void>(!write(wake_.get(), &once, sizeof once));
}

}  // namespace wirebird::port
