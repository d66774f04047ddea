#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/static_route.hh"

#include <cstdint>
#include <string>

namespace wirebird::port {

/// Sets up an interface of the kernel as `ip link`, `ip address` and `ip route` would; at start-up.
/// Each call returns whether it worked; else errno says why not.
class interface_setter {
 public:
  explicit interface_setter(const std::string& interface);
  interface_setter(const interface_setter&) = delete;
  interface_setter& operator=(const interface_setter&) = delete;

  [[nodiscard]] bool set_mac(const mac_address&) const;
  [[nodiscard]] bool set_mtu(std::uint32_t bytes) const;
  /// Raises `txqueuelen`; a longer queue stays as it is.
  [[nodiscard]] bool lengthen_queue(int packets) const;
  [[nodiscard]] bool set_address(const interface_address&) const;
  [[nodiscard]] bool bring_up() const;
  /// One that is there already stays as it is. requires: IPv4.
  [[nodiscard]] bool add_route(const static_route&) const;

 private:
  std::string interface_;
  owned_descriptor socket_;
};

}  // namespace wirebird::port
