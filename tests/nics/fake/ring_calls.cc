// DPDK's calls for the rings of a port, as the profile describes them. tests/nics/intel replaces
// this file with the rings of real drivers.
#include "tests/nics/fake/device.hh"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <utility>

namespace fake = wirebird::fake;
using fake::nic;
using fake::refuse;

namespace {

/// A worker sends so much at once that this many ACKs may arrive before it polls again.
constexpr std::size_t acks_per_iteration = 512;

/// ENA needs a power of two, and Intel's drivers a multiple of 32.
bool is_ring_size(std::uint16_t size) {
  return size >= nic().is.ring_min && size <= nic().is.ring_max && std::has_single_bit(size);
}

void give_physical_address(rte_mempool*, void*, void* object, unsigned) {
  rte_mempool_get_header(object)->iova += nic().io_offset;
  static_cast<rte_mbuf*>(object)->buf_iova += nic().io_offset;
}

int free_reported(fake::send_queue& queue) {
  const fake::device& one = fake::device::one();
  return one.is_hung ? 0 : fake::free_sent(queue, one.is.unreported_descriptors);
}

int send_descriptor_status(void* queue, std::uint16_t offset) {
  if (fake::device::one().is.frees != fake::cleanup::on_status) return -ENOTSUP;
  auto& own = *static_cast<fake::send_queue*>(queue);
  free_reported(own);
  return offset < own.descriptors_used ? RTE_ETH_TX_DESC_FULL : RTE_ETH_TX_DESC_DONE;
}

}  // namespace

extern "C" {

int rte_eth_rx_queue_setup(uint16_t, uint16_t index, uint16_t ring, unsigned,
                           const rte_eth_rxconf* settings, rte_mempool* pool) {
  if (nic().is_started) return -EBUSY;
  if (!is_ring_size(ring)) return refuse("invalid ring size");
  const unsigned frame = nic().mtu + RTE_ETHER_HDR_LEN + 2 * RTE_VLAN_HLEN + RTE_ETHER_CRC_LEN;
  if ((nic().conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_SCATTER) == 0 &&
      RTE_PKTMBUF_HEADROOM + frame > rte_pktmbuf_data_room_size(pool))
    return refuse("the buffers are too small for the MTU");
  fake::receive_queue& queue = nic().receive_queues.at(index);
  queue.pool = pool;
  queue.drops = !nic().is.full_ring_blocks || (settings != nullptr && settings->rx_drop_en != 0);
  queue.buffers_held = std::size_t{ring} * (nic().has_lro() ? nic().is.lro_rings : 1U) +
                       static_cast<std::size_t>(fake::number_in("FAKE_NIC_EXTRA_BUFFERS", 0));
  queue.packets_max = ring;
  if (nic().has_lro() && nic().is.reserves_lro_descriptors) {
    const std::size_t room = rte_pktmbuf_data_room_size(pool);
    queue.packets_max /= std::bit_ceil(
        (nic().conf.rxmode.max_lro_pkt_size + RTE_PKTMBUF_HEADROOM + room - 1) / room);
  }
  if (queue.packets_max < acks_per_iteration)
    fake::violation("a receive ring of " + std::to_string(queue.packets_max) + " packets");
  if (ring > nic().is.silent_ring_max)
    queue.buffers_held = queue.packets_max = nic().is.silent_ring_max;
  if (nic().io_offset != 0) rte_mempool_obj_iter(pool, give_physical_address, nullptr);
  return 0;
}

int rte_eth_tx_queue_setup(uint16_t, uint16_t index, uint16_t ring, unsigned,
                           const rte_eth_txconf* settings) {
  if (nic().is_started) return -EBUSY;
  if (!is_ring_size(ring)) return refuse("invalid ring size");
  fake::send_queue& queue = nic().send_queues.at(index);
  queue.ring_size = std::min(ring, nic().is.silent_ring_max);
  const std::uint16_t usual = nic().is.threshold;
  if (usual == 0) return 0;
  // ice_tx_queue_setup and its like.
  const rte_eth_txconf given = settings != nullptr ? *settings : rte_eth_txconf{};
  const std::uint16_t reports = given.tx_rs_thresh != 0 ? given.tx_rs_thresh : usual;
  const std::uint16_t frees = given.tx_free_thresh != 0 ? given.tx_free_thresh : usual;
  if (reports > frees || reports + frees > ring || ring % reports != 0)
    return refuse("invalid thresholds of the send ring");
  queue.report_threshold = reports;
  return 0;
}

int rte_eth_dev_start(uint16_t) {
  if (nic().conf.intr_conf.rxq != 0 && fake::setting("FAKE_NIC_FURTHER_VECTORS") == "start" &&
      nic().receive_queues.size() > fake::interrupt_vectors())
    return refuse("too many queues with interrupts");  // ixgbe_dev_start
  for (fake::receive_queue& queue : nic().receive_queues)
    while (queue.ring.size() < queue.buffers_held) {
      rte_mbuf* const buffer = rte_pktmbuf_alloc(queue.pool);
      if (buffer == nullptr) return -ENOMEM;
      queue.ring.push_back(buffer);
    }
  const bool prepares = nic().is.prepare != fake::preparation::none;
  fake::publish_burst_functions(fake::receive_burst, prepares ? fake::prepare_burst : nullptr,
                                fake::send_burst);
  rte_eth_fp_ops[fake::port_id].tx_descriptor_status = send_descriptor_status;
  nic().is_started = true;
  fake::say("rings of " + std::to_string(nic().receive_queues.at(0).packets_max) + " and " +
            std::to_string(nic().send_queues.at(0).ring_size));
  if (!nic().receive_queues.at(0).drops) fake::say("a full receive ring blocks the port");
  return 0;
}

int rte_eth_dev_stop(uint16_t) {
  fake::device& one = fake::device::one();
  one.is_started = false;
  if (one.attached_buffers != 0) fake::violation("buffers of the driver were never detached");
  if (!fake::setting("FAKE_NIC_LOSES_BUFFERS").empty()) one.receive_queues.at(0).ring.clear();
  for (fake::send_queue& queue : one.send_queues) fake::free_sent(queue, 0);
  for (fake::receive_queue& queue : one.receive_queues)
    for (rte_mbuf* const buffer : std::exchange(queue.ring, {})) rte_pktmbuf_free(buffer);
  return 0;
}

int rte_eth_tx_done_cleanup(uint16_t, uint16_t index, uint32_t) {
  fake::device& one = fake::device::one();
  fake::send_queue& queue = one.send_queues.at(index);
  const bool is_intel = one.is.frees == fake::cleanup::intel;
  if (is_intel && queue.report_threshold > 1)
    fake::violation("with a tx_rs_thresh above 1, tx_done_cleanup can free unsent buffers");
  if (one.is.cleans_only_used_ring && queue.descriptors_written < queue.ring_size)
    fake::violation("tx_done_cleanup can free unsent buffers while the ring has its first marks");
  return is_intel || one.is.frees == fake::cleanup::on_request ? free_reported(queue) : -ENOTSUP;
}

}  // extern "C"
