#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/nic_health.hh"
#include "dataplane/port/nic_spec.hh"

#include <memory>
#include <string>
#include <utility>

namespace wirebird::port {

/// The right to be the only process that reads an interface through AF_XDP, settled before DPDK
/// opens it, with everything that would otherwise fail later with a worse sentence. What marks it
/// is an abstract socket name in the interface's network namespace, which goes with the process
/// however that ends. On the main thread.
class xdp_claim {
 public:
  /// Errors: no such interface, not up, no rights, no AF_XDP in this kernel, another process, an
  /// XDP program that is not ours, queues that nothing would read.
  [[nodiscard]] static result<std::unique_ptr<xdp_claim>> take(const nic_spec&, unsigned queues);
  xdp_claim(const xdp_claim&) = delete;
  xdp_claim& operator=(const xdp_claim&) = delete;

  /// Counts the receive queues again, and fills in those that nothing reads. `ethtool -L` adds
  /// queues without a notification, and a driver may add some when it gets an XDP program.
  void count_unread_queues(nic_health&) const;

 private:
  xdp_claim(int descriptor, nic_spec spec, unsigned queues) noexcept
      : descriptor_(descriptor), spec_(std::move(spec)), queues_(queues) {}

  owned_descriptor descriptor_;
  nic_spec spec_;
  unsigned queues_;  ///< that are read
};

}  // namespace wirebird::port
