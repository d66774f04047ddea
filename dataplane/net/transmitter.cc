#include "dataplane/net/transmitter.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/checksum.hh"
#include "dataplane/net/formats/icmp.hh"
#include "dataplane/net/formats/ipv4.hh"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace wirebird::net {

namespace {

std::uint32_t ip_header_bytes_of(const datagram& packet) noexcept {
  return packet.destination.is_v4() ? ipv4_header_bytes : ipv6_header_bytes;
}

neighbour_use use_of(const header_template& headers) noexcept {
  return headers.is_transient ? neighbour_use::transient : neighbour_use::connection;
}

/// Forged sources cannot multiply the gateways, so every packet protects its gateway.
neighbour_use use_of_hop(const ip_address& hop, const datagram& packet,
                         neighbour_use use) noexcept {
  return hop == packet.destination ? use : neighbour_use::connection;
}

/// Writes the IP header of `packet` for a payload of `size` bytes.
void emit_ip(const datagram& packet, std::uint16_t size, std::uint16_t identification,
             std::uint8_t dscp, ecn_field ecn, ipv4_checksum checksum,
             mutable_bytes into) noexcept {
  const auto protocol = static_cast<std::uint8_t>(packet.protocol);
  const auto traffic_class = static_cast<std::uint8_t>(dscp << 2 | static_cast<int>(ecn));
  if (!packet.destination.is_v4()) {
    emit(ipv6_header{packet.source, packet.destination, size, protocol, ipv4_ttl}, into);
    return store_be16(into.data(), static_cast<std::uint16_t>(0x6000 | traffic_class << 4));
  }
  const ipv4_header header{.traffic_class = traffic_class,
                           .total_bytes = static_cast<std::uint16_t>(size + ipv4_header_bytes),
                           .identification = identification,
                           .dont_fragment = true,
                           .ttl = ipv4_ttl,
                           .protocol = protocol,
                           .source = packet.source.v4(),
                           .destination = packet.destination.v4()};
  emit(header, into, checksum);
}

/// RFC 791 3.2, RFC 8200 4.5. A whole IPv6 packet gets no fragment header (RFC 8021).
void prepend_icmp_fragment_headers(frame& packet, const known_path& path,
                                   std::uint16_t identification, std::uint32_t offset,
                                   bool has_more) noexcept {
  if (path.ours.is_v4()) {
    const ipv4_header header{
        .total_bytes = static_cast<std::uint16_t>(packet.size() + ipv4_header_bytes),
        .identification = identification,
        .more_fragments = has_more,
        .fragment_offset = static_cast<std::uint16_t>(offset / 8),
        .ttl = ipv4_ttl,
        .protocol = static_cast<std::uint8_t>(ip_protocol::icmp),
        .source = path.ours.v4(),
        .destination = path.theirs.v4()};
    return emit(header, packet.prepend(ipv4_header_bytes));
  }
  ipv6_header header{path.ours, path.theirs, 0, static_cast<std::uint8_t>(ip_protocol::icmpv6),
                     ipv4_ttl};
  if (offset > 0 || has_more) {
    std::uint8_t* const at = packet.prepend(ipv6_fragment_header_bytes).data();
    at[0] = std::exchange(header.next_header, ipv6_fragment_header);
    at[1] = 0;
    store_be16(at + 2, static_cast<std::uint16_t>(offset | (has_more ? 1U : 0U)));
    store_be32(at + 4, identification);
  }
  header.payload_bytes = static_cast<std::uint16_t>(packet.size());
  emit(header, packet.prepend(ipv6_header_bytes));
}

/// Copies a template in front of the payload. returns: the IP header.
template <std::uint32_t IpHeaderBytes>
std::uint8_t* prepend_template(const header_template& headers, frame& payload) noexcept {
  constexpr std::uint32_t size = ethernet_header_bytes + IpHeaderBytes;
  static_assert(size <= sizeof headers.bytes);
  check(payload.headroom() >= size, "a datagram without room for IP and Ethernet in front");
  std::uint8_t* const at = payload.prepend(size).data();
  std::memcpy(at, headers.bytes.data(), size);
  return at + ethernet_header_bytes;
}

}  // namespace

void prepend_ip(datagram& packet, std::uint16_t identification, std::uint8_t dscp) noexcept {
  frame& payload = packet.payload;
  check(payload.headroom() >= ip_header_bytes_of(packet) + ethernet_header_bytes,
        "a datagram without room for IP and Ethernet in front");
  const auto size = static_cast<std::uint16_t>(payload.size());
  emit_ip(packet, size, identification, dscp, packet.ecn,
          payload.marks().offload_checksums ? ipv4_checksum::by_port : ipv4_checksum::here,
          payload.prepend(ip_header_bytes_of(packet)));
}

transmitter::transmitter(const address_plan& plan, std::uint32_t mtu, packet_queue& queue,
                         timer_wheel& timers, random& random, counters& counts)
    : plan_(plan),
      queue_(queue),
      counts_(counts),
      mac_(queue.mac()),
      mtu_(std::min(mtu, queue.capabilities().mtu)),
      identification_(static_cast<std::uint16_t>(random.next())),
      neighbours_(*this, timers, random, counts) {}

void transmitter::send(datagram&& given, instant now, std::uint8_t dscp,
                       neighbour_use use) noexcept {
  datagram packet = std::move(given);
  if (packet.payload.size() + ip_header_bytes_of(packet) > mtu_)
    return counts_.output_too_big.add();
  const ip_address* const hop = plan_.next_hop(packet.destination, now);
  if (hop == nullptr) {
    if (!packet.destination.is_v4()) ask_for_router(now);
    return counts_.output_no_route.add();
  }
  use = use_of_hop(*hop, packet, use);
  prepend_ip(packet, identification_++, dscp);
  if (const mac_address* to = neighbours_.find(*hop, now, use))
    transmit(std::move(packet.payload), *to);
  else
    neighbours_.resolve(*hop, std::move(packet.payload), now, use);
}

bool transmitter::rebuild(header_template& headers, const datagram& packet, instant now) noexcept {
  const ip_address* const hop = plan_.next_hop(packet.destination, now);
  const mac_address* const to =
      hop != nullptr ? neighbours_.find(*hop, now, use_of_hop(*hop, packet, use_of(headers)))
                     : nullptr;
  if (to == nullptr) return false;
  headers.valid_until = std::min(neighbours_.found_valid_until(), plan_.routes_valid_until(now));
  headers.version = version();
  headers.is_v4 = packet.destination.is_v4();
  emit({*to, mac_, headers.is_v4 ? ethernet_type::ipv4 : ethernet_type::ipv6}, headers.bytes);
  emit_ip(packet, 0, 0, headers.dscp, ecn_field::not_ect, ipv4_checksum::by_port,
          std::span(headers.bytes).subspan(ethernet_header_bytes));
  return true;
}

void transmitter::send_with(header_template& headers, datagram&& packet, instant now) noexcept {
  if (!is_valid(headers, now) && !rebuild(headers, packet, now))
    return send(std::move(packet), now, headers.dscp, use_of(headers));
  send_behind(headers, std::move(packet.payload), packet.ecn);
}

[[gnu::flatten]] bool transmitter::send_cached(header_template& headers, frame& payload,
                                               ecn_field ecn, instant now) noexcept {
  if (!is_valid(headers, now)) return false;
  send_behind(headers, std::move(payload), ecn);
  return true;
}

// A template holds nothing that depends on the size of a packet, so the MTU is checked for each.
void transmitter::send_behind(header_template& headers, frame payload, ecn_field ecn) noexcept {
  const std::uint32_t size = payload.size();
  const std::uint32_t total = size + (headers.is_v4 ? ipv4_header_bytes : ipv6_header_bytes);
  if (total > mtu_) return counts_.output_too_big.add();
  if (headers.is_v4) {
    std::uint8_t* const ip = prepend_template<ipv4_header_bytes>(headers, payload);
    ip[1] |= static_cast<std::uint8_t>(ecn);
    store_be16(ip + 2, static_cast<std::uint16_t>(total));
    store_be16(ip + 4, identification_++);
    if (!payload.marks().offload_checksums)
      store_be16(ip + 10, checksum_finish(checksum_add(0, {ip, ipv4_header_bytes})));
  } else {
    std::uint8_t* const ip = prepend_template<ipv6_header_bytes>(headers, payload);
    ip[1] |= static_cast<std::uint8_t>(static_cast<unsigned>(ecn) << 4);
    store_be16(ip + 4, static_cast<std::uint16_t>(size));
  }
  enqueue(std::move(payload), &headers);
}

void transmitter::send_icmp(frame&& message, const known_path& path) noexcept {
  const bool is_v4 = path.ours.is_v4();
  datagram packet{path.ours, path.theirs, is_v4 ? ip_protocol::icmp : ip_protocol::icmpv6,
                  std::move(message)};
  if (packet.payload.size() + ip_header_bytes_of(packet) > mtu_)
    return counts_.output_too_big.add();
  packet.payload.marks() = {};
  if (is_v4)
    finish_icmp(packet.payload.writable());
  else
    finish_icmpv6(packet.payload.writable(), path.ours, path.theirs);
  prepend_ip(packet, identification_++);
  transmit(std::move(packet.payload), path.mac);
}

// The path's MTU is unknown. Routers may split IPv4 fragments further, but not those of IPv6.
std::uint32_t transmitter::fragment_bytes(bool is_v4) const noexcept {
  return is_v4 ? (std::min(mtu_, frame_data_bytes) - ipv4_header_bytes) / 8 * 8
               : ipv6_mtu_min - ipv6_header_bytes - ipv6_fragment_header_bytes;
}

void transmitter::send_icmp_in_fragments(byte_view front, byte_view rest,
                                         const known_path& path) noexcept {
  const auto size = static_cast<std::uint32_t>(front.size() + rest.size());
  const std::uint32_t step = fragment_bytes(path.ours.is_v4());
  if (room_for_small() < fragments_for(size, path.ours.is_v4()))
    return counts_.transmit_queue_full.add();
  const std::uint16_t identification = identification_++;
  for (std::uint32_t offset = 0; offset < size; offset += step) {
    frame packet = new_frame();
    if (!packet) return counts_.transmit_queue_full.add();
    const mutable_bytes room = packet.append(std::min(step, size - offset));
    const byte_view part = rest.first(room.size() - front.size());
    std::ranges::copy(part, std::ranges::copy(std::exchange(front, {}), room.begin()).out);
    rest = rest.subspan(part.size());
    prepend_icmp_fragment_headers(packet, path, identification, offset, !rest.empty());
    transmit(std::move(packet), path.mac);
  }
}

void transmitter::send_arp(frame&& carrier, const arp_packet& packet, const mac_address& to,
                           counter& sent) noexcept {
  if (!carrier) return counts_.arp_no_frame.add();
  sent.add();
  carrier.marks() = {};
  carrier.truncate(0);
  emit(packet, carrier.append(arp_packet_bytes));
  enqueue(std::move(carrier), {to, mac_, ethernet_type::arp});
}

void transmitter::send_discovery(const discovery_message& message,
                                 const known_path& path) noexcept {
  frame packet = new_frame();
  if (!packet) return counts_.arp_no_frame.add();
  counts_.discovery_sent.add();
  append(message, packet);
  finish_icmpv6(packet.writable(), path.ours, path.theirs);
  ipv6_header header{path.ours, path.theirs, 0, static_cast<std::uint8_t>(ip_protocol::icmpv6),
                     discovery_hop_limit};
  if (message.type == icmpv6_type::listener_report) {
    // RFC 2710 3: for one hop, behind a router alert (RFC 2711) and two bytes of padding.
    const std::array<std::uint8_t, 8> alert{header.next_header, 0, 5, 2, 0, 0, 1, 0};
    std::ranges::copy(alert, packet.prepend(sizeof alert).begin());
    header.next_header = ipv6_hop_by_hop;
    header.hop_limit = 1;
  }
  header.payload_bytes = static_cast<std::uint16_t>(packet.size());
  emit(header, packet.prepend(ipv6_header_bytes));
  transmit(std::move(packet), path.mac);
}

void transmitter::ask_for_router(instant now) noexcept {
  if (plan_.learns_router() && solicitations_.allow(now))
    send_to_group({icmpv6_type::router_solicitation}, {}, all_routers);
}

std::size_t transmitter::room_for_small() const noexcept {
  const std::size_t frames = frames_.available();
  const std::size_t queued = transmit_.size();
  if (frames <= frames_kept_for_receive || queued >= transmit_connection_frames_max) return 0;
  return std::min(transmit_connection_frames_max - queued, frames - frames_kept_for_receive);
}

bool transmitter::has_reserved_slot() const noexcept {
  return transmit_.room() > 0 && frames_.available() > frames_kept_for_receive;
}

bool transmitter::may_overtake(const header_template& flow, bool is_large) const noexcept {
  return transmit_.may_overtake(flow, is_large) && frames_.available() > frames_kept_for_receive;
}

[[gnu::noinline]] bool transmitter::flush(std::size_t allowed_bytes) noexcept {
  if (transmit_.empty()) return true;
  const std::size_t sent = transmit_.flush_into(queue_, allowed_bytes);
  counts_.frames_sent.add(sent);
  return sent > 0 || transmit_.empty();
}

// The question never comes from a balancer's address: the neighbour would learn it as ours.
void transmitter::request(const ip_address& wanted, const mac_address& ask) noexcept {
  const ip_address ours = plan_.source_for(wanted).value_or(ip_address{});
  if (wanted.is_v4())
    return send_arp(new_frame(), {arp_operation::request, mac_, ours.v4(), {}, wanted.v4()}, ask,
                    counts_.arp_requests_sent);
  const discovery_message question{icmpv6_type::neighbour_solicitation, wanted, mac_};
  if (ask == broadcast_mac)
    send_to_group(question, ours, solicited_node_of(wanted));
  else
    send_discovery(question, {ours, wanted, ask});
}

void transmitter::transmit(frame&& packet, const mac_address& to) noexcept {
  const bool is_v4 = packet.bytes()[0] >> 4 == 4;
  enqueue(std::move(packet), {to, mac_, is_v4 ? ethernet_type::ipv4 : ethernet_type::ipv6});
}

void transmitter::enqueue(frame&& packet, const ethernet_header& header) noexcept {
  emit(header, packet.prepend(ethernet_header_bytes));
  enqueue(std::move(packet));
}

void transmitter::enqueue(frame&& packet, header_template* flow) noexcept {
  frame leaving = std::move(packet);
  const bool overtakes =
      flow != nullptr && transmit_.may_overtake(*flow, leaving.attached_bytes() > 0);
  if (!overtakes && transmit_.room() == 0) {
    counts_.transmit_queue_full.add();
    return;
  }
  if (leaving.size() < ethernet_frame_bytes_min) {
    // Padded here and with zeros: a driver might leave whatever memory follows (CVE-2003-0001).
    const std::uint32_t short_of = ethernet_frame_bytes_min - leaving.size();
    const mutable_bytes padding = leaving.append(std::min(short_of, leaving.tailroom()));
    std::fill(padding.begin(), padding.end(), std::uint8_t{0});
  }
  counts_.frames_queued.add();
  if (overtakes) return transmit_.push_ahead(std::move(leaving));
  transmit_.push(std::move(leaving));
  if (flow != nullptr) flow->queued_until = transmit_.end();
  // Waiting would save nothing here, and would hide the cost of sending from the caller's time
  // slice.
  if (!sends_bursts_ && transmit_.size() == 1) [[unlikely]]
    static_cast<void>(flush());
}

}  // namespace wirebird::net
