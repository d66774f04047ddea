#include "dataplane/net/link.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/checksum.hh"

#include <algorithm>
#include <utility>

namespace wirebird::net {

namespace {

/// Counts what has become of a frame that brings TCP nothing.
std::nullopt_t ends_as(counter& fate) noexcept {
  fate.add();
  return std::nullopt;
}

/// Accepts only what link::input() would pass to TCP if it accepted the IP addresses.
segment_location locate_segment(const frame& packet, const mac_address& ours) noexcept {
  constexpr std::uint32_t tcp_bytes_min = 20;
  constexpr std::uint8_t v4_offset = ethernet_header_bytes + ipv4_header_bytes;
  constexpr std::uint8_t v6_offset = ethernet_header_bytes + ipv6_header_bytes;
  constexpr auto tcp = static_cast<std::uint8_t>(ip_protocol::tcp);
  const byte_view bytes = packet.bytes();
  if (bytes.size() < v4_offset + tcp_bytes_min) return {};
  const ethernet_view ethernet = *ethernet_view::of(bytes);
  if (!ethernet.is_to(ours) || ethernet.is_from_group() || ethernet.is_from(ours)) return {};
  const std::uint8_t* const ip = &bytes[ethernet_header_bytes];
  const std::uint32_t type_and_version = load_be32(ip - 2);
  if (type_and_version >> 8 == 0x0800'45) {
    constexpr std::uint32_t fragment_and_protocol = 0x3fff'00ff;
    const std::uint32_t total = load_be16(ip + 2);
    if ((load_be32(ip + 6) & fragment_and_protocol) != tcp ||
        total < ipv4_header_bytes + tcp_bytes_min || ethernet_header_bytes + total > bytes.size())
      return {};
    if (!packet.marks().checksums_verified &&
        checksum_finish(checksum_add(0, {ip, ipv4_header_bytes})) != 0)
      return {};
    return {&bytes[v4_offset], static_cast<std::uint16_t>(total - ipv4_header_bytes), v4_offset,
            true, static_cast<ecn_field>(ip[1] & 3)};
  }
  const std::uint16_t size = load_be16(ip + 4);
  if (type_and_version >> 12 != 0x86dd'6 || ip[6] != tcp || size < tcp_bytes_min ||
      std::size_t{v6_offset} + size > bytes.size())
    return {};
  return {&bytes[v6_offset], size, v6_offset, false, static_cast<ecn_field>(ip[1] >> 4 & 3)};
}

}  // namespace

link::link(const link_options& options, packet_queue& queue, timer_wheel& timers, random& random)
    : plan_(options),
      out_(plan_, options.mtu, queue, timers, random, counts_),
      keeper_(plan_, out_, timers, counts_) {
  check(fault_of(options) == nullptr, "a link with options that fault_of() refuses");
}

std::optional<datagram> link::input(frame&& received, instant now) noexcept {
  frame packet = std::move(received);
  counts_.frames_received.add();
  return receive(packet, now);
}

void link::locate(std::span<const frame> burst, segment_location* into) const noexcept {
  const mac_address ours = out_.mac();
  for (const frame& packet : burst) *into++ = locate_segment(packet, ours);
}

std::optional<datagram> link::receive(frame& packet, instant now) noexcept {
  const auto ethernet = ethernet_view::of(packet.bytes());
  if (!ethernet) return ends_as(counts_.ethernet_too_short);
  if (!ethernet->is_to(out_.mac()) && !ethernet->is_to_group())
    return ends_as(counts_.ethernet_not_for_us);
  if (ethernet->is_from_group() || ethernet->is_from(out_.mac()))
    return ends_as(counts_.ethernet_source_wrong);
  packet.trim_front(ethernet_header_bytes);
  switch (ethernet->type()) {
    case ethernet_type::ipv4: return receive_ipv4(packet, *ethernet, now);
    case ethernet_type::ipv6: return receive_ipv6(packet, *ethernet, now);
    case ethernet_type::arp: keeper_.on_arp(std::move(packet), now); return std::nullopt;
    case ethernet_type::vlan:
    case ethernet_type::service_vlan: return ends_as(counts_.ethernet_vlan_tagged);
  }
  return ends_as(counts_.ethernet_type_unknown);
}

std::optional<datagram> link::receive_ipv4(frame& packet, const ethernet_view& ethernet,
                                           instant now) noexcept {
  const auto view = ipv4_view::of(packet.bytes());
  if (!view) return ends_as(counts_.ipv4_malformed);
  if (!packet.marks().checksums_verified && !view->checksum_holds())
    return ends_as(counts_.ipv4_checksum_wrong);
  if (lease_ && is_for_dhcp_client(*view)) [[unlikely]] {
    lease_->on_packet(*view, packet.marks(), now);
    return std::nullopt;
  }
  const ip_address source = ip_address::from_v4(view->source());
  const ip_address ours = ip_address::from_v4(view->destination());
  // Where a packet goes comes first: the rest of the network's broadcasts is no fault of theirs.
  if (plan_.find(ours) == nullptr) return ends_as(counts_.ipv4_not_for_us);
  if (ethernet.is_to_group()) return ends_as(counts_.ipv4_in_link_broadcast);
  if (!plan_.is_other_host(source) || source == ours) return ends_as(counts_.ipv4_source_wrong);
  const auto ecn = static_cast<ecn_field>(view->traffic_class() & 3);
  if (view->is_fragment())
    return receive_fragment({{view->identification(), view->protocol(), source, ours},
                             view->fragment_offset() * 8U,
                             !view->more_fragments(),
                             view->payload(),
                             ecn == ecn_field::ce},
                            ethernet, now);
  packet.truncate(view->total_bytes());  // what follows is padding of a short frame
  switch (static_cast<ip_protocol>(view->protocol())) {
    case ip_protocol::tcp:
      counts_.tcp_delivered.add();
      packet.trim_front(view->header_bytes());
      return datagram{source, ours, ip_protocol::tcp, std::move(packet), ecn};
    case ip_protocol::icmp:
      packet.trim_front(view->header_bytes());
      icmp_.on_icmp(std::move(packet), {ours, source, ethernet.source()}, now);
      break;
    default:
      icmp_.refuse(std::move(packet), view->protocol(), {ours, source, ethernet.source()}, now);
  }
  return std::nullopt;
}

std::optional<datagram> link::receive_ipv6(frame& packet, const ethernet_view& ethernet,
                                           instant now) noexcept {
  const auto ip = parse_ipv6(packet.bytes());
  if (!ip) return ends_as(counts_.ipv6_malformed);
  const ip_address& source = ip->header.source;
  const ip_address& ours = ip->header.destination;
  const bool is_ours = plan_.find(ours) != nullptr;
  if (!is_ours && !plan_.is_member_of(ours)) return ends_as(counts_.ipv6_not_for_us);
  const auto protocol = static_cast<ip_protocol>(ip->protocol);
  if (protocol == ip_protocol::icmpv6 && !ip->has_fragment_header) {
    const auto type = icmpv6_type_of(*ip);
    if (!type || !icmpv6_checksum_holds(*ip)) return ends_as(counts_.icmp_malformed);
    if (is_discovery(*type)) {
      keeper_.on_discovery(*ip, ethernet.source(), packet.marks(), now);
      return std::nullopt;
    }
  }
  if (!is_ours || ethernet.is_to_group()) return ends_as(counts_.ipv6_not_for_us);
  if (!plan_.is_other_host(source) || source == ours) return ends_as(counts_.ipv6_source_wrong);
  const auto ecn = static_cast<ecn_field>(packet.bytes()[1] >> 4 & 3);
  if (ip->has_fragment_header)
    return receive_fragment({{ip->identification, ip->protocol, source, ours},
                             ip->fragment_offset,
                             !ip->more_fragments,
                             ip->payload,
                             ecn == ecn_field::ce},
                            ethernet, now);
  packet.truncate(ipv6_header_bytes + ip->header.payload_bytes);
  const auto header_bytes = static_cast<std::uint32_t>(packet.size() - ip->payload.size());
  switch (protocol) {
    case ip_protocol::tcp:
      counts_.tcp_delivered.add();
      packet.trim_front(header_bytes);
      return datagram{source, ours, ip_protocol::tcp, std::move(packet), ecn};
    case ip_protocol::icmpv6:
      packet.trim_front(header_bytes);
      icmp_.on_icmpv6(std::move(packet), *ip, {ours, source, ethernet.source()}, now);
      break;
    default: icmp_.refuse(std::move(packet), *ip, {ours, source, ethernet.source()}, now);
  }
  return std::nullopt;
}

// The whole packet arrives anew. It carries TCP or ICMP, so it is no fragment again. Its hop limit
// is not 255, so it cannot pass for neighbour discovery (RFC 6980).
std::optional<datagram> link::receive_fragment(const fragment& piece, const ethernet_view& ethernet,
                                               instant now) noexcept {
  const auto protocol = static_cast<ip_protocol>(piece.key.protocol);
  if (protocol != ip_protocol::tcp && protocol != ip_protocol::icmp &&
      protocol != ip_protocol::icmpv6)
    return ends_as(counts_.fragments_refused);
  const auto [payload, is_marked] =
      (protocol == ip_protocol::tcp ? tcp_fragments_ : icmp_fragments_).add(piece, now);
  if (payload.empty()) return std::nullopt;
  const known_path back{piece.key.destination, piece.key.source, ethernet.source()};
  if (icmp_.answer_reassembled_echo(protocol, payload, back, now)) return std::nullopt;
  datagram whole{piece.key.source, piece.key.destination, protocol, out_.new_frame()};
  if (!whole.payload || whole.payload.tailroom() < payload.size())
    return ends_as(counts_.fragments_refused);
  std::ranges::copy(payload,
                    whole.payload.append(static_cast<std::uint32_t>(payload.size())).begin());
  if (is_marked) whole.ecn = ecn_field::ce;
  prepend_ip(whole, 0);
  emit(parse(ethernet), whole.payload.prepend(ethernet_header_bytes));
  if (steering_ != nullptr && steering_->pass_on(whole.payload))
    return ends_as(counts_.fragments_kept);
  return receive(whole.payload, now);
}

}  // namespace wirebird::net
