#pragma once

#include "dataplane/port/outcome.hh"
#include "dataplane/port/own_traffic.hh"

#include <cstdint>
#include <string>

namespace wirebird::port {

/// The interface through which the kernel uses a card that is ours: a TAP device with the card's
/// Ethernet address and MTU. Made on the main thread; its descriptor is for any.
///
/// One that is there already, from `ip tuntap add`, keeps its addresses and routes and stays
/// afterwards. Else it gets our address and gateway, and ends with the process.
class host_interface {
 public:
  /// Errors: no rights (CAP_NET_ADMIN), no /dev/net/tun, in use.
  [[nodiscard]] static outcome<host_interface> open(const std::string& name, const mac_address&,
                                                    std::uint32_t mtu, const own_traffic&);
  ~host_interface();
  host_interface(const host_interface&) = delete;
  host_interface& operator=(const host_interface&) = delete;

  /// Reads and writes whole frames, one a call, and never waits.
  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

 private:
  explicit host_interface(int descriptor) noexcept : descriptor_(descriptor) {}

  int descriptor_;
};

}  // namespace wirebird::port
