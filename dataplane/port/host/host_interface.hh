#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/own_traffic.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace wirebird::port {

/// The interface through which the kernel uses a card that is ours: a TAP device with the card's
/// Ethernet address and MTU. Made on the main thread; its descriptor is for any.
///
/// One that is there already, from `ip tuntap add`, keeps its addresses and routes and stays
/// afterwards. Else it gets our address and gateway, and ends with the process.
class host_interface {
 public:
  /// Errors: no rights (CAP_NET_ADMIN), no /dev/net/tun, in use.
  [[nodiscard]] static result<std::unique_ptr<host_interface>> open(const std::string& name,
                                                                    const mac_address&,
                                                                    std::uint32_t mtu,
                                                                    const own_traffic&);
  host_interface(const host_interface&) = delete;
  host_interface& operator=(const host_interface&) = delete;

  /// Reads and writes whole frames, one a call, and never waits.
  [[nodiscard]] int descriptor() const noexcept { return descriptor_.get(); }

  /// Lowers the interface's MTU again if a DHCP client or an operator has raised it above what the
  /// NIC can carry: the kernel's longer frames would be dropped, and its connections would hang.
  /// returns: a warning when the MTU is first found too high, or an empty text.
  [[nodiscard]] std::string limit_mtu(std::uint32_t mtu_max);

 private:
  host_interface(std::string name, int descriptor) noexcept
      : name_(std::move(name)), descriptor_(descriptor) {}

  std::string name_;
  owned_descriptor descriptor_;
  std::uint32_t reported_mtu_ = 0;
};

}  // namespace wirebird::port
