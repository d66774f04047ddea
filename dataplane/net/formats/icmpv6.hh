#pragma once

#include "dataplane/base/frame.hh"
#include "dataplane/base/path_error.hh"
#include "dataplane/net/formats/ipv6.hh"

#include <chrono>
#include <cstdint>
#include <optional>

/// ICMPv6 (RFC 4443), with the messages of neighbour discovery (RFC 4861) and of multicast
/// listeners (RFC 2710). Pure functions over bytes; nothing is owned.
namespace wirebird::net {

enum class icmpv6_type : std::uint8_t {
  destination_unreachable = 1,
  packet_too_big = 2,
  time_exceeded = 3,
  parameter_problem = 4,
  echo_request = 128,
  echo_reply = 129,
  listener_query = 130,
  listener_report = 131,
  router_solicitation = 133,
  router_advertisement = 134,
  neighbour_solicitation = 135,
  neighbour_advertisement = 136,
};

inline constexpr std::uint8_t icmpv6_port_unreachable = 4;
/// A code of parameter_problem (RFC 4443 3.4).
inline constexpr std::uint8_t icmpv6_next_header_unknown = 1;
/// RFC 4861 3.1: a message that has this hop limit has passed no router.
inline constexpr std::uint8_t discovery_hop_limit = 255;
/// Flags of a neighbour advertisement (RFC 4861 4.4).
inline constexpr std::uint8_t advertisement_solicited = 0x40;
inline constexpr std::uint8_t advertisement_overrides = 0x20;

/// returns: nothing unless the packet carries the whole header of an ICMPv6 message.
[[nodiscard]] std::optional<icmpv6_type> icmpv6_type_of(const ipv6_packet&) noexcept;
[[nodiscard]] bool icmpv6_checksum_holds(const ipv6_packet&) noexcept;
/// Writes the checksum into a message that is complete otherwise.
void finish_icmpv6(mutable_bytes message, const ip_address& from, const ip_address& to) noexcept;

/// What an ICMPv6 error says about a TCP segment. returns: nothing for any other packet.
[[nodiscard]] std::optional<path_error> parse_tcp_error(const ipv6_packet&) noexcept;

/// What we read or write of a message about neighbours, routers or listeners.
struct discovery_message {
  icmpv6_type type{};
  ip_address target{};               ///< the neighbour or the group; none for routers
  std::optional<mac_address> mac{};  ///< of the sender; in a neighbour advertisement, the target's
  std::uint8_t flags = 0;            ///< of a neighbour advertisement
  std::chrono::seconds lifetime{};   ///< of a router; 0: it is no default router
  int preference = 0;                ///< of a router: -1, 0 or 1 (RFC 4191 2.1)
};

/// Whether a host has to read such a message.
[[nodiscard]] bool is_discovery(icmpv6_type) noexcept;
/// returns: nothing unless the message is valid (RFC 4861 6.1.2 and 7.1, RFC 2710 5); the checksum
/// is not looked at. requires: is_discovery() of its type.
[[nodiscard]] std::optional<discovery_message> parse_discovery(const ipv6_packet&) noexcept;
/// Appends a solicitation, a neighbour advertisement or a report, without its checksum.
/// requires: 32 bytes of tailroom.
void append(const discovery_message&, frame& to) noexcept;

}  // namespace wirebird::net
