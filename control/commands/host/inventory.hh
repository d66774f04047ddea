#pragma once

#include "control/commands/host/cpu_set.hh"
#include "control/commands/host/system_files.hh"

#include <map>
#include <optional>
#include <string>
#include <vector>

/// What a machine has, and which of it the server would use.
namespace wirebird::commands::host {

struct pci_nic {
  std::string address;
  std::string driver;  ///< empty: none
  /// NVIDIA's and Microsoft's NICs: DPDK works beside this driver of the kernel. Empty for others.
  std::string shared_driver;
  std::optional<unsigned> node;
  std::vector<std::string> interfaces;  ///< while a driver of the kernel has it
  unsigned receive_queues = 0;          ///< 0: unknown

  /// Whether its driver hands the whole device to a process.
  [[nodiscard]] bool is_in_user_space() const;
};

[[nodiscard]] std::string pci_path(const std::string& address);
[[nodiscard]] std::string driver_of(const system_files&, const std::string& address);
[[nodiscard]] bool is_nic(const system_files&, const std::string& address);
[[nodiscard]] pci_nic read_nic(const system_files&, const std::string& address);

/// `names`: PCI addresses or interfaces. Without any, the NICs that are bound for DPDK, or else
/// all. Throws for a name that is not a PCI NIC.
[[nodiscard]] std::vector<pci_nic> find_nics(const system_files&,
                                             const std::vector<std::string>& names);

/// One device of the server's `nic`: a NIC or a bond.
struct nic_device {
  std::vector<std::string> members{};  ///< PCI addresses
  std::optional<unsigned> node{};      ///< of the first member
  cpu_set workers{};                   ///< set by plan_cpus()
};

[[nodiscard]] nic_device device_of(const std::vector<pci_nic>& members);

struct cpu_plan {
  cpu_set online;
  cpu_set isolated;
  std::map<unsigned, cpu_set> nodes;  ///< empty if the kernel has no NUMA support
  cpu_set workers;
  cpu_set worker_cores;  ///< the workers' CPUs with their sibling threads
  std::vector<nic_device> devices;

  [[nodiscard]] unsigned node_of(unsigned cpu) const;
  [[nodiscard]] const cpu_set& workers_of(const pci_nic&) const;
};

/// The workers get `cores` if that is not empty, else the isolated CPUs, else the cores that the
/// server would choose; `count` of them if that is not 0. Throws if the machine lacks them.
/// requires: at least one device, which may have no members.
[[nodiscard]] cpu_plan plan_cpus(const system_files&, std::vector<nic_device>, const cpu_set& cores,
                                 unsigned count);

}  // namespace wirebird::commands::host
