#pragma once

#include "dataplane/base/frame.hh"
#include "dataplane/port/offload/headers.hh"

#include <cstdint>

namespace wirebird::port {

/// Cuts a large TCP segment that has arrived into the segments that a wire would have carried, so
/// that each fits a frame. It does not compute their TCP checksums.
class segment_cutter {
 public:
  /// Has nothing to cut.
  segment_cutter() noexcept = default;
  /// `large`: any bytes, unchanged until is_done(). There is nothing to cut unless they are an
  /// Ethernet frame with TCP payload, and `segment_bytes` of payload each is more than 0.
  segment_cutter(byte_view large, std::uint32_t segment_bytes) noexcept;

  [[nodiscard]] bool is_done() const noexcept { return cut_bytes_ == layout_.payload_bytes; }
  /// Writes the next segment, a shorter one if the frame has less room.
  /// requires: !is_done(); `into` is fresh from a pool.
  void cut_next(frame& into) noexcept;

 private:
  byte_view large_;
  std::uint32_t tag_bytes_ = 0;
  tcp_layout layout_;  ///< as without the VLAN tag
  std::uint32_t segment_bytes_ = 0;
  std::uint32_t cut_bytes_ = 0;
};

}  // namespace wirebird::port
