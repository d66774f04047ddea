#pragma once

#include "dataplane/base/result.hh"
#include "dataplane/port/driver.hh"
#include "dataplane/port/ethdev/bond.hh"
#include "dataplane/port/ethdev/ethdev.hh"
#include "dataplane/port/ethdev/ethdev_queue.hh"
#include "dataplane/port/ethdev/flow_isolation.hh"
#include "dataplane/port/ethdev/memif_queue.hh"
#include "dataplane/port/nic_spec.hh"
#include "dataplane/port/own_traffic.hh"
#include "dataplane/port/vhost/relay.hh"
#include "dataplane/port/xdp/xdp_device.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::port {

/// A device that one of DPDK's drivers runs: a NIC on PCI or VMBus, a bond of NICs, AF_XDP,
/// virtio-user or another virtual device.
class nic final : public driver {
 public:
  /// Frames that the receive and transmit rings of one queue pair can hold together.
  [[nodiscard]] static std::size_t frames_in_rings(const nic_spec&, std::uint32_t mtu) noexcept;
  /// The data room that a frame needs for a packet of this MTU.
  [[nodiscard]] static std::uint32_t frame_bytes(const nic_spec&, std::uint32_t mtu) noexcept;

  /// Makes the device known to DPDK, so that its place in the machine is. `queues`: how many are
  /// wanted, one for each worker.
  [[nodiscard]] static result<std::unique_ptr<driver>> attach(const nic_spec&, const own_traffic&,
                                                              unsigned queues, eal_log&);
  ~nic() override;

  [[nodiscard]] int memory_node() const noexcept override;
  [[nodiscard]] unsigned queues_max() const noexcept override;
  [[nodiscard]] std::uint32_t own_mtu() const noexcept override;
  [[nodiscard]] std::string start(pools, const rss_key&, eal_log&) override;

  [[nodiscard]] const device_facts& facts() const noexcept override { return facts_; }
  [[nodiscard]] driver_queue& queue(unsigned index) noexcept override {
    if (memif_queues_.empty()) return queues_[index];
    return *memif_queues_[index];
  }
  [[nodiscard]] device_losses losses() const override;
  [[nodiscard]] std::unique_ptr<device_watch> watch() const override;
  [[nodiscard]] std::vector<link_state> links() const override;
  [[nodiscard]] std::uint32_t wire_mbps(std::span<const link_state>) const override;
  [[nodiscard]] std::vector<nic_statistic> statistics() const override;
  result<> remove_members(std::uint32_t failed) override;
  [[nodiscard]] arp_copies* arp() const noexcept override { return arp_.get(); }
  [[nodiscard]] std::string map_for_dma(mutable_bytes) override;
  void attach_peer() override;
  [[nodiscard]] bool set_rss_table(std::span<const std::uint16_t> queues) override {
    return write_rss_table(device_, queues);
  }
  [[nodiscard]] std::optional<port_set> shared_ports() const noexcept override;
  [[nodiscard]] std::string take_ports(std::uint16_t first, std::uint16_t last) override;

 private:
  nic(nic_spec spec, own_traffic ours, unsigned workers)
      : spec_(std::move(spec)), ours_(std::move(ours)), workers_(workers) {}
  // The steps of attach() and start(). returns: why it failed, or an empty text.
  [[nodiscard]] std::string find_hardware(eal_log&);
  [[nodiscard]] std::string add_virtual(const std::string& name, const std::string& arguments,
                                        eal_log&);
  [[nodiscard]] std::string choose_mtu(frame_pool_dpdk&);
  [[nodiscard]] std::string configure(std::uint16_t queues, const rss_key&, eal_log&);
  [[nodiscard]] std::string set_mtu(eal_log&);
  [[nodiscard]] int set_up_queues(pools);
  [[nodiscard]] int start_device(pools, eal_log&);
  [[nodiscard]] std::string direct_traffic(std::uint16_t queues, const rss_key&);
  [[nodiscard]] std::string take_over_xdp(const xdp_descriptors& earlier);
  [[nodiscard]] std::string copy_arp_from(const std::string& interface);
  result<> check_free_frames(pools) const;
  result<> add_virtio_user(eal_log&);
  result<> choose_speed();
  result<> apply_link_options(std::uint16_t queues, eal_log&);
  result<> make_queues(std::uint16_t count, eal_log&);
  result<> open_interrupts(eal_log&);
  void fall_back_to_polling(const std::string& reason);
  void measure_receive_ring(const frame_pool_dpdk&);
  void describe_vf();
  void wait_for_link();
  void check_speed();

  static constexpr std::uint16_t no_device = 0xffff;

  nic_spec spec_;
  own_traffic ours_;
  unsigned workers_;
  std::vector<ethdev> members_;       ///< the one device, or those of a bond
  std::uint16_t device_ = no_device;  ///< the port that we use: the member's, or the bond's
  rte_eth_dev_info info_{};           ///< of that port, once it is configured
  rte_eth_conf granted_{};
  std::uint16_t send_ring_ = 0;  ///< descriptors of each queue
  device_facts facts_;
  mutable missed_frames missed_;  ///< of an active-backup bond
  std::mutex interrupt_mask_;
  std::vector<ethdev_queue> queues_;
  std::vector<std::unique_ptr<memif_queue>> memif_queues_;  ///< in front of queues_, or none
  std::unique_ptr<vhost::relay> relay_;
  std::unique_ptr<xdp_device> xdp_;
  std::unique_ptr<flow_isolation> isolation_;
  std::unique_ptr<arp_copies> arp_;
};

}  // namespace wirebird::port
