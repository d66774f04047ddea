#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/xdp/xdp_program.hh"

#include <memory>
#include <string>
#include <utility>

namespace wirebird::port {

/// The tie between an interface and the XDP program that hands our packets to our sockets.
///
/// The driver's library puts a program on the interface that takes every packet, and ties the two
/// by the interface's name. Such a tie outlives the process: an interface whose owner was killed
/// would go on without its program's sockets. So our own program takes its place, through a BPF
/// link, which the kernel undoes with its last descriptor: however we end, the interface is the
/// kernel's again. On the main thread; ends before the device.
class xdp_link {
 public:
  /// requires: DPDK has just put its program on the interface. `sockets`: its map, or -1.
  [[nodiscard]] static result<std::unique_ptr<xdp_link>> take_over(const std::string& interface,
                                                                   const own_traffic&, int sockets);
  xdp_link(const xdp_link&) = delete;
  xdp_link& operator=(const xdp_link&) = delete;

  /// The program runs in the device's driver; else in the kernel behind it, slower.
  [[nodiscard]] bool is_native() const noexcept { return native_; }
  [[nodiscard]] xdp_program& program() noexcept { return *program_; }

 private:
  xdp_link(std::unique_ptr<xdp_program> program, int descriptor, bool native) noexcept
      : program_(std::move(program)), descriptor_(descriptor), native_(native) {}

  std::unique_ptr<xdp_program> program_;
  owned_descriptor descriptor_;
  bool native_;
};

}  // namespace wirebird::port
