#pragma once

#include "dataplane/port/driver.hh"
#include "dataplane/port/ethdev/ethdev_queue.hh"
#include "dataplane/port/nic_spec.hh"
#include "dataplane/port/outcome.hh"
#include "dataplane/port/own_traffic.hh"
#include "dataplane/port/xdp/xdp_link.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::port {

/// A device that one of DPDK's drivers runs: a PCI card, AF_XDP, or another virtual device.
class nic final : public driver {
 public:
  /// Places in each of the two rings of a queue pair.
  [[nodiscard]] static std::uint16_t ring_frames(nic_kind) noexcept;
  /// The data room that a frame needs for a packet of the MTU.
  [[nodiscard]] static std::uint32_t frame_bytes(const nic_spec&) noexcept;

  /// Makes the device known to DPDK, so that its place in the machine is.
  [[nodiscard]] static outcome<driver> attach(const nic_spec&, const own_traffic&, unsigned queues,
                                              eal_log&);
  ~nic() override;

  [[nodiscard]] int memory_node() const noexcept override;
  [[nodiscard]] unsigned queues_max() const noexcept override;
  [[nodiscard]] std::string start(pools, const rss_key&, eal_log&) override;

  [[nodiscard]] const device_facts& facts() const noexcept override { return facts_; }
  [[nodiscard]] driver_queue& queue(unsigned index) noexcept override { return queues_[index]; }
  [[nodiscard]] device_losses losses() const override;
  [[nodiscard]] std::unique_ptr<device_watch> watch() const override;
  [[nodiscard]] arp_copies* arp() const noexcept override { return arp_.get(); }
  void take_ports(std::uint16_t first, std::uint16_t last) noexcept override;

 private:
  nic(const nic_spec& spec, const own_traffic& ours) : spec_(spec), ours_(ours) {}
  [[nodiscard]] int create(unsigned queues);
  [[nodiscard]] bool may_zero_copy() const noexcept;
  [[nodiscard]] int add(const char* name, const std::string& arguments);
  [[nodiscard]] int configure(std::uint16_t queues, const rss_key&);
  [[nodiscard]] int set_up_queues(pools);
  [[nodiscard]] std::string settle(std::uint16_t queues, const rss_key&);
  [[nodiscard]] std::string settle_xdp();
  void wait_for_link();

  nic_spec spec_;
  own_traffic ours_;
  std::uint16_t device_ = no_device;
  device_facts facts_;
  bool hashes_flows_ = false;
  bool fills_ip_checksum_ = false;
  std::vector<ethdev_queue> queues_;
  std::unique_ptr<xdp_link> xdp_;
  std::unique_ptr<arp_copies> arp_;
  std::vector<int> xdp_sockets_;  ///< one a queue; the driver's

  static constexpr std::uint16_t no_device = 0xffff;
};

}  // namespace wirebird::port
