#include "dataplane/net/formats/icmpv6.hh"

#include "dataplane/base/checksum.hh"
#include "dataplane/base/datagram.hh"
#include "dataplane/net/formats/icmp.hh"

#include <algorithm>
#include <array>

namespace wirebird::net {

namespace {

constexpr auto icmpv6_number = static_cast<std::uint8_t>(ip_protocol::icmpv6);
constexpr std::uint32_t option_unit = 8;
constexpr std::uint32_t with_target_bytes = 24;
constexpr std::uint32_t router_advertisement_bytes = 16;

std::uint16_t sum_of(byte_view message, const ip_address& from, const ip_address& to) noexcept {
  const auto size = static_cast<std::uint32_t>(message.size());
  return checksum_finish(
      checksum_add(checksum_pseudo_header(from, to, icmpv6_number, size), message));
}

/// RFC 4861 4.6.1: the link-layer address of the target, or of the source.
std::uint8_t mac_option_of(icmpv6_type type) noexcept {
  return type == icmpv6_type::neighbour_advertisement ? 2 : 1;
}

/// returns: false when the options are malformed.
bool read_mac_option(byte_view options, discovery_message& into) noexcept {
  while (!options.empty()) {
    const std::size_t size = options.size() < option_unit ? 0 : options[1] * option_unit;
    if (size == 0 || size > options.size()) return false;
    if (options[0] == mac_option_of(into.type))
      std::copy_n(options.begin() + 2, 6, into.mac.emplace().octets.begin());
    options = options.subspan(size);
  }
  return !into.mac || (!into.mac->is_multicast() && *into.mac != mac_address{});
}

bool has_fitting_addresses(const discovery_message& message, const ipv6_header& ip) noexcept {
  if (message.type == icmpv6_type::router_advertisement) return is_ipv6_link_local(ip.source);
  if (!is_ipv6_host(message.target)) return false;
  if (message.type == icmpv6_type::neighbour_advertisement)
    return !is_ipv6_group(ip.destination) || (message.flags & advertisement_solicited) == 0;
  if (ip.source != ip_address{}) return is_ipv6_host(ip.source);
  return !message.mac && ip.destination == solicited_node_of(message.target);
}

path_error::kind error_kind_of(icmpv6_type type, std::uint8_t code) noexcept {
  if (type == icmpv6_type::packet_too_big) return path_error::kind::too_big;
  // RFC 4443 3.1: prohibited; or no such port, refused by a policy, rejected by a route.
  const bool is_hard = code == 1 || (code >= icmpv6_port_unreachable && code <= 6);
  return type == icmpv6_type::destination_unreachable && is_hard ? path_error::kind::refused
                                                                 : path_error::kind::unreachable;
}

}  // namespace

std::optional<icmpv6_type> icmpv6_type_of(const ipv6_packet& packet) noexcept {
  if (packet.protocol != icmpv6_number || packet.payload.size() < icmp_header_bytes)
    return std::nullopt;
  return static_cast<icmpv6_type>(packet.payload[0]);
}

bool icmpv6_checksum_holds(const ipv6_packet& packet) noexcept {
  return sum_of(packet.payload, packet.header.source, packet.header.destination) == 0;
}

void finish_icmpv6(mutable_bytes message, const ip_address& from, const ip_address& to) noexcept {
  store_be16(message.data() + 2, 0);
  store_be16(message.data() + 2, sum_of(message, from, to));
}

std::optional<path_error> parse_tcp_error(const ipv6_packet& packet) noexcept {
  const auto type = icmpv6_type_of(packet);
  if (!type || *type >= icmpv6_type::echo_request) return std::nullopt;
  const auto quoted = parse_quoted_ipv6(packet.payload.subspan(icmp_header_bytes));
  if (!quoted || quoted->protocol != static_cast<std::uint8_t>(ip_protocol::tcp) ||
      quoted->has_fragment_header || quoted->payload.size() < quoted_payload_bytes_min)
    return std::nullopt;
  const std::uint32_t mtu = load_be32(packet.payload.data() + 4);
  if (*type == icmpv6_type::packet_too_big && mtu < ipv6_mtu_min)
    return std::nullopt;  // RFC 8201 4
  const std::uint8_t* const tcp = quoted->payload.data();
  return path_error{.what = error_kind_of(*type, packet.payload[1]),
                    .local = {quoted->header.source, load_be16(tcp)},
                    .remote = {quoted->header.destination, load_be16(tcp + 2)},
                    .sequence = load_be32(tcp + 4),
                    .mtu = std::min(mtu, 0xffffU)};
}

bool is_discovery(icmpv6_type type) noexcept {
  return type == icmpv6_type::listener_query || type == icmpv6_type::router_advertisement ||
         type == icmpv6_type::neighbour_solicitation ||
         type == icmpv6_type::neighbour_advertisement;
}

std::optional<discovery_message> parse_discovery(const ipv6_packet& packet) noexcept {
  const byte_view bytes = packet.payload;
  discovery_message message{.type = static_cast<icmpv6_type>(bytes[0])};
  const bool is_of_router = message.type == icmpv6_type::router_advertisement;
  const std::size_t fixed = is_of_router ? router_advertisement_bytes : with_target_bytes;
  if (bytes.size() < fixed || bytes[1] != 0) return std::nullopt;
  if (is_of_router) {
    constexpr std::array preferences{0, 1, 0, -1};
    message.preference = preferences[(bytes[5] & 0x18U) >> 3];
    message.lifetime = std::chrono::seconds(load_be16(bytes.data() + 6));
  } else {
    message.flags = bytes[4];
    message.target = load_ipv6(bytes.data() + icmp_header_bytes);
  }
  const bool is_valid = message.type == icmpv6_type::listener_query
                            ? is_ipv6_link_local(packet.header.source)
                            : packet.header.hop_limit == discovery_hop_limit &&
                                  read_mac_option(bytes.subspan(fixed), message) &&
                                  has_fitting_addresses(message, packet.header);
  if (!is_valid) return std::nullopt;
  return message;
}

void append(const discovery_message& message, frame& to) noexcept {
  const auto put = [&to](const auto& bytes) {
    std::ranges::copy(bytes, to.append(static_cast<std::uint32_t>(bytes.size())).begin());
  };
  put(std::array<std::uint8_t, icmp_header_bytes>{static_cast<std::uint8_t>(message.type), 0, 0, 0,
                                                  message.flags});
  if (message.type != icmpv6_type::router_solicitation) put(message.target.octets);
  if (!message.mac) return;
  put(std::array<std::uint8_t, 2>{mac_option_of(message.type), 1});
  put(message.mac->octets);
}

}  // namespace wirebird::net
