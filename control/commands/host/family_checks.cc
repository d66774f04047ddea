// What only some families of NICs need.
#include "control/commands/host/checks.hh"
#include "control/commands/host/driver_choice.hh"

#include <array>
#include <filesystem>
#include <string_view>

namespace wirebird::commands::host {

namespace {

/// The PCI device IDs of DPDK's ice driver.
constexpr std::string_view intel_800_series =
    "0dbd 0dcd 1248 1249 124a 124c 124d 124e 124f 1261 1262 1263 1265 1266 1267 12d1 12d2 12d3 "
    "12d5 12d8 12da 12dc 12dd 12de 151d 1591 1592 1593 1599 159a 159b 1888 188a 188b 188c 188d "
    "188e 1890 1891 1892 1893 1894 1897 1898 1899 189a 579c 579d 579e 579f";

struct package_format {
  const char* suffix;
  const char* unpacker;
  bool is_read_by_dpdk;  ///< by the DPDK of this build
};

constexpr std::array<package_format, 3> package_formats{
    {{"", "", true},
     {".xz", "xzcat ", WIREBIRD_DPDK_READS_XZ},
     {".zst", "zstdcat ", WIREBIRD_DPDK_READS_ZSTD}}};

bool needs_ddp_package(const system_files& files, const pci_nic& nic) {
  const std::string id = files.read(pci_path(nic.address) + "/device");
  return files.read(pci_path(nic.address) + "/vendor") == "0x8086" && id.size() == 6 &&
         intel_800_series.find(id.substr(2)) != std::string_view::npos;
}

/// The files that ice_load_pkg tries: `ice.pkg`, and one with the NIC's serial number.
bool is_ddp_name(std::string_view name) {
  constexpr std::string_view with_serial = "ice-0123456789abcdef.pkg";
  return name == "ice.pkg" || (name.size() == with_serial.size() && name.starts_with("ice-") &&
                               name.find_first_not_of("0123456789abcdef", 4) == name.size() - 4 &&
                               name.ends_with(".pkg"));
}

/// returns: the path of a package whose name ends with `suffix`, or an empty text.
std::string find_ddp_package(const system_files& files, std::string_view suffix) {
  for (const std::string folder :
       {"/lib/firmware/updates/intel/ice/ddp/", "/lib/firmware/intel/ice/ddp/"})
    for (const std::string& name : files.list(folder, "ice")) {
      std::error_code error;
      if (name.ends_with(suffix) && is_ddp_name(name.substr(0, name.size() - suffix.size())) &&
          std::filesystem::is_regular_file(files.located(folder + name), error))
        return folder + name;
    }
  return "";
}

/// The kernel's bond that a NIC belongs to; empty if there is none.
std::string kernel_bond_of(const system_files& files, const std::string& address) {
  const std::string net = pci_path(address) + "/net/";
  for (const std::string& interface : files.list(net))
    if (files.exists(net + interface + "/bonding_slave"))
      return files.link(net + interface + "/master").filename();
  return "";
}

}  // namespace

std::optional<finding> check_ddp_package(const machine& host, const pci_nic& nic) {
  if (!needs_ddp_package(host.files, nic)) return std::nullopt;
  const result missing = host.allows_no_ddp ? result::warn : result::fail;
  for (const package_format& format : package_formats) {
    const std::string path = find_ddp_package(host.files, format.suffix);
    if (path.empty()) continue;
    if (format.is_read_by_dpdk) return finding{"ddp_package", result::pass, path};
    return finding{"ddp_package", missing,
                   path + " is compressed, and this build of DPDK cannot read that",
                   format.unpacker + path + " >" + path.substr(0, path.rfind('.'))};
  }
  return finding{"ddp_package", missing,
                 "there is no /lib/firmware/intel/ice/ddp/ice.pkg, so DPDK can drive the NIC only "
                 "in safe mode (--no-ddp)",
                 "apt install firmware-misc-nonfree  # or copy ice.pkg from linux-firmware"};
}

std::optional<finding> check_kernel_bond(const machine& host, const pci_nic& nic) {
  const std::string bond =
      nic.shared_driver == "mlx5_core" ? kernel_bond_of(host.files, nic.address) : "";
  if (bond.empty()) return std::nullopt;
  const std::string card = nic.address.substr(0, nic.address.rfind('.') + 1);
  for (const std::string& other : host.files.list("/sys/bus/pci/devices"))
    if (!other.starts_with(card) && kernel_bond_of(host.files, other) == bond)
      return finding{"kernel_bond", result::warn,
                     shell_word(bond) + " also has " + other +
                         " of another card, and clients on that link cannot reach the server",
                     "wirebird --nic pci:" + nic.address + "+" + other +
                         ",bond=lacp,exclusive  # in place of the kernel's bond"};
  return finding{"kernel_bond", result::pass, shell_word(bond) + " has only ports of this card"};
}

// Neither module shows whether it combines writes, so these findings cannot be more than warnings.
std::optional<finding> check_write_combining(const machine& host, const pci_nic& nic) {
  if (!is_ena(host.files, nic)) return std::nullopt;
  const std::string best = driver_for(host.files, nic);
  if (best == "igb_uio" && !nic.is_in_user_space() &&
      host.files.exists("/sys/bus/pci/drivers/igb_uio"))
    return finding{"ena_driver", result::warn,
                   "igb_uio is already loaded, and has write combining only if that was with "
                   "wc_activate=1",
                   "modprobe -r igb_uio && modprobe igb_uio wc_activate=1"};
  if ((nic.is_in_user_space() ? nic.driver : best) != "vfio-pci") return std::nullopt;
  std::string fix = install_igb_uio;
  if (has_iommu(host.files, nic))
    fix = "modinfo -n vfio-pci  # replace this module with one that has AWS's patch";
  else if (best == "igb_uio")
    fix = "wirebird host undo && " + host.setup_command(host.allows_no_iommu ? "" : " --no-iommu") +
          "  # for igb_uio";
  return finding{"ena_driver", result::warn,
                 "ENA is slow without write combining, which vfio-pci has only with AWS's patch",
                 fix};
}

}  // namespace wirebird::commands::host
