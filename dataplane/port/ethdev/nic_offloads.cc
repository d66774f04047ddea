#include "dataplane/port/ethdev/nic_offloads.hh"

#include "dataplane/port/frame_budget.hh"

#include <algorithm>
#include <cstring>

#include <netinet/in.h>
#include <rte_ip.h>
#include <rte_tcp.h>

namespace wirebird::port {

namespace {

/// A NIC that cannot verify IPv4 headers is a virtual one. With the offload it gets packets from
/// its own machine without any checksum, which the kernel behind `host=` would drop.
std::uint64_t receive_offloads(const nic_spec& spec, std::uint64_t offered) {
  const bool is_virtual = (offered & RTE_ETH_RX_OFFLOAD_IPV4_CKSUM) == 0;
  if ((offered & RTE_ETH_RX_OFFLOAD_TCP_CKSUM) == 0 || (is_virtual && !spec.host.empty())) return 0;
  return offered & (RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_TCP_CKSUM);
}

std::uint64_t send_offloads(std::uint64_t offered) {
  constexpr std::uint64_t segmentation = RTE_ETH_TX_OFFLOAD_TCP_TSO | RTE_ETH_TX_OFFLOAD_MULTI_SEGS;
  if ((offered & RTE_ETH_TX_OFFLOAD_TCP_CKSUM) == 0) return 0;
  return (offered & (RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_TCP_CKSUM)) |
         ((offered & segmentation) == segmentation ? segmentation : 0);
}

/// A driver that names no limit leaves 0 there, or the largest number.
bool is_named_limit(std::uint16_t limit) {
  return limit != 0 && limit != UINT16_MAX;
}

/// Buffers of one TSO packet. The default of offload_limits suits bnxt, which names no limit and
/// has 32 descriptors for a packet, one of them for its offloads.
std::uint16_t chain_limit_of(const ethdev& device) {
  const std::uint16_t named = device.info.tx_desc_lim.nb_seg_max;
  if (!is_named_limit(named)) return offload_limits{}.tso_buffers_max;
  return static_cast<std::uint16_t>(device.quirks.chain_limit_is_exclusive ? named - 1 : named);
}

/// The packets between two reports must fit into the ring together, or the queue stops for ever. A
/// ring keeps one descriptor unused, and a TSO packet takes one more than it has buffers.
std::uint16_t chain_limit_of_ring(const ethdev& device, std::size_t send_ring) {
  if (device.quirks.packets_per_report == 0) return UINT16_MAX;
  const std::size_t descriptors = (send_ring - 1) / device.quirks.packets_per_report;
  return static_cast<std::uint16_t>(std::max<std::size_t>(descriptors, 2) - 1);
}

/// Whether the driver's tx_prepare accepts a TCP segment over IPv6. Nothing is sent.
bool prepares_ipv6(const ethdev& device, bool with_tso, rte_mempool& pool) {
  constexpr std::uint16_t mss = 512;
  constexpr std::uint16_t tcp_bytes = sizeof(rte_tcp_hdr) + 2 * mss;
  constexpr std::uint16_t tcp_at = sizeof(rte_ether_hdr) + sizeof(rte_ipv6_hdr);
  rte_mbuf* packet = rte_pktmbuf_alloc(&pool);
  if (packet == nullptr) return false;
  char* const bytes = rte_pktmbuf_append(packet, tcp_at + tcp_bytes);
  std::memset(bytes, 0, tcp_at + tcp_bytes);
  rte_ether_hdr ethernet{};
  ethernet.ether_type = htons(RTE_ETHER_TYPE_IPV6);
  rte_ipv6_hdr ip{};
  ip.vtc_flow = htonl(6U << 28);
  ip.payload_len = htons(tcp_bytes);
  ip.proto = IPPROTO_TCP;
  rte_tcp_hdr tcp{};
  tcp.data_off = sizeof tcp / 4 << 4;
  std::memcpy(bytes, &ethernet, sizeof ethernet);
  std::memcpy(bytes + sizeof ethernet, &ip, sizeof ip);
  std::memcpy(bytes + tcp_at, &tcp, sizeof tcp);
  packet->tx_offload =
      rte_mbuf_tx_offload(sizeof ethernet, sizeof ip, sizeof tcp, with_tso ? mss : 0, 0, 0, 0);
  packet->ol_flags = RTE_MBUF_F_TX_IPV6 | RTE_MBUF_F_TX_TCP_CKSUM;
  if (with_tso) packet->ol_flags |= RTE_MBUF_F_TX_TCP_SEG;
  const bool is_accepted = rte_eth_tx_prepare(device.id, 0, &packet, 1) == 1;
  rte_pktmbuf_free(packet);
  return is_accepted;
}

}  // namespace

void choose_offloads(rte_eth_conf& wanted, rte_eth_dev_info device, std::span<const ethdev> members,
                     const nic_spec& spec) {
  for (const ethdev& each : members) {
    device.rx_offload_capa &= ~each.quirks.faulty_receive_offloads;
    device.tx_offload_capa &= ~each.quirks.faulty_send_offloads;
    // A bond hides which member's ring a packet enters, so counted_ring cannot protect its chains.
    if (each.quirks.discards_chains && spec.bond != bond_mode::none)
      device.tx_offload_capa &= ~RTE_ETH_TX_OFFLOAD_TCP_TSO;
  }
  if (spec.offloads) {
    wanted.rxmode.offloads = receive_offloads(spec, device.rx_offload_capa);
    wanted.txmode.offloads = send_offloads(device.tx_offload_capa);
  }
  if (spec.lro && (wanted.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TCP_CKSUM) != 0 &&
      (device.rx_offload_capa & RTE_ETH_RX_OFFLOAD_TCP_LRO) != 0) {
    wanted.rxmode.offloads |=
        device.rx_offload_capa & (RTE_ETH_RX_OFFLOAD_TCP_LRO | RTE_ETH_RX_OFFLOAD_SCATTER);
    // A driver that names no limit accepts only 0.
    wanted.rxmode.max_lro_pkt_size = std::min(device.max_lro_pkt_size, frame_budget::lro_bytes_max);
  }
  if (spec.vlan != 0 && spec.kind != nic_kind::virtio_user)
    wanted.rxmode.offloads |= device.rx_offload_capa & RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
}

offload_limits limits_of(std::span<const ethdev> devices, const rte_eth_conf& granted,
                         const nic_spec& spec, std::size_t send_ring, rte_mempool& pool) {
  offload_limits limits;
  limits.ipv6_checksums = (granted.txmode.offloads & RTE_ETH_TX_OFFLOAD_TCP_CKSUM) != 0;
  limits.ipv6_tso = (granted.txmode.offloads & RTE_ETH_TX_OFFLOAD_TCP_TSO) != 0;
  limits.tso_buffers_max = 64;  // more than 64 KiB need in frames of the usual size
  limits.lro = (granted.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TCP_LRO) != 0;
  limits.prepares_every_packet = devices.size() != 1 || !devices.front().quirks.prepares_only_tso;
  limits.external_buffers = spec.is_hardware();
  for (const ethdev& each : devices) {
    limits.tso_buffers_max = std::min(
        {limits.tso_buffers_max, chain_limit_of(each), chain_limit_of_ring(each, send_ring)});
    limits.tso_bytes_max = std::min(limits.tso_bytes_max, each.quirks.tso_bytes_max);
    if (const std::uint16_t named = each.info.tx_desc_lim.nb_mtu_seg_max; is_named_limit(named))
      limits.segment_buffers_max = std::clamp<std::uint16_t>(named, 3, limits.segment_buffers_max);
    limits.external_buffers = limits.external_buffers && each.quirks.sends_external_buffers;
    limits.ipv6_checksums = limits.ipv6_checksums && prepares_ipv6(each, false, pool);
    limits.ipv6_tso = limits.ipv6_tso && limits.ipv6_checksums && prepares_ipv6(each, true, pool);
  }
  if (spec.kind == nic_kind::virtio_user || spec.peer_offloads) {
    // Software reads these buffers, whatever their size and number.
    limits.external_buffers = true;
    limits.buffer_bytes_max = UINT16_MAX;
    limits.tso_buffers_max = limits.segment_buffers_max = 64;
  }
  // net_vhost passes on large segments in both directions, but offers neither TSO nor LRO.
  if (spec.kind == nic_kind::vdev && spec.name.starts_with("net_vhost")) limits.lro = true;
  if (spec.peer_offloads) limits.ipv6_tso = limits.ipv6_checksums;
  return limits;
}

}  // namespace wirebird::port
