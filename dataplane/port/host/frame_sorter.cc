#include "dataplane/port/host/frame_sorter.hh"

#include <algorithm>
#include <cstddef>
#include <optional>

#include <linux/icmp.h>
#include <netinet/in.h>

namespace wirebird::port {

namespace {

constexpr std::size_t ethernet_header_size = 14;
constexpr std::size_t ip_header_size_min = 20;
constexpr std::size_t icmp_header_size = 8;

/// What follows the header of an IPv4 packet of this protocol; nothing for other packets.
std::optional<byte_view> inside_ip(byte_view packet, int protocol) noexcept {
  if (packet.size() < ip_header_size_min || packet[9] != protocol) return std::nullopt;
  const std::size_t header = (packet[0] & 0xFU) * 4;
  if (header < ip_header_size_min || header > packet.size()) return std::nullopt;
  return packet.subspan(header);
}

bool quotes_a_packet(byte_view icmp) noexcept {
  return icmp.size() >= icmp_header_size &&
         (icmp[0] == ICMP_DEST_UNREACH || icmp[0] == ICMP_TIME_EXCEEDED ||
          icmp[0] == ICMP_PARAMETERPROB);
}

/// Whether an IPv4 packet to us is about a TCP connection in the set.
bool is_about(const port_set& ours, byte_view packet) noexcept {
  const auto peer_at = [](const std::uint8_t* address, const std::uint8_t* port) {
    return endpoint{ip_address::from_v4(load_be32(address)), load_be16(port)};
  };
  if (const auto segment = inside_ip(packet, IPPROTO_TCP))
    return segment->size() >= 4 &&
           ours.has(load_be16(segment->data() + 2), peer_at(packet.data() + 12, segment->data()));
  const auto icmp = inside_ip(packet, IPPROTO_ICMP);
  if (!icmp || !quotes_a_packet(*icmp)) return false;
  const byte_view sent = icmp->subspan(icmp_header_size);
  const auto quoted = inside_ip(sent, IPPROTO_TCP);
  return quoted && quoted->size() >= 4 &&
         ours.has(load_be16(quoted->data()), peer_at(sent.data() + 16, quoted->data() + 2));
}

bool is_dhcp_reply(byte_view packet) noexcept {
  constexpr std::uint16_t client_port = 68;
  const auto datagram = inside_ip(packet, IPPROTO_UDP);
  return datagram && datagram->size() >= 4 && load_be16(datagram->data() + 2) == client_port;
}

}  // namespace

frame_taker frame_sorter::taker_of(byte_view ethernet) const noexcept {
  if (ethernet.size() < ethernet_header_size + ip_header_size_min) return frame_taker::kernel;
  const unsigned type = load_be16(ethernet.data() + 12);
  if (type == 0x0806) return frame_taker::both;
  const byte_view packet = ethernet.subspan(ethernet_header_size);
  if (type == 0x86DD) return taker_of_ipv6(packet);
  if (type != 0x0800) return frame_taker::kernel;
  // The kernel's own DHCP client may run as well; each ignores the other's transactions.
  if (is_leased_ && is_dhcp_reply(packet)) return frame_taker::both;
  const std::uint32_t destination = load_be32(packet.data() + 16);
  if (std::ranges::count(unshared_, ip_address::from_v4(destination)) > 0) return frame_taker::us;
  if (destination != address_) return frame_taker::kernel;
  constexpr unsigned fragment_offset = 0x1FFF;
  if ((load_be16(packet.data() + 6) & fragment_offset) != 0)
    return packet[9] == IPPROTO_TCP ? frame_taker::both : frame_taker::kernel;
  return is_about(ours_, packet) ? frame_taker::us : frame_taker::kernel;
}

frame_taker frame_sorter::taker_of_ipv6(byte_view packet) const noexcept {
  constexpr std::size_t header_size = 40;
  if (packet.size() < header_size) return frame_taker::kernel;
  ip_address destination;
  std::ranges::copy(packet.first(header_size).last(16), destination.octets.begin());
  if (!destination.is_v4() && std::ranges::count(unshared_, destination) > 0)
    return frame_taker::us;
  const bool may_be_discovery = load_be16(destination.octets.data()) == 0xFF02 &&
                                (packet[6] == IPPROTO_ICMPV6 || packet[6] == IPPROTO_HOPOPTS);
  return may_be_discovery ? frame_taker::both : frame_taker::kernel;
}

}  // namespace wirebird::port
