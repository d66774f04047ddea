#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/bytes.hh"

#include <cstdint>
#include <optional>

/// IPv6 (RFC 8200) and its addresses (RFC 4291). Pure functions over bytes; nothing is owned.
namespace wirebird::net {

inline constexpr std::uint32_t ipv6_header_bytes = 40;
/// RFC 8200 5: every link carries a packet of this size.
inline constexpr std::uint32_t ipv6_mtu_min = 1280;
/// Extension headers of one packet, and options in one of them (RFC 8504 5.3 allows such limits).
inline constexpr unsigned ipv6_extensions_max = 4;
inline constexpr unsigned ipv6_options_max = 8;
inline constexpr std::uint8_t ipv6_hop_by_hop = 0;
inline constexpr std::uint8_t ipv6_fragment_header = 44;
inline constexpr std::uint32_t ipv6_fragment_header_bytes = 8;
inline constexpr std::uint8_t ipv6_no_next_header = 59;

inline constexpr ip_address all_nodes{{0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
inline constexpr ip_address all_routers{{0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}};

[[nodiscard]] constexpr bool is_ipv6_group(const ip_address& address) noexcept {
  return address.octets[0] == 0xff;
}
/// fe80::/10.
[[nodiscard]] constexpr bool is_ipv6_link_local(const ip_address& address) noexcept {
  return address.octets[0] == 0xfe && (address.octets[1] & 0xc0) == 0x80;
}
/// Whether one single host can have the address on a wire: no group, and nothing of ::/64, where
/// the unspecified address, the loopback and the IPv4 addresses lie.
[[nodiscard]] bool is_ipv6_host(const ip_address&) noexcept;
/// The group that is asked for an address (RFC 4291 2.7.1).
[[nodiscard]] ip_address solicited_node_of(const ip_address&) noexcept;
/// RFC 2464 7.
[[nodiscard]] mac_address mac_of_group(const ip_address&) noexcept;
/// requires: 16 bytes at `from`.
[[nodiscard]] ip_address load_ipv6(const std::uint8_t* from) noexcept;

struct ipv6_header {
  ip_address source;
  ip_address destination;
  std::uint16_t payload_bytes = 0;  ///< extension headers included
  std::uint8_t next_header = 0;
  std::uint8_t hop_limit = 0;
};

/// requires: ipv6_header_bytes of room.
void emit(const ipv6_header&, mutable_bytes into) noexcept;

/// A packet with its extension headers skipped.
struct ipv6_packet {
  ipv6_header header;
  std::uint8_t protocol = 0;  ///< of `payload`
  byte_view payload;          ///< of a quoted packet, the beginning of it
  // From a fragment header (RFC 8200 4.5), which is the last one that is read.
  bool has_fragment_header = false;
  bool more_fragments = false;
  std::uint16_t fragment_offset = 0;  ///< bytes
  std::uint32_t identification = 0;
  std::uint32_t protocol_offset = 6;  ///< of the field that names `protocol`
};

/// returns: nothing unless the bytes hold a whole packet that a host may accept. That excludes
/// IPv4 addresses (RFC 4942 2.2), a route with segments left (RFC 5095), an option that must be
/// understood, and more extension headers or options than the limits above.
[[nodiscard]] std::optional<ipv6_packet> parse_ipv6(byte_view) noexcept;
/// The same for the packet quoted in an ICMP error, of which only the beginning is there.
[[nodiscard]] std::optional<ipv6_packet> parse_quoted_ipv6(byte_view) noexcept;

}  // namespace wirebird::net
