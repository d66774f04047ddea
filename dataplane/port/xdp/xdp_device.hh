#pragma once

#include "dataplane/base/result.hh"
#include "dataplane/port/driver.hh"
#include "dataplane/port/nic_spec.hh"
#include "dataplane/port/own_traffic.hh"
#include "dataplane/port/xdp/xdp_link.hh"
#include "dataplane/port/xdp/xdp_sockets.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::port {

/// What a port of DPDK's AF_XDP driver needs besides the driver: our XDP program and the driver's
/// sockets. Main thread; it must end before the driver is stopped.
class xdp_device {
 public:
  /// The driver fills a ring of this many frames for the kernel, whatever it is asked for
  /// (XSK_RING_CONS__DEFAULT_NUM_DESCS of libxdp); we take as many to receive and to send.
  static constexpr std::uint16_t ring_frames = 2048;
  /// Room that the kernel keeps in front of a packet besides our headroom (XDP_PACKET_HEADROOM).
  static constexpr std::uint32_t headroom_bytes = 256;

  /// The arguments with which DPDK creates the device.
  [[nodiscard]] static std::string arguments(const nic_spec&, unsigned queues);
  /// What to append to the error of a failed start if the interface has jumbo frames; else empty.
  /// They are not refused beforehand, because the limit depends on the driver.
  [[nodiscard]] static std::string mtu_remedy(const nic_spec&);
  /// Call it once the driver runs, with frames of `frame_bytes`. It completes `properties`.
  [[nodiscard]] static result<std::unique_ptr<xdp_device>> take_over(const nic_spec&,
                                                                     const own_traffic&,
                                                                     const xdp_descriptors&,
                                                                     std::uint32_t frame_bytes,
                                                                     device_facts& properties);

  /// returns: the driver's socket of this queue, or -1.
  [[nodiscard]] int descriptor(unsigned queue) const noexcept {
    return queue < sockets_.size() ? sockets_[queue] : -1;
  }
  [[nodiscard]] port_set ports() const noexcept { return link_->program().ports(); }
  [[nodiscard]] device_losses losses() const;

 private:
  xdp_device() = default;

  std::unique_ptr<xdp_link> link_;
  std::vector<int> sockets_;
};

}  // namespace wirebird::port
