#pragma once

#include "dataplane/port/driver.hh"

#include <string>

namespace wirebird::port {

/// For the log, in the words of `ethtool -K`: `TAP, MTU 1500, offloads: rx tx tso`.
[[nodiscard]] inline std::string path_of(const device_facts& device) {
  const port_capabilities& granted = device.capabilities;
  std::string offloads;
  if (granted.verifies_checksums) offloads += " rx";
  if (granted.fills_checksums) offloads += " tx";
  if (granted.segments_tcp) offloads += " tso";
  if (device.limits.lro) offloads += " lro";
  return device.path + ", MTU " + std::to_string(granted.mtu) +
         ", offloads:" + (offloads.empty() ? " none" : offloads);
}

}  // namespace wirebird::port
