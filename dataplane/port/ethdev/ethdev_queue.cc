#include "dataplane/port/ethdev/ethdev_queue.hh"

#include "dataplane/base/check.hh"
#include "dataplane/port/mbuf_layout.hh"

#include <algorithm>
#include <array>
#include <utility>

#include <rte_ethdev.h>

namespace wirebird::port {

namespace {

/// "None" says that the sender is on this machine and never computed the checksum.
frame_marks marks_of(const rte_mbuf& packet, byte_view frame) noexcept {
  const std::uint64_t ip = packet.ol_flags & RTE_MBUF_F_RX_IP_CKSUM_MASK;
  const std::uint64_t l4 = packet.ol_flags & RTE_MBUF_F_RX_L4_CKSUM_MASK;
  frame_marks marks;
  marks.checksum_wrong = ip == RTE_MBUF_F_RX_IP_CKSUM_BAD || l4 == RTE_MBUF_F_RX_L4_CKSUM_BAD;
  marks.checksums_verified =
      (l4 == RTE_MBUF_F_RX_L4_CKSUM_GOOD || l4 == RTE_MBUF_F_RX_L4_CKSUM_NONE) &&
      (ip == RTE_MBUF_F_RX_IP_CKSUM_GOOD || has_good_ip_header(frame));
  return marks;
}

/// Takes the frames of a packet. returns: the first mbuf of their chain.
rte_mbuf* chain(const leaving_packet& packet) noexcept {
  rte_mbuf* first = nullptr;
  std::uint32_t bytes = 0;
  for (std::size_t i = packet.frames().size(); i-- > 0;) {
    const byte_view part = packet.part(i);
    frame_buffer& head = *packet.frames()[i].release();
    debug_check(head.references == 1, "a frame that leaves is still referenced");
    rte_mbuf& one = mbuf_of(head);
    one.data_off = static_cast<std::uint16_t>(part.data() - head.bytes);
    one.data_len = static_cast<std::uint16_t>(part.size());
    one.pkt_len = bytes += one.data_len;
    one.nb_segs = static_cast<std::uint16_t>(i == 0 ? packet.frames().size() : 1);
    one.ol_flags = 0;
    one.next = std::exchange(first, &one);
  }
  return first;
}

/// Gives a packet its frames back.
void unchain(rte_mbuf* next, const leaving_packet& packet) noexcept {
  next->nb_segs = 1;
  for (frame& one : packet.frames()) {
    one = frame(head_of(*next));
    next = std::exchange(next->next, nullptr);
  }
}

void ask_for_offloads(rte_mbuf& first, const leaving_packet& packet, bool also_ip) noexcept {
  const tcp_layout segment = packet.segment();
  first.tx_offload = rte_mbuf_tx_offload(packet.ip_at(), segment.tcp_at - packet.ip_at(),
                                         segment.payload_at - segment.tcp_at,
                                         packet.is_large() ? segment.payload_bytes : 0, 0, 0, 0);
  first.ol_flags =
      (segment.is_ipv6 ? RTE_MBUF_F_TX_IPV6 : RTE_MBUF_F_TX_IPV4) | RTE_MBUF_F_TX_TCP_CKSUM;
  if (packet.is_large()) first.ol_flags |= RTE_MBUF_F_TX_TCP_SEG;
  if (!also_ip || segment.is_ipv6) return;
  first.ol_flags |= RTE_MBUF_F_TX_IP_CKSUM;
  std::uint8_t* const ip = head_of(first).bytes + first.data_off + packet.ip_at();
  store_be16(ip + (field::ip_checksum - ethernet_bytes), 0);
}

}  // namespace

std::size_t ethdev_queue::receive(std::span<frame> into, counters& counts) noexcept {
  std::array<rte_mbuf*, burst_frames> packets;
  const auto wanted = static_cast<std::uint16_t>(std::min(into.size(), packets.size()));
  const std::size_t count = rte_eth_rx_burst(place_.device, place_.index, packets.data(), wanted);
  std::size_t kept = 0;
  for (rte_mbuf* const packet : std::span(packets).first(count)) {
    // e1000 fills a power of two of each buffer, so a jumbo frame comes in two.
    if (rte_pktmbuf_linearize(packet) != 0) [[unlikely]] {
      counts.received_too_long.add();
      rte_pktmbuf_free(packet);
      continue;
    }
    frame_buffer& head = head_of(*packet);
    head.references = 1;
    head.offset = packet->data_off;
    head.length = packet->data_len;
    frame& one = into[kept++] = frame(head);
    one.marks() = place_.verifies_checksums ? marks_of(*packet, one.bytes()) : frame_marks{};
  }
  return kept;
}

driver_queue::send_result ethdev_queue::send(std::span<const leaving_packet> packets) noexcept {
  std::array<rte_mbuf*, burst_frames> chains;
  bool offloaded = false;
  for (std::size_t i = 0; i < packets.size(); ++i) {
    chains[i] = chain(packets[i]);
    if (!packets[i].needs_checksum()) continue;
    ask_for_offloads(*chains[i], packets[i], place_.fills_ip_checksum);
    offloaded = true;
  }
  auto fit = static_cast<std::uint16_t>(packets.size());
  if (offloaded) fit = rte_eth_tx_prepare(place_.device, place_.index, chains.data(), fit);
  const std::size_t sent = rte_eth_tx_burst(place_.device, place_.index, chains.data(), fit);
  for (std::size_t i = sent; i < packets.size(); ++i) unchain(chains[i], packets[i]);
  return {.taken = sent, .refuses_next = sent == fit && fit < packets.size()};
}

// Some drivers take back what they have sent only with the next burst; an empty one will do.
bool ethdev_queue::prepare_to_sleep() noexcept {
  static_cast<void>(rte_eth_tx_burst(place_.device, place_.index, nullptr, 0));
  return true;
}

}  // namespace wirebird::port
