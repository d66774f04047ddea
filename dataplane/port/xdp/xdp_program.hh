#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/host/port_set.hh"
#include "dataplane/port/own_traffic.hh"

#include <cstdint>
#include <memory>

namespace wirebird::port {

/// The XDP program that divides an interface's received packets between our AF_XDP sockets and the
/// kernel. Main thread, except for the program itself, which runs in the kernel per packet.
///
/// A packet of ours that arrives on a queue without a socket is dropped: the kernel would answer it
/// with a RST.
class xdp_program {
 public:
  /// `sockets`: the BPF map (XSKMAP) in which the driver has entered its sockets by queue. Errors:
  /// the kernel refuses the program or its map.
  [[nodiscard]] static result<std::unique_ptr<xdp_program>> load(int sockets, const own_traffic&);
  ~xdp_program();
  xdp_program(const xdp_program&) = delete;
  xdp_program& operator=(const xdp_program&) = delete;

  [[nodiscard]] int descriptor() const noexcept { return program_.get(); }
  /// The TCP ports that are ours, shared with the program. To change it needs no rights.
  [[nodiscard]] port_set ports() const noexcept { return port_set(ports_); }

 private:
  xdp_program() noexcept = default;
  [[nodiscard]] int map_ports() noexcept;

  owned_descriptor program_;
  owned_descriptor ports_map_;
  std::uint8_t* ports_ = nullptr;  ///< memory of the map
};

}  // namespace wirebird::port
