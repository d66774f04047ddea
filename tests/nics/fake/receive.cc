// From the wire to the server: filters, flow rules, RSS, checksums and LRO.
#include "tests/nics/fake/device.hh"

#include <algorithm>
#include <cstring>

#include <unistd.h>

namespace wirebird::fake {

namespace {

bool read_frame(int tap, bytes& into) {
  std::array<std::uint8_t, 16384> buffer;
  const ssize_t size = tap < 0 ? 0 : read(tap, buffer.data(), buffer.size());
  if (size <= 0) return false;
  into.assign(buffer.begin(), buffer.begin() + size);
  return true;
}

bool passes_filters(const device& nic, view frame) {
  const view destination = frame.first(own_mac.size());
  if (nic.wire_vlan != 0 && (nic.conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) != 0 &&
      std::ranges::count(nic.vlans, nic.wire_vlan) == 0)
    return false;
  if ((destination[0] & 1) == 0) return std::ranges::equal(destination, own_mac);
  if (destination[0] == 0xff || !nic.is.filters_multicast || nic.has_all_multicast) return true;
  return std::ranges::any_of(nic.groups, [&](const rte_ether_addr& group) {
    return std::ranges::equal(destination, group.addr_bytes);
  });
}

std::uint32_t hash_of(view frame, const std::optional<layout>& at, view key) {
  if (!at || !at->is_tcp() || key.empty()) return 0;
  const view addresses = at->addresses(frame);
  bytes input(addresses.begin(), addresses.end());
  for (const std::uint8_t byte : frame.subspan(at->ip_end, 4)) input.push_back(byte);
  static const bool has_other_hash = !setting("FAKE_NIC_OTHER_HASH").empty();
  if (has_other_hash) std::ranges::reverse(input);
  return toeplitz(key, input);
}

bool matches(const flow_rule& rule, view frame, const layout& at) {
  const view addresses = at.addresses(frame);
  if (!std::ranges::equal(addresses.last(addresses.size() / 2), rule.destination)) return false;
  return !rule.is_tcp ||
         (at.is_tcp() && (get16(frame, at.ip_end + 2) & rule.port_mask) == rule.port);
}

void arrive(device& nic, bytes frame) {
  if (frame.size() > ethernet_size + nic.hardware_mtu) {
    ++nic.too_long;
    return;
  }
  if (nic.wire_vlan != 0) {
    frame.insert(frame.begin() + 12, tag_size, 0);
    put32(frame, 12, 0x8100'0000U | nic.wire_vlan);
  }
  const auto at = layout::of(frame);
  std::uint32_t hash = 0;
  std::size_t index = 0;
  if (nic.is_isolated) {
    const auto rule = std::ranges::find_if(
        nic.rules, [&](const flow_rule& each) { return at && matches(each, frame, *at); });
    if (rule == nic.rules.end()) {
      static_cast<void>(!write(nic.kernel, frame.data(), frame.size()));
      return;
    }
    hash = hash_of(frame, at, rule->key);
    index = rule->queues[hash % nic.is.table_entries % rule->queues.size()];
  } else {
    if (!passes_filters(nic, frame)) return;
    hash = hash_of(frame, at, nic.key);
    index = nic.table[hash % nic.table.size()];
  }
  receive_queue& queue = nic.receive_queues[index];
  if (queue.arrived.size() < queue.packets_max)
    queue.arrived.push_back({std::move(frame), hash});
  else
    ++nic.missed;
}

/// LRO: appends `next` if it continues `frame`. The TCP checksum of the result means nothing.
bool coalesce(bytes& frame, view next, std::size_t bytes_max) {
  const auto at = layout::of(frame);
  const auto other = layout::of(next);
  if (!at || !other || !at->is_tcp() || at->payload_at != other->payload_at) return false;
  const std::size_t tcp = at->ip_end;
  const std::size_t payload = frame.size() - at->payload_at;
  const view more = next.subspan(at->payload_at);
  const auto is_plain = [tcp](view one) { return (one[tcp + 13] & ~0x08U) == 0x10; };  // ACK, PSH
  if (payload == 0 || more.empty() || frame.size() + more.size() > bytes_max || !is_plain(frame) ||
      !is_plain(next) || get32(frame, tcp) != get32(next, tcp) ||
      !std::ranges::equal(at->addresses(frame), other->addresses(next)) ||
      static_cast<std::uint32_t>(get32(frame, tcp + 4) + payload) != get32(next, tcp + 4) ||
      !other->has_good_tcp_checksum(next))
    return false;
  for (std::size_t i = tcp + 8; i < at->payload_at; ++i) frame[i] = next[i];
  frame.insert(frame.end(), more.begin(), more.end());
  at->put_length(frame);
  at->put_ip_checksum(frame);
  return true;
}

/// Copies a frame into buffers of the ring, and refills that. returns: null without free buffers.
rte_mbuf* fill_buffers(receive_queue& queue, view frame) {
  rte_mbuf* first = nullptr;
  while (!frame.empty()) {
    rte_mbuf* const fresh = rte_pktmbuf_alloc(queue.pool);
    if (fresh == nullptr) {
      rte_pktmbuf_free(first);
      return nullptr;
    }
    queue.ring.push_back(fresh);
    rte_mbuf* const buffer = queue.ring.front();
    queue.ring.pop_front();
    const auto size = static_cast<std::uint16_t>(
        std::min<std::size_t>(frame.size(), rte_pktmbuf_tailroom(buffer)));
    std::memcpy(rte_pktmbuf_append(buffer, size), frame.data(), size);
    frame = frame.subspan(size);
    if (first == nullptr)
      first = buffer;
    else
      rte_pktmbuf_chain(first, buffer);
  }
  return first;
}

/// Returns the frame in a buffer of the driver, which lives until it is detached.
rte_mbuf* attach_buffer(receive_queue& queue, const bytes& frame) {
  struct external {
    rte_mbuf_ext_shared_info shared;
    bytes data;
  };
  rte_mbuf* const packet = rte_pktmbuf_alloc(queue.pool);
  if (packet == nullptr) return nullptr;
  auto* const buffer = new external{{}, frame};
  ++device::one().attached_buffers;
  buffer->shared.fcb_opaque = buffer;
  buffer->shared.free_cb = [](void*, void* opaque) {
    delete static_cast<external*>(opaque);
    --device::one().attached_buffers;
  };
  rte_mbuf_ext_refcnt_set(&buffer->shared, 1);
  const auto size = static_cast<std::uint16_t>(frame.size());
  rte_pktmbuf_attach_extbuf(packet, buffer->data.data(), RTE_BAD_IOVA, size, &buffer->shared);
  packet->pkt_len = packet->data_len = size;
  return packet;
}

rte_mbuf* take_packet(device& nic, receive_queue& queue) {
  auto [frame, hash] = std::move(queue.arrived.front());
  queue.arrived.pop_front();
  std::uint64_t flags = checksum_flags(nic, frame);
  const std::size_t segment_bytes = frame.size();
  while (nic.has_lro() && (flags & RTE_MBUF_F_RX_L4_CKSUM_GOOD) != 0 && !queue.arrived.empty() &&
         coalesce(frame, queue.arrived.front().data,
                  nic.is.lro_bytes_reported != 0 ? nic.conf.rxmode.max_lro_pkt_size : 0xffff))
    queue.arrived.pop_front();
  if (frame.size() > segment_bytes) {
    flags |= RTE_MBUF_F_RX_LRO;
    ++nic.lro_packets;
  }
  if (nic.wire_vlan != 0 && nic.is.strips_vlan) {
    frame.erase(frame.begin() + 12, frame.begin() + 12 + tag_size);
    flags |= RTE_MBUF_F_RX_VLAN | RTE_MBUF_F_RX_VLAN_STRIPPED;
  }
  frame.resize(std::max<std::size_t>(frame.size(), RTE_ETHER_MIN_LEN - RTE_ETHER_CRC_LEN));
  rte_mbuf* const packet =
      nic.attaches_buffers ? attach_buffer(queue, frame) : fill_buffers(queue, frame);
  if (packet == nullptr) return nullptr;
  if (frame.size() > nic.is.whole_packet_bytes_max ||
      (packet->nb_segs > 1 && !nic.is.joins_lro_buffers))
    violation("a packet arrives in pieces");
  const bool is_hashed = nic.conf.rxmode.mq_mode == RTE_ETH_MQ_RX_RSS;
  packet->ol_flags |= flags | (is_hashed ? RTE_MBUF_F_RX_RSS_HASH : 0);
  packet->hash.rss = hash;
  packet->vlan_tci = nic.wire_vlan;
  return packet;
}

bool is_blocked(const device& nic) {
  return std::ranges::any_of(nic.receive_queues, [](const receive_queue& queue) {
    return !queue.drops && queue.arrived.size() == queue.packets_max;
  });
}

}  // namespace

void read_wire(device& nic) {
  bytes frame;
  for (int i = 0; i < 128 && !is_blocked(nic) && read_frame(nic.wire, frame); ++i)
    if (nic.passes_traffic()) arrive(nic, std::move(frame));
  while (read_frame(nic.kernel, frame))
    static_cast<void>(!write(nic.wire, frame.data(), frame.size()));
}

std::uint64_t checksum_flags(const device& nic, view frame) {
  const auto at = layout::of(frame);
  if (!at || (nic.conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TCP_CKSUM) == 0) return 0;
  const std::uint64_t ip =
      at->has_good_ip_checksum(frame) ? RTE_MBUF_F_RX_IP_CKSUM_GOOD : RTE_MBUF_F_RX_IP_CKSUM_BAD;
  if (!at->is_tcp()) return ip | (nic.is.unchecked_is_good ? RTE_MBUF_F_RX_L4_CKSUM_GOOD : 0);
  return ip | (at->has_good_tcp_checksum(frame) ? RTE_MBUF_F_RX_L4_CKSUM_GOOD
                                                : RTE_MBUF_F_RX_L4_CKSUM_BAD);
}

std::uint16_t receive_burst(void* queue, rte_mbuf** packets, std::uint16_t count) {
  device& nic = device::one();
  auto& own = *static_cast<receive_queue*>(queue);
  const std::lock_guard held(nic.lock);
  read_wire(nic);
  if (nic.is_receive_stalled || (nic.is_first_queue_stalled && &own == nic.receive_queues.data()))
    return 0;
  const int wanted = count - count % nic.is.burst_multiple;
  std::uint16_t taken = 0;
  while (taken < wanted && !own.arrived.empty())
    if (rte_mbuf* const packet = take_packet(nic, own))
      packets[taken++] = packet;
    else
      ++nic.missed;
  return taken;
}

}  // namespace wirebird::fake
