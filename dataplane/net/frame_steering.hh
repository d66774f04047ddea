#pragma once

#include "dataplane/base/frame.hh"

namespace wirebird::net {

/// Where several workers share a port, only a whole packet shows which of them has its connection.
/// On the link's worker.
class frame_steering {
 public:
  /// Takes the Ethernet frame of a reassembled packet if it is another worker's. returns: whether
  /// it did.
  [[nodiscard]] virtual bool pass_on(frame&) noexcept = 0;

 protected:
  ~frame_steering() = default;
};

}  // namespace wirebird::net
