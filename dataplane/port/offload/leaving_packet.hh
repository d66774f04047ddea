#pragma once

#include "dataplane/base/frame.hh"
#include "dataplane/port/offload/headers.hh"

#include <cstddef>
#include <cstdint>
#include <span>

namespace wirebird::port {

/// What a device gets as one packet: a single frame, also with attached text, or consecutive TCP
/// segments of one connection behind the headers of the first. A device that cuts such a large
/// segment (TSO) puts ordinary ones on the wire. A view of the caller's frames; it copies no
/// payload.
class leaving_packet {
 public:
  /// 64 KiB in segments of 1 KiB.
  static constexpr std::size_t frames_max = 64;
  static constexpr std::size_t parts_max = 1 + frame::attached_pieces_max;
  static_assert(frames_max <= parts_max);

  leaving_packet() noexcept = default;
  /// Joins up to `most` frames from the front of `frames`. If the first leaves its checksums to the
  /// port, its headers become those of the whole: complete for IP, seeded for TCP.
  /// requires: there is a first frame; 1 <= most <= frames_max.
  leaving_packet(std::span<frame> frames, std::size_t most) noexcept;

  /// Puts a VLAN tag into its Ethernet header. requires: it has none; headroom for it.
  void tag(std::uint16_t vlan) noexcept;
  /// For a packet that the device did not take: makes its frames fit for another attempt.
  void take_apart() noexcept;

  [[nodiscard]] std::span<frame> frames() const noexcept { return frames_; }
  /// Runs of bytes that make the packet: one for each frame, then those of attached text.
  [[nodiscard]] std::size_t parts() const noexcept { return frames_.size() + text_.size(); }
  /// requires: index < parts().
  [[nodiscard]] byte_view part(std::size_t index) const noexcept;
  /// Bytes of all its frames, each with its headers.
  [[nodiscard]] std::uint32_t wire_bytes() const noexcept { return wire_bytes_; }
  [[nodiscard]] bool is_joined() const noexcept { return frames_.size() > 1; }
  [[nodiscard]] bool is_large() const noexcept { return parts() > 1; }
  /// Whether the device has to complete TCP's checksum.
  [[nodiscard]] bool needs_checksum() const noexcept { return first_.tcp_at != 0; }
  /// Of the first segment; only the last may have less payload. requires: needs_checksum().
  [[nodiscard]] tcp_layout segment() const noexcept {
    return {first_.tcp_at + tag_bytes_, first_.payload_at + tag_bytes_, segment_bytes_,
            first_.is_ipv6};
  }
  [[nodiscard]] std::uint32_t ip_at() const noexcept { return ethernet_bytes + tag_bytes_; }

 private:
  void join(std::span<frame> frames) noexcept;
  [[nodiscard]] std::uint32_t payload_if_next(const frame&) const noexcept;
  [[nodiscard]] std::uint32_t payload_bytes() const noexcept;
  [[nodiscard]] std::uint8_t& flags_of(frame&) const noexcept;

  std::span<frame> frames_;
  std::span<const slice> text_;
  tcp_layout first_;  ///< as without the VLAN tag
  std::uint32_t segment_bytes_ = 0;
  std::uint32_t tag_bytes_ = 0;
  std::uint32_t last_payload_bytes_ = 0;
  std::uint32_t wire_bytes_ = 0;
};

}  // namespace wirebird::port
