// What a server on the kernel's address takes from other programs. `setup` changes nothing here.
#include "control/commands/host/checks.hh"
#include "control/os/dial_ports.hh"

#include <algorithm>

namespace wirebird::commands::host {

// The check runs before a server does and reads no configuration, so each warning has a condition.
std::vector<finding> check_dial_ports(const machine& host) {
  std::vector<finding> all;
  if (std::ranges::all_of(host.nics, &std::string::empty, &pci_nic::shared_driver)) return all;
  const auto add = [&all](const char* check, const std::optional<dial_ports::conflict>& found) {
    if (found)
      all.push_back(
          {check, result::warn,
           found->problem + " (matters only with --nic pci: and an address of the kernel)",
           found->cure});
  };
  add("local_ports", dial_ports::ephemeral_conflict(host.files.located("/proc")));
  add("listeners", dial_ports::listener_conflict(host.files.located("/proc")));
  return all;
}

}  // namespace wirebird::commands::host
