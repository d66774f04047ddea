#pragma once

#include "dataplane/port/ethdev/driver_quirks.hh"
#include "dataplane/port/nic_health.hh"
#include "dataplane/port/nic_spec.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <rte_ethdev.h>

namespace wirebird::port {

/// One of DPDK's Ethernet ports as it was before we configured it. Main thread.
struct ethdev {
  std::string name;  ///< of the device on its bus
  std::uint16_t id = 0;
  std::uint16_t own_mtu = 0;
  rte_eth_dev_info info{};
  driver_quirks quirks;
  bool has_failed = false;  ///< it has left its bond, and its driver is no longer asked anything

  /// The first port of the device with this name on its bus. Some drivers give their ports other
  /// names. returns: nothing if no driver has taken the device.
  [[nodiscard]] static std::optional<ethdev> find(const std::string& name);

  /// Asking also restarts the negotiation of an SFP+ module on ixgbe.
  [[nodiscard]] link_state link() const;
  /// Both require a started device. returns: a negative errno, or 0.
  [[nodiscard]] int set_pause(pause_mode) const;
  [[nodiscard]] int set_fec(fec_mode) const;
  void add_statistics(std::vector<nic_statistic>& into) const;
};

/// returns: the name of a virtual driver, followed by the lowest number that no device has.
[[nodiscard]] std::string unused_device_name(const std::string& driver);

}  // namespace wirebird::port
