#include "control/commands/host/checks.hh"
#include "control/commands/host/driver_choice.hh"

#include <algorithm>
#include <utility>

namespace wirebird::commands::host {

namespace {

finding check_missing_iommu(const machine& host, const pci_nic& nic) {
  const std::string cpus = host.files.read("/proc/cpuinfo");
  const bool is_virtual = cpus.find(" hypervisor") != std::string::npos;
  // An Arm CPU does not reveal a hypervisor, and Linux uses an SMMU without any parameter.
  const bool is_arm = cpus.find("CPU implementer") != std::string::npos;
  const std::string enable = is_arm ? "systemctl reboot --firmware-setup  # enable the SMMU"
                                    : kernel_parameters_command("iommu", "intel_iommu=on iommu=pt");
  if (nic.is_in_user_space() || host.allows_no_iommu)
    return {"iommu", result::warn, "none: the NIC and its process can write to all memory", enable};
  if (is_arm)
    return {"iommu", result::fail, "this machine has no SMMU, or it is off in the firmware",
            host.setup_command(" --no-iommu")};
  if (is_virtual)
    return {"iommu", result::fail, "this virtual machine has none, or it is off",
            host.setup_command(" --no-iommu")};
  return {"iommu", result::fail, "off; the firmware must enable VT-d or AMD-Vi, too", enable};
}

finding check_iommu(const machine& host, const pci_nic& nic) {
  if (!nic.shared_driver.empty())
    return {"iommu", result::pass, "not needed beside " + nic.shared_driver};
  if (!has_iommu(host.files, nic)) return check_missing_iommu(host, nic);
  const std::string path = pci_path(nic.address) + "/iommu_group";
  const std::string group = "group " + host.files.link(path).filename().string();
  // VFIO only opens a group in which no driver of the kernel does DMA.
  for (const std::string& other : host.files.list(path + "/devices")) {
    const std::string driver = driver_of(host.files, other);
    if (std::ranges::count(host.nics, other, &pci_nic::address) > 0 || driver.empty() ||
        driver == "vfio-pci" || driver == "pcieport" || driver == "pci-stub")
      continue;
    // The user has not asked about that NIC, and it may be the only way into the machine.
    const std::string fix =
        is_nic(host.files, other)
            ? host.check_command() + " " + shell_word(other) + "  # both must leave the kernel"
            : "echo " + shell_word(other) + " >" + shell_word(pci_path(other) + "/driver/unbind");
    return {"iommu", result::fail,
            std::string(group)
                .append(" also has ")
                .append(other)
                .append(", which ")
                .append(driver)
                .append(" uses"),
            fix};
  }
  return {"iommu", result::pass, group};
}

finding check_driver(const machine& host, const pci_nic& nic) {
  const bool is_shared = !nic.shared_driver.empty();
  const bool works =
      nic.is_in_user_space() && obstacle_of_driver(host.files, nic, nic.driver) == nullptr;
  if (is_shared ? nic.driver == nic.shared_driver : works)
    return {"driver", result::pass, nic.driver};
  const std::string wanted = driver_for(host.files, nic);
  if (const char* const obstacle = obstacle_of_driver(host.files, nic, wanted))
    return {"driver", result::fail,
            "without an IOMMU this kernel has only " + wanted + ", but " + obstacle,
            install_igb_uio};
  finding found{"driver", result::fail,
                (nic.driver.empty() ? "none" : nic.driver) + ", but DPDK needs " + wanted,
                host.setup_command()};
  if (!host.files.exists("/sys/bus/pci/drivers/" + wanted))
    found.changes.push_back(
        {change::kind::load_module, wanted, module_parameter(host.files, nic, wanted)});
  if (wanted == "vfio-pci" && !has_iommu(host.files, nic))
    found.changes.push_back({change::kind::write, no_iommu_parameter, "Y"});
  found.changes.push_back({change::kind::take_device, nic.address, wanted});
  return found;
}

finding check_numa(const machine& host, const pci_nic& nic) {
  const cpu_plan& cpus = host.cpus;
  if (cpus.nodes.size() <= 1) return {"numa", result::pass, "the machine has one node"};
  if (!nic.node || !cpus.nodes.contains(*nic.node))
    return {"numa", result::warn, "the firmware does not name the NIC's node",
            "echo 0 >" + shell_word(pci_path(nic.address) + "/numa_node") +
                "  # or the node of its slot"};
  const std::string node = "node " + std::to_string(*nic.node);
  const cpu_set& local = cpus.nodes.at(*nic.node);
  const cpu_set remote = without(cpus.workers_of(nic), local);
  if (remote.empty()) return {"numa", result::pass, "the NIC and the workers are on " + node};
  for (const nic_device& device : cpus.devices) {
    // Other cores would only move the warning to the other member.
    if (std::ranges::count(device.members, nic.address) == 0 || device.node == nic.node ||
        !device.node || !cpus.nodes.contains(*device.node) ||
        !without(remote, cpus.nodes.at(*device.node)).empty())
      continue;
    return {"numa", result::warn,
            "the NIC is on " + node + " and the first member of its bond on node " +
                std::to_string(*device.node) + ", so frames cross between the nodes",
            "lspci -tv  # to avoid that, move the cards to slots of one node"};
  }
  cpu_set better = without(cpus.workers, remote);
  if (remote == cpus.workers_of(nic) && !local.empty()) better.insert(*local.rbegin());
  return {"numa", result::warn,
          "the NIC is on " + node + ", but CPUs " + list_of(remote) + " are not",
          local.empty() ? "lspci -tv  # move the NIC to a slot of a node with CPUs"
                        : "wirebird --cores " + list_of(better)};
}

finding check_queues(const machine& host, const pci_nic& nic) {
  const std::size_t workers = host.cpus.workers_of(nic).size();
  if (workers == 1) return {"queues", result::pass, "one worker needs only one queue"};
  if (nic.receive_queues == 0)
    return {"queues", result::warn, "unknown without a driver of the kernel; the server logs them",
            "journalctl -u wirebird -g 'queues for'"};
  const std::string detail =
      std::to_string(nic.receive_queues) + " for " + std::to_string(workers) + " workers";
  if (nic.receive_queues >= workers) return {"queues", result::pass, detail};
  std::string fix =
      "wirebird --workers " + std::to_string(nic.receive_queues * host.cpus.devices.size());
  if (!nic.interfaces.empty())
    fix = "ethtool -L " + shell_word(nic.interfaces.front()) + " combined " +
          std::to_string(workers) + "  # or: " + fix;
  return {"queues", result::warn, detail + ", so frames are copied between workers", fix};
}

}  // namespace

bool needs_physical_addresses(const system_files& files, const pci_nic& nic) {
  const bool is_uio = nic.is_in_user_space() && nic.driver != "vfio-pci";
  return nic.shared_driver.empty() && (is_uio || !has_iommu(files, nic));
}

std::vector<finding> check_nics(const machine& host) {
  if (host.nics.empty())
    return {{"driver", result::fail, "this machine has no PCI NIC",
             "wirebird --nic af_xdp:INTERFACE  # or omit --nic"}};
  std::vector<finding> all;
  for (const pci_nic& nic : host.nics) {
    const std::size_t first = all.size();
    for (const auto check : {check_iommu, check_driver, check_numa, check_queues, check_pcie_link})
      all.push_back(check(host, nic));
    for (const auto check : {check_ddp_package, check_kernel_bond, check_write_combining})
      if (auto found = check(host, nic)) all.push_back(std::move(*found));
    for (std::size_t i = first; i < all.size(); ++i) all[i].nic = nic.address;
  }
  return all;
}

}  // namespace wirebird::commands::host
