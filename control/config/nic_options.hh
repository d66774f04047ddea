#pragma once

#include "dataplane/base/address.hh"

#include <optional>
#include <string>
#include <vector>

namespace wirebird::config {

/// One device of `nic`, with its addresses. The members mean the same as those of `options`.
struct nic_options {
  std::string nic;  ///< without the parameters `ip`, `gateway` and `node`
  std::optional<interface_address> interface;
  bool dhcp = false;  ///< `interface` comes from a lease, once the device is open
  std::optional<ip_address> gateway;
  std::vector<interface_address> more_addresses;
  std::optional<ip_address> other_gateway;
  std::vector<ip_address> virtual_addresses;
  std::optional<unsigned> node;  ///< NUMA node; absent: the one that the kernel reports

  [[nodiscard]] bool is_hardware() const noexcept {
    return nic.starts_with("pci:") || nic.starts_with("vmbus:");
  }
};

}  // namespace wirebird::config
