#include "dataplane/port/offload/headers.hh"

#include "dataplane/base/checksum.hh"
#include "dataplane/base/datagram.hh"
#include "dataplane/port/offload/vlan_tag.hh"

#include <cstring>

namespace wirebird::port {

namespace {

constexpr std::uint32_t header_bytes_min = 20;  // of IPv4 and of TCP
constexpr auto tcp_number = static_cast<std::uint8_t>(ip_protocol::tcp);

constexpr std::uint32_t ipv6_end = ethernet_bytes + 40;

bool has_ipv6_header(byte_view frame) noexcept {
  constexpr std::uint16_t ethertype_ipv6 = 0x86dd;
  return frame.size() >= ipv6_end && load_be16(&frame[12]) == ethertype_ipv6;
}

/// returns: no bytes where the frame has no whole IPv4 header.
byte_view ipv4_header_of(byte_view frame) noexcept {
  constexpr std::uint16_t ethertype_ipv4 = 0x0800;
  if (frame.size() <= ethernet_bytes || load_be16(&frame[12]) != ethertype_ipv4) return {};
  const byte_view packet = frame.subspan(ethernet_bytes);
  const std::uint32_t size = (packet[0] & 0x0fU) * 4;
  return size >= header_bytes_min && size <= packet.size() ? packet.first(size) : byte_view{};
}

std::optional<tcp_layout> segment_between(byte_view frame, std::uint32_t tcp_at,
                                          std::uint32_t end) noexcept {
  if (end > frame.size() || tcp_at + header_bytes_min > end) return std::nullopt;
  const std::uint32_t payload_at = tcp_at + (std::uint32_t{frame[tcp_at + 12]} >> 4) * 4;
  if (payload_at < tcp_at + header_bytes_min || payload_at > end) return std::nullopt;
  return tcp_layout{tcp_at, payload_at, end - payload_at, has_ipv6_header(frame)};
}

/// `which`: 0 for the source, 1 for the destination.
ip_address address_in(byte_view frame, bool is_ipv6, unsigned which) noexcept {
  if (!is_ipv6) return ip_address::from_v4(load_be32(&frame[ethernet_bytes + 12 + 4 * which]));
  ip_address address;
  std::memcpy(address.octets.data(), &frame[ethernet_bytes + 8 + 16 * which], 16);
  return address;
}

}  // namespace

std::optional<tcp_layout> tcp_layout_of(byte_view frame) noexcept {
  if (has_ipv6_header(frame) && frame[ethernet_bytes + 6] == tcp_number)
    return segment_between(frame, ipv6_end, ipv6_end + load_be16(&frame[field::ipv6_length]));
  constexpr unsigned fragment_bits = 0x3fff;
  const byte_view ip = ipv4_header_of(frame);
  if (ip.empty() || ip[9] != tcp_number || (load_be16(&ip[6]) & fragment_bits) != 0)
    return std::nullopt;
  return segment_between(frame, ethernet_bytes + static_cast<std::uint32_t>(ip.size()),
                         ethernet_bytes + load_be16(&frame[field::ip_length]));
}

bool has_good_ip_header(byte_view frame) noexcept {
  frame = frame.subspan(vlan_tag::bytes_in(frame));
  const byte_view ip = ipv4_header_of(frame);
  return ip.empty() ? has_ipv6_header(frame) : checksum_finish(checksum_add(0, ip)) == 0;
}

void finish_ip_header(mutable_bytes frame, const tcp_layout& layout) noexcept {
  const std::uint32_t end = layout.payload_at + layout.payload_bytes;
  if (layout.is_ipv6) {
    store_be16(&frame[field::ipv6_length], static_cast<std::uint16_t>(end - ipv6_end));
    return;
  }
  store_be16(&frame[field::ip_length], static_cast<std::uint16_t>(end - ethernet_bytes));
  store_be16(&frame[field::ip_checksum], 0);
  const byte_view ip = frame.first(layout.tcp_at).subspan(ethernet_bytes);
  store_be16(&frame[field::ip_checksum], checksum_finish(checksum_add(0, ip)));
}

void seed_tcp_checksum(mutable_bytes frame, const tcp_layout& layout) noexcept {
  const std::uint64_t sum = checksum_pseudo_header(
      address_in(frame, layout.is_ipv6, 0), address_in(frame, layout.is_ipv6, 1), tcp_number,
      layout.payload_at + layout.payload_bytes - layout.tcp_at);
  store_be16(&frame[layout.tcp_at + field::tcp_checksum],
             static_cast<std::uint16_t>(~checksum_finish(sum)));
}

}  // namespace wirebird::port
