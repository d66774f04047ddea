#pragma once

#include "dataplane/port/counters.hh"

#include <vector>

namespace wirebird::port {

/// Descriptors that DPDK's driver opens and does not show, in ascending order.
struct xdp_descriptors {
  std::vector<int> sockets;  ///< one per queue, to sleep on and to ask for losses
  /// The BPF maps of those sockets. Opening a map by its id instead would take CAP_SYS_ADMIN.
  std::vector<int> maps;
};

/// Those of this process, except for the `earlier` ones of other devices. For start-up.
[[nodiscard]] xdp_descriptors own_xdp_descriptors(const xdp_descriptors& earlier);

/// Whether the device reads and writes our frames itself; otherwise the kernel copies.
[[nodiscard]] bool is_zero_copy(int xdp_socket) noexcept;

/// What the kernel lost of this socket's packets, by reason.
[[nodiscard]] device_losses losses_of(int xdp_socket) noexcept;

}  // namespace wirebird::port
