#pragma once

#include "control/commands/host/change.hh"
#include "control/commands/host/inventory.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::commands::host {

/// `fail`: the server cannot start on the NIC. `warn`: it starts, but is slower or less safe.
enum class result : std::uint8_t { pass, warn, fail };

struct finding {
  std::string check;
  result status = result::pass;
  std::string detail;
  std::string fix{};              ///< a shell command; empty if the check passes
  std::vector<change> changes{};  ///< what `setup` does about it; empty if it can do nothing
  std::string nic{};              ///< PCI address, if the finding is about one NIC
};

/// What the checks examine.
struct machine {
  const system_files& files;
  std::vector<pci_nic> nics;
  cpu_plan cpus;
  bool allows_no_iommu = false;
  std::string setup_options;  ///< to repeat in a suggested `wirebird host`
  /// No NIC was named, and there are several: `nics` are candidates, not a choice.
  bool is_ambiguous = false;
  std::uint32_t mtu = 0;  ///< the server's `mtu=`; 0: any up to that of AWS
  bool lro = false;
  bool allows_no_ddp = false;

  /// The command that sets up this machine for these NICs; `more` are further options.
  [[nodiscard]] std::string setup_command(const std::string& more = "") const;
  /// The command that checks the same.
  [[nodiscard]] std::string check_command() const;
};

/// The command that adds kernel parameters with GRUB, in a file that is named after the topic.
/// `before_reboot`: a further step for its comment, which ends with "and ".
[[nodiscard]] std::string kernel_parameters_command(const std::string& topic,
                                                    const std::string& parameters,
                                                    const std::string& before_reboot = "");

[[nodiscard]] finding check_c_states(const machine&);
[[nodiscard]] finding check_numa_balancing(const machine&);
[[nodiscard]] finding check_swap(const machine&);
[[nodiscard]] finding check_pcie_link(const machine&, const pci_nic&);
/// These return nothing for a NIC that they do not concern.
[[nodiscard]] std::optional<finding> check_ddp_package(const machine&, const pci_nic&);
[[nodiscard]] std::optional<finding> check_kernel_bond(const machine&, const pci_nic&);
[[nodiscard]] std::optional<finding> check_write_combining(const machine&, const pci_nic&);
/// Warnings about other programs that use the ports from which the server dials, if a NIC
/// works beside the kernel's driver; usually none.
[[nodiscard]] std::vector<finding> check_dial_ports(const machine&);

/// All checks that are not about one NIC.
[[nodiscard]] std::vector<finding> check_cpus_and_memory(const machine&);
/// IOMMU, driver, NUMA locality, queues and PCIe link of each NIC, and what its family needs.
[[nodiscard]] std::vector<finding> check_nics(const machine&);

/// Whether DPDK would give the NIC physical addresses, which only huge pages have.
[[nodiscard]] bool needs_physical_addresses(const system_files&, const pci_nic&);

}  // namespace wirebird::commands::host
