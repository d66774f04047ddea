#include "dataplane/net/formats/ipv6.hh"

#include <cstring>

namespace wirebird::net {

namespace {

constexpr std::uint8_t routing_header = 43;
constexpr std::uint8_t destination_options = 60;
/// Lengths of extension headers count in these.
constexpr std::size_t extension_unit = 8;

bool is_extension(std::uint8_t type) noexcept {
  return type == ipv6_hop_by_hop || type == routing_header || type == ipv6_fragment_header ||
         type == destination_options;
}

/// RFC 8200 4.2: the two highest bits of a type say whether a host may skip the option.
bool may_skip_options(byte_view options) noexcept {
  for (unsigned count = 0; !options.empty(); ++count) {
    const bool is_one_byte = options[0] == 0;
    if (count == ipv6_options_max || options[0] >> 6 != 0) return false;
    if (!is_one_byte && (options.size() < 2 || options.size() - 2 < options[1])) return false;
    options = options.subspan(is_one_byte ? 1 : std::size_t{2} + options[1]);
  }
  return true;
}

/// Takes one extension header off the payload. returns: false when the packet must be dropped.
bool skip_extension(ipv6_packet& packet) noexcept {
  const byte_view rest = packet.payload;
  if (rest.size() < extension_unit) return false;
  const std::size_t size =
      extension_unit * (packet.protocol == ipv6_fragment_header ? 1 : rest[1] + 1U);
  if (size > rest.size()) return false;
  if (packet.protocol == ipv6_fragment_header) {
    packet.has_fragment_header = true;
    packet.more_fragments = (rest[3] & 1) != 0;
    packet.fragment_offset = static_cast<std::uint16_t>(load_be16(rest.data() + 2) & 0xfff8);
    packet.identification = load_be32(rest.data() + 4);
  } else if (packet.protocol == routing_header) {
    if (const std::uint8_t segments_left = rest[3]; segments_left != 0) return false;
  } else if (!may_skip_options(rest.subspan(2, size - 2))) {
    return false;
  }
  packet.protocol = rest[0];
  packet.payload = rest.subspan(size);
  return packet.protocol != ipv6_hop_by_hop;  // only first (RFC 8200 4.1)
}

}  // namespace

bool is_ipv6_host(const ip_address& address) noexcept {
  const std::uint8_t* const at = address.octets.data();
  return !is_ipv6_group(address) && (load_be32(at) | load_be32(at + 4)) != 0;
}

ip_address solicited_node_of(const ip_address& address) noexcept {
  const auto& of = address.octets;
  return {{0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, of[13], of[14], of[15]}};
}

mac_address mac_of_group(const ip_address& group) noexcept {
  const auto& of = group.octets;
  return {{0x33, 0x33, of[12], of[13], of[14], of[15]}};
}

ip_address load_ipv6(const std::uint8_t* from) noexcept {
  ip_address address;
  std::memcpy(address.octets.data(), from, address.octets.size());
  return address;
}

void emit(const ipv6_header& header, mutable_bytes into) noexcept {
  std::uint8_t* const at = into.data();
  store_be32(at, 6U << 28);  // no traffic class, no flow label
  store_be16(at + 4, header.payload_bytes);
  at[6] = header.next_header;
  at[7] = header.hop_limit;
  std::memcpy(at + 8, header.source.octets.data(), 16);
  std::memcpy(at + 24, header.destination.octets.data(), 16);
}

std::optional<ipv6_packet> parse_quoted_ipv6(byte_view bytes) noexcept {
  if (bytes.size() < ipv6_header_bytes || bytes[0] >> 4 != 6) return std::nullopt;
  const std::uint8_t* const at = bytes.data();
  ipv6_packet packet{
      .header = {load_ipv6(at + 8), load_ipv6(at + 24), load_be16(at + 4), at[6], at[7]},
      .protocol = at[6],
      .payload = bytes.subspan(ipv6_header_bytes)};
  if (packet.header.source.is_v4() || packet.header.destination.is_v4()) return std::nullopt;
  for (unsigned count = 0; is_extension(packet.protocol) && !packet.has_fragment_header; ++count) {
    packet.protocol_offset = static_cast<std::uint32_t>(bytes.size() - packet.payload.size());
    if (count == ipv6_extensions_max || !skip_extension(packet)) return std::nullopt;
  }
  return packet;
}

std::optional<ipv6_packet> parse_ipv6(byte_view bytes) noexcept {
  if (bytes.size() < ipv6_header_bytes) return std::nullopt;
  const std::size_t total = ipv6_header_bytes + load_be16(bytes.data() + 4);
  if (total > bytes.size()) return std::nullopt;
  return parse_quoted_ipv6(bytes.first(total));
}

}  // namespace wirebird::net
