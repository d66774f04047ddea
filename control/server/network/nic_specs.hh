#pragma once

#include "control/config/nic_options.hh"
#include "dataplane/port/nic_spec.hh"

#include <set>
#include <string>
#include <vector>

namespace wirebird::agent {

/// Parses all devices of `nic`. No two may use the same hardware, interface or socket.
inline result<std::vector<port::nic_spec>> parse_nic_specs(
    const std::vector<config::nic_options>& nics) {
  std::vector<port::nic_spec> specs;
  std::set<std::string> used;
  for (const config::nic_options& each : nics) {
    const auto spec = port::parse_nic_spec(each.nic);
    if (!spec) return std::unexpected(spec.error());
    std::set<std::string> names(spec->pci_addresses.begin(), spec->pci_addresses.end());
    names.insert(spec->name);
    if (!spec->host.empty()) names.insert(spec->host);
    for (const std::string& name : names)
      if (!used.insert(name).second) return std::unexpected("--nic: " + name + " is named twice");
    specs.push_back(*spec);
  }
  return specs;
}

}  // namespace wirebird::agent
