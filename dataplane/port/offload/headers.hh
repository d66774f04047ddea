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
inline constexpr std::uint32_t ip_identification = ethernet_bytes + 4;
inline constexpr std::uint32_t ip_checksum = ethernet_bytes + 10;
inline constexpr std::uint32_t ipv6_length = ethernet_bytes + 4;
inline constexpr std::uint32_t tcp_sequence = 4;
inline constexpr std::uint32_t tcp_flags = 13;
inline constexpr std::uint32_t tcp_checksum = 16;
}  // namespace field

namespace tcp_flag {
inline constexpr std::uint8_t fin = 0x01;
inline constexpr std::uint8_t psh = 0x08;
inline constexpr std::uint8_t ack = 0x10;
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

/// For any bytes. returns: nothing unless the frame holds a whole TCP segment in one IP packet,
/// with no extension header.
[[nodiscard]] std::optional<tcp_layout> tcp_layout_of(byte_view frame) noexcept;

/// For any bytes. returns: whether the frame has an IPv4 header with a right checksum, or is
/// IPv6, which has none. Only this function looks behind a VLAN tag.
[[nodiscard]] bool has_good_ip_header(byte_view frame) noexcept;

/// Makes the IP header at the front of `frame` that of a packet of this layout: its length and
/// its checksum. The payload may lie elsewhere.
void finish_ip_header(mutable_bytes frame, const tcp_layout&) noexcept;

/// Puts the sum of the pseudo header into TCP's checksum field, from which a device goes on.
void seed_tcp_checksum(mutable_bytes frame, const tcp_layout&) noexcept;

}  // namespace wirebird::port
