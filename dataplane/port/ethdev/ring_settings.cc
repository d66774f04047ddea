#include "dataplane/port/ethdev/ring_settings.hh"

#include "dataplane/port/ethdev/driver_quirks.hh"

#include <cerrno>

namespace wirebird::port {

namespace {

int free_by_status(std::uint16_t device, std::uint16_t queue, std::uint32_t /*count*/) {
  return rte_eth_tx_descriptor_status(device, queue, 0);
}

int free_nothing(std::uint16_t /*device*/, std::uint16_t /*queue*/, std::uint32_t /*count*/) {
  return -ENOTSUP;
}

}  // namespace

rte_eth_rxconf receive_ring_settings(const rte_eth_dev_info& device, const nic_spec& spec,
                                     std::size_t queues) noexcept {
  rte_eth_rxconf settings = device.default_rxconf;
  // By default, ixgbe and igb keep a frame for a full ring in the FIFO that all queues share, so
  // one slow worker blocks the others. Only pause frames need that FIFO to fill.
  const bool sends_pause = spec.pause == pause_mode::on || spec.pause == pause_mode::tx;
  if (spec.is_hardware() && queues > 1 && !sends_pause) settings.rx_drop_en = 1;
  return settings;
}

rte_eth_txconf send_ring_settings(const rte_eth_dev_info& device,
                                  const rte_eth_conf& granted) noexcept {
  rte_eth_txconf settings = device.default_txconf;
  // Only TSO lends blocks, so without TSO nothing calls the clean-up. The default threshold then
  // keeps the driver's vector code.
  if (quirks_of(device).cleanup == send_cleanup::needs_report_of_each_packet &&
      (granted.txmode.offloads & RTE_ETH_TX_OFFLOAD_TCP_TSO) != 0)
    settings.tx_rs_thresh = 1;
  return settings;
}

ethdev_queue::cleanup_function cleanup_of(const rte_eth_dev_info& device) noexcept {
  const send_cleanup cleanup = quirks_of(device).cleanup;
  if (cleanup == send_cleanup::by_descriptor_status) return free_by_status;
  return cleanup == send_cleanup::faulty ? free_nothing : rte_eth_tx_done_cleanup;
}

}  // namespace wirebird::port
