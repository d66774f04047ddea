#pragma once

#include "dataplane/base/datagram.hh"
#include "dataplane/net/formats/ipv4.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <span>

/// The messages of a DHCP client (RFC 2131, RFC 2132) and the UDP header around them. Pure
/// functions over bytes; nothing is owned.
namespace wirebird::net {

enum class dhcp_type : std::uint8_t { discover = 1, offer = 2, request = 3, ack = 5, nak = 6 };

/// The classless static routes of option 121 (RFC 3442), without a default route through a router.
struct dhcp_routes {
  struct route {
    ipv4_address network = 0;
    std::uint8_t prefix_length = 0;
    ipv4_address router = 0;  ///< 0: the network is on the link

    friend bool operator==(const route&, const route&) = default;
  };

  [[nodiscard]] std::span<const route> all() const noexcept { return {entries.data(), count}; }
  friend bool operator==(const dhcp_routes&, const dhcp_routes&) = default;

  std::array<route, 64> entries{};
  std::size_t count = 0;
  bool is_incomplete = false;  ///< the option was malformed or too long, or a router is unusable
};

/// A server's message. An option that is absent or has the wrong length is 0 here.
struct dhcp_reply {
  dhcp_type type{};
  std::uint32_t transaction = 0;
  mac_address client;
  ipv4_address address = 0;  ///< for the client
  ipv4_address server = 0;
  ipv4_address mask = 0;
  ipv4_address router = 0;  ///< the default route of option 121 (RFC 3442), else the first router
  dhcp_routes routes;
  std::array<ipv4_address, 2> name_servers{};
  std::uint32_t mtu = 0;
  std::uint32_t lease_seconds = 0;
  std::uint32_t renewal_seconds = 0;    ///< T1
  std::uint32_t rebinding_seconds = 0;  ///< T2
};

/// A client's message. An address of 0 is left out.
struct dhcp_request {
  dhcp_type type{};
  std::uint32_t transaction = 0;
  std::uint16_t seconds = 0;  ///< since the transaction began
  mac_address client;
  ipv4_address address = 0;    ///< that the client uses now; also the packet's source
  ipv4_address requested = 0;  ///< option 50
  ipv4_address server = 0;     ///< option 54
  ipv4_address destination = limited_broadcast;
};

/// Whether the packet is UDP to the port of DHCP clients.
[[nodiscard]] bool is_for_dhcp_client(const ipv4_view&) noexcept;

/// Parses the payload of a UDP datagram. returns: nothing unless it is a well-formed offer, ACK or
/// NAK for Ethernet that names its server.
[[nodiscard]] std::optional<dhcp_reply> parse_dhcp_reply(byte_view message) noexcept;

/// The same for a whole packet, whose checksums are verified unless the port has done so.
/// requires: is_for_dhcp_client().
[[nodiscard]] std::optional<dhcp_reply> parse_dhcp_reply(const ipv4_view&,
                                                         const frame_marks&) noexcept;

/// Writes the request with its UDP header. requires: `empty` is a new frame of a pool.
[[nodiscard]] datagram datagram_of(const dhcp_request&, frame&& empty) noexcept;

/// The same as a whole Ethernet broadcast, which needs neither an address nor a route.
[[nodiscard]] frame broadcast_of(const dhcp_request&, frame&& empty) noexcept;

}  // namespace wirebird::net
