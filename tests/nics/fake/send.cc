// From the server to the wire: the driver's checks, the hardware's rules for descriptors, checksums
// and TSO.
#include "tests/nics/fake/device.hh"

#include <algorithm>
#include <bit>

#include <rte_errno.h>
#include <rte_log.h>
#include <unistd.h>

namespace wirebird::fake {

namespace {

bool asks_for(const rte_mbuf& packet, std::uint64_t flag) {
  return (packet.ol_flags & flag) != 0;
}

view bytes_in(const rte_mbuf& buffer) {
  return {static_cast<const std::uint8_t*>(buffer.buf_addr) + buffer.data_off, buffer.data_len};
}

bytes gather(const rte_mbuf& packet) {
  bytes all;
  for (const rte_mbuf* each = &packet; each != nullptr; each = each->next) {
    const view part = bytes_in(*each);
    all.insert(all.end(), part.begin(), part.end());
  }
  return all;
}

/// What a driver's tx_prepare looks for. returns: null if all is well.
const char* fault_of_limits(const profile& is, const rte_mbuf& packet) {
  const bool is_tso = asks_for(packet, RTE_MBUF_F_TX_TCP_SEG);
  if (packet.nb_segs > (is_tso ? is.chain_max : std::min(is.chain_max, is.segment_chain_max)))
    return "too many buffers";
  if (is.prepare == preparation::intel && packet.pkt_len < 17)  // ICE_TX_MIN_PKT_LEN
    return "a frame that is too short";
  if (is_tso && (packet.tso_segsz < is.mss_min || packet.tso_segsz > is.mss_max))
    return "an MSS that TSO does not support";
  if (asks_for(packet, RTE_MBUF_F_TX_IPV6) &&
      ((is_tso && !is.ipv6_tso) || (asks_for(packet, RTE_MBUF_F_TX_L4_MASK) && !is.ipv6_checksums)))
    return "an offload that the device lacks for IPv6";
  return nullptr;
}

const char* fault_of_buffer(const device& nic, const rte_mbuf& buffer) {
  const view data = bytes_in(buffer);
  if (data.empty()) return "an empty buffer";
  if (data.size() > nic.is.buffer_bytes_max) return "a buffer too long for a descriptor";
  const auto address = reinterpret_cast<std::uintptr_t>(data.data());
  if (rte_mbuf_data_iova(&buffer) != address + nic.io_offset)
    return "a buffer with a wrong IO address";
  if (rte_mem_virt2memseg_list(data.data()) != nullptr && !RTE_MBUF_HAS_EXTBUF(&buffer) &&
      rte_mem_virt2memseg_list(data.data())->external == 0)
    return nullptr;
  if (!nic.is.buffers_may_cross_pages && address % 4096 + data.size() > 4096)
    return "an external buffer that crosses a page";
  const bool is_mapped = std::ranges::any_of(nic.mapped_for_dma, [&](view range) {
    return data.data() >= range.data() && data.data() + data.size() <= range.data() + range.size();
  });
  return is_mapped ? nullptr : "a buffer that is not mapped for DMA";
}

/// The most buffers that one segment of a TSO packet draws from, with that of the headers.
std::size_t buffers_per_segment(const rte_mbuf& packet, std::size_t header_bytes) {
  std::vector<std::size_t> counts(packet.pkt_len / packet.tso_segsz + 1, 1);
  std::size_t begin = 0;
  for (const rte_mbuf* each = &packet; each != nullptr; each = each->next) {
    const std::size_t end = begin + each->data_len - (each == &packet ? header_bytes : 0);
    if (end > begin)
      for (std::size_t i = begin / packet.tso_segsz; i <= (end - 1) / packet.tso_segsz; ++i)
        ++counts[i];
    begin = end;
  }
  return std::ranges::max(counts);
}

const char* fault_of_offloads(const device& nic, const rte_mbuf& packet, view frame) {
  const std::uint64_t granted = nic.conf.txmode.offloads;
  const bool is_tso = asks_for(packet, RTE_MBUF_F_TX_TCP_SEG);
  const bool fills_tcp = is_tso || asks_for(packet, RTE_MBUF_F_TX_L4_MASK);
  const bool fills_ip = asks_for(packet, RTE_MBUF_F_TX_IP_CKSUM);
  if ((is_tso && (granted & RTE_ETH_TX_OFFLOAD_TCP_TSO) == 0) ||
      (fills_tcp && (granted & RTE_ETH_TX_OFFLOAD_TCP_CKSUM) == 0) ||
      (fills_ip && (granted & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM) == 0) ||
      (packet.nb_segs > 1 && (granted & RTE_ETH_TX_OFFLOAD_MULTI_SEGS) == 0))
    return "an offload that was not configured";
  if (!fills_tcp && !fills_ip) return nullptr;
  const auto at = layout::of(frame);
  if (!at || packet.l2_len != at->ip_at || packet.l3_len != at->ip_end - at->ip_at ||
      !asks_for(packet, at->is_ipv6 ? RTE_MBUF_F_TX_IPV6 : RTE_MBUF_F_TX_IPV4))
    return "a descriptor that does not describe the IP header";
  if (fills_ip && (at->is_ipv6 || get16(frame, at->ip_at + 10) != 0))
    return "an IP checksum field that is not zero";
  if (fills_tcp && (!at->is_tcp() || packet.data_len < at->payload_at))
    return "headers that do not lie in the first buffer";
  if (!is_tso) return nullptr;
  if (packet.l4_len != at->payload_at - at->ip_end) return "a wrong length of the TCP header";
  if (!at->is_ipv6 && !fills_ip && (granted & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM) != 0)
    return "TSO without IP checksums";
  if (packet.pkt_len - at->ip_at > 0xffff) return "a TSO packet above 64 KiB";
  if (packet.pkt_len > nic.is.tso_bytes_max) return "a TSO packet above the limit of the host";
  if (buffers_per_segment(packet, at->payload_at) > nic.is.segment_chain_max)
    return "a segment from too many buffers";
  return nullptr;
}

const char* fault_of_descriptors(const device& nic, const rte_mbuf& packet, view frame) {
  std::size_t buffers = 0;
  for (const rte_mbuf* each = &packet; each != nullptr; each = each->next, ++buffers)
    if (const char* const fault = fault_of_buffer(nic, *each)) return fault;
  if (buffers != packet.nb_segs || frame.size() != packet.pkt_len)
    return "a chain that disagrees with nb_segs or pkt_len";
  if (const char* const fault = fault_of_limits(nic.is, packet)) return fault;
  return fault_of_offloads(nic, packet, frame);
}

/// Judges a frame as its receiver would.
void put_on_wire(const device& nic, bytes frame) {
  const std::uint16_t vlan = get16(frame, 12) == 0x8100 ? get16(frame, 14) : 0;
  if (vlan != nic.wire_vlan) return violation("a frame of VLAN " + std::to_string(vlan));
  if (vlan != 0) frame.erase(frame.begin() + 12, frame.begin() + 12 + tag_size);
  if (frame.size() > ethernet_size + nic.hardware_mtu)
    return violation("a frame of " + std::to_string(frame.size()) + " bytes, above the MTU");
  if (const auto at = layout::of(frame)) {
    if (!at->has_good_ip_checksum(frame)) return violation("a wrong IP checksum on the wire");
    if (at->is_tcp() && !at->has_good_tcp_checksum(frame))
      return violation("a wrong TCP checksum on the wire");
  }
  if (nic.passes_traffic() && !nic.is_hung)
    static_cast<void>(!write(nic.wire, frame.data(), frame.size()));
}

void segment(const device& nic, view packet, const layout& at, std::size_t mss) {
  std::uint16_t base = get16(packet, at.ip_end + 16);
  if (nic.is.tcp_seed == seed::ignored) base = at.pseudo_sum(packet, 0);
  if (nic.is.tcp_seed == seed::with_length)
    base = sum_of({}, base + 0xffffU - (packet.size() - at.ip_end));
  const view headers = packet.first(at.payload_at);
  const view payload = packet.subspan(at.payload_at);
  for (std::size_t offset = 0; offset < payload.size(); offset += mss) {
    const view part = payload.subspan(offset, std::min(mss, payload.size() - offset));
    bytes frame(headers.begin(), headers.end());
    frame.insert(frame.end(), part.begin(), part.end());
    at.put_length(frame);
    if (!at.is_ipv6) put16(frame, at.ip_at + 4, get16(frame, at.ip_at + 4) + offset / mss);
    at.put_ip_checksum(frame);
    put32(frame, at.ip_end + 4, get32(frame, at.ip_end + 4) + offset);
    if (offset + mss < payload.size()) frame[at.ip_end + 13] &= 0xf6;  // no PSH and no FIN
    at.put_tcp_checksum(frame, sum_of({}, base + frame.size() - at.ip_end));
    put_on_wire(nic, std::move(frame));
  }
}

void transmit_as(device& nic, const rte_mbuf& packet, bytes frame) {
  if (const char* const fault = fault_of_descriptors(nic, packet, frame)) return violation(fault);
  if (const auto at = layout::of(frame)) {
    if (asks_for(packet, RTE_MBUF_F_TX_TCP_SEG)) {
      ++nic.tso_packets;
      return segment(nic, frame, *at, packet.tso_segsz);
    }
    if (asks_for(packet, RTE_MBUF_F_TX_IP_CKSUM)) at->put_ip_checksum(frame);
    // The length is that of the IP header, because a short frame ends with padding.
    if (asks_for(packet, RTE_MBUF_F_TX_L4_MASK))
      at->put_tcp_checksum(frame, nic.is.tcp_seed == seed::ignored
                                      ? at->pseudo_sum(frame, at->end - at->ip_end)
                                      : get16(frame, at->ip_end + 16));
  }
  put_on_wire(nic, std::move(frame));
}

void write_seed(rte_mbuf& packet) {
  const view headers = bytes_in(packet);
  const auto at = layout::of(headers);
  if (!at || !at->is_tcp() || !asks_for(packet, RTE_MBUF_F_TX_L4_MASK | RTE_MBUF_F_TX_TCP_SEG))
    return;
  const std::uint16_t sum =
      at->pseudo_sum(headers, asks_for(packet, RTE_MBUF_F_TX_TCP_SEG) ? 0 : at->end - at->ip_end);
  auto* const field =
      static_cast<std::uint8_t*>(packet.buf_addr) + packet.data_off + at->ip_end + 16;
  field[0] = static_cast<std::uint8_t>(sum >> 8);
  field[1] = static_cast<std::uint8_t>(sum);
}

/// Whether the test wants the burst to end at this packet, without an error.
bool is_held_back(const rte_mbuf& packet) {
  static const int silent_chain_max = number_in("FAKE_NIC_SILENT_CHAIN_MAX", UINT16_MAX);
  static std::atomic<int> full_bursts{number_in("FAKE_NIC_FULL_BURSTS", 0)};
  return packet.nb_segs > silent_chain_max ||
         (packet.nb_segs > 1 && full_bursts > 0 && full_bursts-- > 0);
}

/// As a bond does whose member for half of the ports is full, it moves that member's packets to the
/// end. returns: the number of the others.
std::uint16_t pass_over_busy_member(std::span<rte_mbuf*> packets) {
  const auto has_room = [](const rte_mbuf* packet) {
    const auto at = layout::of(bytes_in(*packet));
    return !at || !at->is_tcp() || std::popcount(get16(bytes_in(*packet), at->ip_end + 2)) % 2 == 0;
  };
  static std::atomic<bool> has_reported{false};
  if (!std::ranges::is_partitioned(packets, has_room) && !has_reported.exchange(true))
    say("a packet was overtaken");
  return static_cast<std::uint16_t>(
      // NOLINTNEXTLINE(bugprone-nondeterministic-pointer-iteration-order): compares no addresses
      std::stable_partition(packets.begin(), packets.end(), has_room) - packets.begin());
}

/// gve relies on rte_pktmbuf_read() to copy the payload of a TSO chain, which it does only if that
/// lies in several buffers.
void pass_through_fifo(send_queue& queue, const rte_mbuf& packet, bytes& frame) {
  if (!asks_for(packet, RTE_MBUF_F_TX_TCP_SEG) || packet.nb_segs == 1) return;
  const auto headers = static_cast<std::uint32_t>(packet.l2_len + packet.l3_len + packet.l4_len);
  const std::uint32_t size = packet.pkt_len - headers;
  queue.fifo.resize(std::max<std::size_t>(queue.fifo.size(), size));
  if (rte_pktmbuf_read(&packet, headers, size, queue.fifo.data()) != queue.fifo.data())
    violation("the earlier content of the FIFO is sent as payload");
  std::copy_n(queue.fifo.begin(), size, frame.begin() + headers);
}

/// The device completes only a few descriptors between two bursts, so that its ring fills.
void complete_slowly(send_queue& queue) {
  constexpr std::size_t descriptors_per_burst = 8;
  if (queue.descriptors_used > queue.ring_size / 2U)
    free_sent(queue, queue.descriptors_used - descriptors_per_burst);
}

void count_until_report(send_queue& queue, const rte_mbuf& packet, std::size_t packets_per_report) {
  queue.unreported_descriptors +=
      packet.nb_segs + (asks_for(packet, RTE_MBUF_F_TX_TCP_SEG) ? 1U : 0U);
  if (queue.unreported_descriptors >= queue.ring_size)
    violation("the send ring is full before the driver asks for its descriptors");
  if (++queue.unreported_packets == packets_per_report)
    queue.unreported_packets = queue.unreported_descriptors = 0;
}

void report_longest_chain(const rte_mbuf& packet) {
  static std::atomic<std::uint16_t> longest{1};
  if (packet.nb_segs <= longest) return;
  longest = packet.nb_segs;
  say("a chain of " + std::to_string(packet.nb_segs) + " buffers");
}

}  // namespace

void transmit(device& nic, const rte_mbuf& packet) {
  transmit_as(nic, packet, gather(packet));
}

std::uint16_t prepare_burst(void* /*queue*/, rte_mbuf** packets, std::uint16_t count) {
  const profile& is = device::one().is;
  for (std::uint16_t i = 0; i < count; ++i) {
    if (fault_of_limits(is, *packets[i]) != nullptr) {
      rte_errno = EINVAL;
      return i;
    }
    if (is.prepare == preparation::intel) write_seed(*packets[i]);
  }
  return count;
}

int free_sent(send_queue& queue, std::size_t descriptors_kept) {
  int freed = 0;
  for (; queue.descriptors_used > descriptors_kept; ++freed) {
    const sent_packet oldest = queue.sent.front();
    queue.sent.pop_front();
    // A stopped device reads nothing, and the workers' memory may be gone by then.
    if (device::one().is_started && sum_of(gather(*oldest.chain)) != oldest.sum)
      violation("a buffer changed before the driver had freed it");
    queue.descriptors_used -= oldest.chain->nb_segs;
    rte_pktmbuf_free(oldest.chain);
  }
  return freed;
}

/// Like Intel's drivers, it frees sent packets only when it needs their descriptors.
std::uint16_t send_burst(void* queue, rte_mbuf** packets, std::uint16_t count) {
  device& nic = device::one();
  auto& own = *static_cast<send_queue*>(queue);
  static const bool has_busy_member = !setting("FAKE_NIC_BUSY_MEMBER").empty();
  if (has_busy_member && count > 0 && ++own.bursts % 3 != 0)
    count = pass_over_busy_member({packets, count});
  if (nic.is.discards_chains && !nic.is_hung)
    complete_slowly(own);
  else if (count > 0 && !nic.is_hung)
    free_sent(own, own.ring_size * 3U / 4);
  for (std::uint16_t i = 0; i < count; ++i) {
    rte_mbuf& packet = *packets[i];
    if (nic.is.discards_chains && own.descriptors_used + packet.nb_segs >= own.ring_size) {
      if (own.descriptors_used + 1 == own.ring_size) return i;
      violation("the driver discards a chain that does not fit the ring");
      rte_pktmbuf_free(&packet);
      continue;
    }
    if (own.descriptors_used + packet.nb_segs > own.ring_size || is_held_back(packet)) return i;
    if (nic.is.long_chain_ends_burst && packet.nb_segs > nic.is.chain_max) {
      rte_log(RTE_LOG_ERR, RTE_LOGTYPE_EAL, "a packet has too many descriptors\n");
      return i;
    }
    if (nic.is.packets_per_report != 0) count_until_report(own, packet, nic.is.packets_per_report);
    report_longest_chain(packet);
    bytes frame = gather(packet);
    own.sent.push_back({&packet, sum_of(frame)});
    own.descriptors_used += packet.nb_segs;
    own.descriptors_written += packet.nb_segs;
    if (nic.is.copies_to_fifo) pass_through_fifo(own, packet, frame);
    transmit_as(nic, packet, std::move(frame));
  }
  return count;
}

}  // namespace wirebird::fake
