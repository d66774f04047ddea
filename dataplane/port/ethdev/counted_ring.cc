#include "dataplane/port/ethdev/counted_ring.hh"

#include <rte_ethdev.h>

namespace wirebird::port {

counted_ring::~counted_ring() {
  for (; !in_flight_.empty(); in_flight_.pop_front()) rte_pktmbuf_free_seg(in_flight_.front());
}

/// The driver has freed the rest of each chain, and has left the first mbuf as it was.
void counted_ring::collect_completed() noexcept {
  while (!in_flight_.empty() && rte_mbuf_refcnt_read(in_flight_.front()) == 1) {
    free_ += in_flight_.front()->nb_segs;
    rte_pktmbuf_free_seg(in_flight_.front());
    in_flight_.pop_front();
  }
}

[[gnu::noinline]] std::uint16_t counted_ring::send(std::uint16_t device, std::uint16_t queue,
                                                   std::span<rte_mbuf*> packets) noexcept {
  collect_completed();
  std::uint16_t fit = 0;
  for (std::uint32_t left = free_; fit < packets.size() && packets[fit]->nb_segs <= left; ++fit) {
    left -= packets[fit]->nb_segs;
    rte_mbuf_refcnt_set(packets[fit], 2);
  }
  // An empty burst also lets the driver free what the device has sent.
  const std::uint16_t sent = rte_eth_tx_burst(device, queue, packets.data(), fit);
  for (rte_mbuf* const packet : packets.first(sent)) {
    free_ -= packet->nb_segs;
    in_flight_.push_back(packet);
  }
  for (rte_mbuf* const packet : packets.first(fit).subspan(sent)) rte_mbuf_refcnt_set(packet, 1);
  return sent;
}

}  // namespace wirebird::port
