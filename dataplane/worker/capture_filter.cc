#include "dataplane/worker/capture_filter.hh"

#include "dataplane/base/datagram.hh"
#include "dataplane/net/address_plan.hh"
#include "dataplane/net/formats/arp.hh"
#include "dataplane/net/formats/ethernet.hh"
#include "dataplane/net/formats/icmpv6.hh"
#include "dataplane/net/formats/ipv4.hh"
#include "dataplane/net/formats/ipv6.hh"

#include <cstddef>

namespace wirebird::worker {

namespace {

using net::ethernet_type;
using net::icmpv6_type;

constexpr std::size_t icmp_head_bytes = 8;

/// What follows the Ethernet header, and a priority tag if there is one.
struct frame_content {
  ethernet_type type{};
  byte_view packet;
};

frame_content content_of(byte_view frame) noexcept {
  constexpr std::size_t tag_bytes = 4;
  std::size_t header = net::ethernet_header_bytes;
  const auto type = [&] { return static_cast<ethernet_type>(load_be16(&frame[header - 2])); };
  if (frame.size() < header + tag_bytes) return {};
  if (type() == ethernet_type::vlan && (load_be16(&frame[header]) & 0x0fff) == 0)
    header += tag_bytes;
  return {type(), frame.subspan(header)};
}

bool carries(const packet_ends& ends, ip_protocol protocol) noexcept {
  return ends.protocol == static_cast<std::uint8_t>(protocol);
}

/// Reads what follows the IP header, which is `header` bytes long.
packet_ends with_payload(packet_ends ends, byte_view packet, std::size_t header) noexcept {
  constexpr std::uint8_t udp = 17;
  if (packet.size() < header + 4) return ends;
  ends.payload = packet.subspan(header);
  if (!carries(ends, ip_protocol::tcp) && ends.protocol != udp) return ends;
  ends.source.port = load_be16(ends.payload.data());
  ends.destination.port = load_be16(ends.payload.data() + 2);
  return ends;
}

std::optional<packet_ends> ends_of_packet(const frame_content& content) noexcept {
  constexpr std::uint16_t fragment_offset_mask = 0x1fff;
  const byte_view packet = content.packet;
  packet_ends ends;
  if (content.type == ethernet_type::ipv6 && packet.size() >= net::ipv6_header_bytes) {
    ends.source.address = net::load_ipv6(&packet[8]);
    ends.destination.address = net::load_ipv6(&packet[24]);
    ends.protocol = packet[6];
    return with_payload(ends, packet, net::ipv6_header_bytes);
  }
  if (content.type != ethernet_type::ipv4 || packet.size() < net::ipv4_header_bytes)
    return std::nullopt;
  ends.source.address = ip_address::from_v4(load_be32(&packet[12]));
  ends.destination.address = ip_address::from_v4(load_be32(&packet[16]));
  ends.protocol = packet[9];
  if ((load_be16(&packet[6]) & fragment_offset_mask) != 0) return ends;
  return with_payload(ends, packet, std::size_t{4} * (packet[0] & 0x0f));
}

/// returns: the ends of the packet that an ICMP error quotes; nothing for any other packet.
std::optional<packet_ends> quoted_by(const packet_ends& outer) noexcept {
  // RFC 792: destination unreachable, source quench, redirect, time exceeded, parameter problem.
  constexpr unsigned ipv4_errors = 1U << 3 | 1U << 4 | 1U << 5 | 1U << 11 | 1U << 12;
  if (outer.payload.size() < icmp_head_bytes) return std::nullopt;
  const unsigned type = outer.payload[0];
  const byte_view quote = outer.payload.subspan(icmp_head_bytes);
  if (carries(outer, ip_protocol::icmp) && type < 32 && (ipv4_errors >> type & 1) != 0)
    return ends_of_packet({ethernet_type::ipv4, quote});
  if (carries(outer, ip_protocol::icmpv6) && type < 128)  // RFC 4443 2.1
    return ends_of_packet({ethernet_type::ipv6, quote});
  return std::nullopt;
}

/// An ARP packet or a message of neighbour discovery.
struct resolution {
  ip_address sender;
  ip_address
      other;  ///< the host that is asked or answered; the sender's address in an announcement
  bool is_about_routers = false;
};

std::optional<resolution> resolution_of(const frame_content& content) noexcept {
  if (content.type == ethernet_type::arp) {
    const auto arp = net::arp_view::of(content.packet);
    if (!arp) return std::nullopt;
    return resolution{ip_address::from_v4(arp->sender()), ip_address::from_v4(arp->target())};
  }
  const auto ends = ends_of_packet(content);
  if (!ends || !carries(*ends, ip_protocol::icmpv6) || ends->payload.empty()) return std::nullopt;
  const auto type = static_cast<icmpv6_type>(ends->payload[0]);
  if (type == icmpv6_type::router_solicitation || type == icmpv6_type::router_advertisement)
    return resolution{ends->source.address, {}, true};
  if (ends->payload.size() < icmp_head_bytes + sizeof(ip_address)) return std::nullopt;
  const ip_address target = net::load_ipv6(&ends->payload[icmp_head_bytes]);
  if (type == icmpv6_type::neighbour_solicitation) return resolution{ends->source.address, target};
  if (type != icmpv6_type::neighbour_advertisement) return std::nullopt;
  const ip_address& to = ends->destination.address;
  return resolution{target, net::is_ipv6_group(to) ? target : to};
}

}  // namespace

std::optional<packet_ends> ends_of(byte_view frame) noexcept {
  return ends_of_packet(content_of(frame));
}

bool capture_filter::wants(byte_view frame) const noexcept {
  if (!address && port == 0) return true;
  const auto matches = [this](const std::optional<packet_ends>& ends) {
    return ends &&
           (!address || ends->source.address == *address ||
            ends->destination.address == *address) &&
           (port == 0 || ends->source.port == port || ends->destination.port == port);
  };
  const auto ends = ends_of(frame);
  return matches(ends) || (ends && matches(quoted_by(*ends)));
}

bool capture_filter::wants_resolution(byte_view frame, const net::address_plan& plan,
                                      instant now) const noexcept {
  const auto found = resolution_of(content_of(frame));
  if (!found) return false;
  const auto& [sender, other, is_about_routers] = *found;
  const bool is_from_us = plan.find(sender) != nullptr;
  const bool involves_us = is_from_us || plan.find(other) != nullptr;
  // Any neighbour may be about to connect, and a client asks before it sends its SYN.
  if (!address || plan.find(*address) != nullptr)
    return involves_us || (is_about_routers && plan.learns_router());
  const ip_address* const hop = plan.next_hop(*address, now);
  if (is_about_routers) return !address->is_v4() && (hop == nullptr || *hop != *address);
  const auto is_on_path = [&, hop](const ip_address& host) {
    if (host == *address) return true;
    // Without a route, the interesting neighbours are the routers that have been given up.
    return hop != nullptr ? host == *hop : !address->is_v4() && net::is_ipv6_link_local(host);
  };
  if (sender == other)
    return is_on_path(sender) || (is_from_us && sender.is_v4() == address->is_v4());
  return involves_us && (is_on_path(sender) || is_on_path(other));
}

}  // namespace wirebird::worker
