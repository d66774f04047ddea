#pragma once

#include "dataplane/base/result.hh"
#include "dataplane/port/own_traffic.hh"
#include "dataplane/port/rss.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::port {

/// Flow rules on a NIC that its kernel driver keeps running (mlx5). Our queues receive only what a
/// rule names; the kernel's interface receives the rest. The rules end when the device stops. Main
/// thread.
class flow_isolation {
 public:
  /// Call it before the device is configured. The error is the driver's reason.
  [[nodiscard]] static result<std::unique_ptr<flow_isolation>> begin(std::uint16_t device,
                                                                     const own_traffic&);

  /// Takes every packet to the addresses that the kernel does not have, and spreads TCP over the
  /// queues. requires: a started device. returns: the driver's reason, or an empty text.
  [[nodiscard]] std::string take_addresses(std::uint16_t queues, const rss_key&);
  /// Takes these TCP ports of the shared address, if there is one.
  /// requires: take_addresses(). returns: the driver's reason, or an empty text.
  [[nodiscard]] std::string take_ports(std::uint16_t first, std::uint16_t last);

 private:
  struct port_block {
    std::uint16_t first;
    std::uint16_t mask;
  };

  flow_isolation(std::uint16_t device, own_traffic ours)
      : device_(device), ours_(std::move(ours)) {}
  [[nodiscard]] std::string add_rule(const ip_address&, std::optional<port_block>);

  std::uint16_t device_;
  own_traffic ours_;
  std::vector<std::uint16_t> queues_;
  rss_key key_{};
};

}  // namespace wirebird::port
