// What a server on the kernel's address takes from other programs. `setup` changes nothing here.
#include "control/commands/host/checks.hh"
#include "control/os/dial_ports.hh"

namespace wirebird::commands::host {

// The check runs before a server does and reads no configuration, so each warning has a condition.
std::vector<finding> check_dial_ports(const system_files& files) {
  std::vector<finding> all;
  const auto add = [&all](const char* check, const std::optional<dial_ports::conflict>& found) {
    if (found)
      all.push_back({check, result::warn,
                     found->problem +
                         " (matters only on an address that is shared with the kernel, with "
                         "routes, gateways, remotes or an NVIDIA NIC)",
                     found->cure});
  };
  add("local_ports", dial_ports::ephemeral_conflict(files.located("/proc")));
  add("listeners", dial_ports::listener_conflict(files.located("/proc")));
  return all;
}

}  // namespace wirebird::commands::host
