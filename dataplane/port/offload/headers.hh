#pragma once

#include "dataplane/base/bytes.hh"

#include <cstdint>
#include <optional>

namespace wirebird::port {

/// The header of an Ethernet frame.
inline constexpr std::uint32_t ethernet_bytes = 14;

/// The fields that differ between the segments of one large segment: offsets in the frame for IP
/// (RFC 791 3.1, RFC 8200 3), in its own header for TCP (RFC 9293 3.1).
namespace field {
inline constexpr std::uint32_t ip_length = ethernet_bytes + 2;
inline constexpr std::uint32_t ip_checksum = ethernet_bytes + 10;
inline constexpr std::uint32_t ipv6_length = ethernet_bytes + 4;
inline constexpr std::uint32_t tcp_sequence = 4;
inline constexpr std::uint32_t tcp_acknowledgement = 8;
inline constexpr std::uint32_t tcp_data_offset = 12;
inline constexpr std::uint32_t tcp_flags = 13;
inline constexpr std::uint32_t tcp_window = 14;
inline constexpr std::uint32_t tcp_checksum = 16;
}  // namespace field

namespace tcp_flag {
inline constexpr std::uint8_t fin = 0x01;
inline constexpr std::uint8_t psh = 0x08;
inline constexpr std::uint8_t ack = 0x10;
inline constexpr std::uint8_t ece = 0x40;
}  // namespace tcp_flag

/// Where the parts of a TCP segment lie in its Ethernet frame.
struct tcp_layout {
  std::uint32_t tcp_at = 0;
  std::uint32_t payload_at = 0;
  std::uint32_t payload_bytes = 0;  ///< without the padding of a short frame
  bool is_ipv6 = false;

  [[nodiscard]] tcp_layout with_payload(std::uint32_t bytes) const noexcept {
    return {tcp_at, payload_at, bytes, is_ipv6};
  }
};

/// Where TCP begins behind an IP header without options or extensions.
inline constexpr std::uint32_t tcp_at_ipv4 = ethernet_bytes + 20;
inline constexpr std::uint32_t tcp_at_ipv6 = ethernet_bytes + 40;
inline constexpr std::uint32_t tcp_header_bytes_min = 20;

/// For any bytes. returns: one of the two offsets above if the frame has such an IP header, is no
/// fragment and has room for a TCP header; else 0. The IP length is not checked.
[[nodiscard]] inline std::uint32_t plain_tcp_at(byte_view frame) noexcept {
  if (frame.size() < tcp_at_ipv4 + tcp_header_bytes_min) return 0;
  const std::uint32_t type_and_version = load_be32(&frame[12]);
  if (type_and_version >> 8 == 0x080045)
    return (load_be32(&frame[ethernet_bytes + 6]) & 0x3fff00ff) == 6 ? tcp_at_ipv4 : 0;
  const bool is_ipv6 = type_and_version >> 12 == 0x86dd6 && frame[ethernet_bytes + 6] == 6;
  return is_ipv6 && frame.size() >= tcp_at_ipv6 + tcp_header_bytes_min ? tcp_at_ipv6 : 0;
}

/// For any bytes. returns: nothing unless the frame holds a whole TCP segment in one IP packet,
/// with no extension header.
[[nodiscard]] std::optional<tcp_layout> tcp_layout_of(byte_view frame) noexcept;
/// The same for the front of a frame of `frame_bytes` in all; it must hold the headers.
[[nodiscard]] std::optional<tcp_layout> tcp_layout_of(byte_view front,
                                                      std::size_t frame_bytes) noexcept;

/// For any bytes. returns: whether the frame has an IPv4 header with a right checksum, or is
/// IPv6, which has none. Only this function looks behind a VLAN tag.
[[nodiscard]] bool has_good_ip_header(byte_view frame) noexcept;

/// Makes the IP header at the front of `frame` that of a packet of this layout: its length and
/// its checksum. The payload may lie elsewhere.
void finish_ip_header(mutable_bytes frame, const tcp_layout&) noexcept;

/// Sets the length only and clears the checksum, for a device that computes it.
void prepare_ip_header(mutable_bytes frame, const tcp_layout&) noexcept;

/// Computes TCP's checksum. requires: the payload lies in the frame.
void finish_tcp_checksum(mutable_bytes frame, const tcp_layout&) noexcept;
/// requires: the payload lies in the frame.
[[nodiscard]] bool has_good_tcp_checksum(byte_view frame, const tcp_layout&) noexcept;

/// Puts the sum of the pseudo header into TCP's checksum field, from which a device goes on.
void seed_tcp_checksum(mutable_bytes frame, const tcp_layout&, bool with_length = true) noexcept;

}  // namespace wirebird::port
