#pragma once

#include "control/commands/host/inventory.hh"

#include <string>

/// Which kernel driver lets DPDK run a NIC on this machine.
namespace wirebird::commands::host {

inline constexpr const char* no_iommu_parameter =
    "/sys/module/vfio/parameters/enable_unsafe_noiommu_mode";

inline constexpr const char* install_igb_uio =
    "apt install linux-headers-$(uname -r) dpdk-kmods-dkms  # for igb_uio";

[[nodiscard]] bool has_iommu(const system_files&, const pci_nic&);
[[nodiscard]] bool is_ena(const system_files&, const pci_nic&);

/// The best driver that the machine has. It may still have an obstacle.
[[nodiscard]] std::string driver_for(const system_files&, const pci_nic&);
/// Why the NIC does not work with `driver`; null if it does.
[[nodiscard]] const char* obstacle_of_driver(const system_files&, const pci_nic&,
                                             const std::string& driver);
/// The parameter with which to load `driver` for this NIC; it may be empty.
[[nodiscard]] std::string module_parameter(const system_files&, const pci_nic&,
                                           const std::string& driver);

}  // namespace wirebird::commands::host
