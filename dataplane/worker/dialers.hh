#pragma once

#include "dataplane/net/address_plan.hh"
#include "dataplane/sockets/dialer.hh"
#include "dataplane/tcp/dialer.hh"

#include <cstdint>
#include <optional>

namespace wirebird::worker {

/// Opens each connection to another server over the transport that reaches its address.
struct dialers final : stream::dialer {
  [[nodiscard]] bool dial(std::uint64_t number, const endpoint& to, duration timeout,
                          stream::dial_user& user, instant now) override;
  void reset() noexcept {
    over_port.reset();
    over_sockets.reset();
  }

  std::optional<tcp::dialer> over_port;
  std::optional<sockets::dialer> over_sockets;
  const net::address_plan* port_addresses = nullptr;  ///< set together with over_port
  /// Routes are accepted on an address of the kernel, so its routers come before the NIC's.
  bool prefers_kernel = false;
};

/// Whether a worker whose NIC has these addresses dials `to` over that NIC, not over the kernel.
[[nodiscard]] bool dials_over_port(const net::address_plan&, bool prefers_kernel,
                                   const ip_address& to, instant now) noexcept;

}  // namespace wirebird::worker
