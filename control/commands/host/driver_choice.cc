#include "control/commands/host/driver_choice.hh"

#include <algorithm>
#include <fstream>
#include <string_view>

namespace wirebird::commands::host {

namespace {

// Intel's PCI device IDs.
constexpr std::string_view intel_700_series =
    "0cf8 0d58 101f 104e 104f 1572 1574 1580 1581 1583 1584 1585 1586 1587 1588 1589 158a 158b "
    "15ff";
constexpr std::string_view intel_x550 =
    "1563 15aa 15ab 15ac 15ad 15ae 15b0 15c2 15c3 15c4 15c6 15c7 15c8 15ca 15cc 15ce 15d1 15e4 "
    "15e5";
constexpr std::string_view intel_vfs =
    "10ed 1515 152e 1530 154c 1564 1565 1571 15a8 15a9 15b4 15c5 1889 374d 37cd";

constexpr bool ena_driver_polls = WIREBIRD_ENA_POLLS;

/// Debian's kernels lack this mode. Its parameter only appears once the module is loaded.
bool has_no_iommu_mode(const system_files& files) {
  const std::string configuration = "/boot/config-" + files.read("/proc/sys/kernel/osrelease");
  return files.exists(no_iommu_parameter) ||
         files.read(configuration).find("CONFIG_VFIO_NOIOMMU=y") != std::string::npos;
}

bool has_igb_uio(const system_files& files) {
  std::ifstream modules(
      files.located("/lib/modules/" + files.read("/proc/sys/kernel/osrelease") + "/modules.dep"));
  for (std::string line; std::getline(modules, line);)
    if (line.find("/igb_uio.ko") != std::string::npos) return true;
  return files.exists("/sys/bus/pci/drivers/igb_uio");
}

}  // namespace

bool is_ena(const system_files& files, const pci_nic& nic) {
  return files.read(pci_path(nic.address) + "/vendor") == "0x1d0f";
}

/// In its no-IOMMU mode, VFIO creates a group with a name of its own.
bool has_iommu(const system_files& files, const pci_nic& nic) {
  const std::string group = pci_path(nic.address) + "/iommu_group";
  return files.exists(group) && files.read(group + "/name") != "vfio-noiommu";
}

std::string driver_for(const system_files& files, const pci_nic& nic) {
  if (!nic.shared_driver.empty()) return nic.shared_driver;
  if (has_iommu(files, nic)) return "vfio-pci";
  // The stock vfio-pci has no write combining.
  if (is_ena(files, nic) && has_igb_uio(files)) return "igb_uio";
  if (has_no_iommu_mode(files)) return "vfio-pci";
  return has_igb_uio(files) ? "igb_uio" : "uio_pci_generic";
}

const char* obstacle_of_driver(const system_files& files, const pci_nic& nic,
                               const std::string& driver) {
  if (driver != "uio_pci_generic") return nullptr;  // the others have MSI-X
  if (is_ena(files, nic)) return ena_driver_polls ? nullptr : "ENA needs MSI-X before DPDK 24.03";
  const std::string path = pci_path(nic.address);
  const std::string vendor = files.read(path + "/vendor");
  const std::string id = files.read(path + "/device");
  const bool is_intel = vendor == "0x8086";
  const auto is_in = [&](std::string_view ids) {
    return is_intel && id.size() == 6 && ids.find(id.substr(2)) != std::string_view::npos;
  };
  if (is_in(intel_700_series)) return "Intel's 700 series does not bind to it";
  if (is_in(intel_x550)) return "the X550 gets no interrupts from it";
  // A guest sees no link to the PF. There, Intel's and Broadcom's VFs are the NICs without an IRQ.
  const bool lacks_irq = (is_intel || vendor == "0x14e4") && files.read(path + "/irq") == "0";
  return files.exists(path + "/physfn") || is_in(intel_vfs) || lacks_irq ? "a VF needs MSI-X"
                                                                         : nullptr;
}

std::string module_parameter(const system_files& files, const pci_nic& nic,
                             const std::string& driver) {
  // ENA's transmit queues lie in the device, and are slow without write combining.
  return driver == "igb_uio" && is_ena(files, nic) ? "wc_activate=1" : "";
}

}  // namespace wirebird::commands::host
