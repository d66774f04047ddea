#include "dataplane/worker/capture.hh"

#include "dataplane/base/checksum.hh"
#include "dataplane/tcp/stack.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <span>
#include <vector>

namespace wirebird::worker {

namespace {

constexpr std::size_t ethernet_bytes = 14;
constexpr std::uint16_t ethertype_ipv4 = 0x0800;
constexpr std::size_t ipv4_bytes_min = 20;
constexpr std::uint16_t ethertype_ipv6 = 0x86dd;
constexpr std::size_t ipv6_bytes = 40;
constexpr std::uint8_t protocol_tcp = 6;
constexpr std::uint8_t protocol_udp = 17;
constexpr std::uint16_t fragment_offset_mask = 0x1fff;

/// The two ends of an IP packet. Ports are 0 where none follow the IP header.
struct packet_ends {
  endpoint source;
  endpoint destination;
  bool is_tcp = false;
};

/// Reads the ports at `header`, the length of the IP header.
packet_ends with_ports(packet_ends ends, std::uint8_t carried, byte_view packet,
                       std::size_t header) noexcept {
  ends.is_tcp = carried == protocol_tcp;
  if ((!ends.is_tcp && carried != protocol_udp) || packet.size() < header + 4) return ends;
  ends.source.port = load_be16(&packet[header]);
  ends.destination.port = load_be16(&packet[header + 2]);
  return ends;
}

std::optional<packet_ends> ends_of(byte_view frame) noexcept {
  if (frame.size() < ethernet_bytes + ipv4_bytes_min) return std::nullopt;
  const std::uint16_t type = load_be16(&frame[12]);
  const byte_view packet = frame.subspan(ethernet_bytes);
  packet_ends ends;
  if (type == ethertype_ipv6 && packet.size() >= ipv6_bytes) {
    std::ranges::copy(packet.subspan(8, 16), ends.source.address.octets.begin());
    std::ranges::copy(packet.subspan(24, 16), ends.destination.address.octets.begin());
    return with_ports(ends, packet[6], packet, ipv6_bytes);
  }
  if (type != ethertype_ipv4) return std::nullopt;
  ends.source.address = ip_address::from_v4(load_be32(&packet[12]));
  ends.destination.address = ip_address::from_v4(load_be32(&packet[16]));
  if ((load_be16(&packet[6]) & fragment_offset_mask) != 0) return ends;
  return with_ports(ends, packet[9], packet, std::size_t{4} * (packet[0] & 0x0f));
}

tcp::flow_status status_of(byte_view frame, bool outbound, const tcp::stack& stack) noexcept {
  const auto ends = ends_of(frame);
  if (!ends || !ends->is_tcp) return {};
  return outbound ? stack.status_of({ends->source, ends->destination})
                  : stack.status_of({ends->destination, ends->source});
}

captured_frame copy_of(byte_view frame, bool outbound, const tcp::stack* stack) noexcept {
  captured_frame made;
  made.at_ns = read_clock().time_since_epoch().count();
  made.length = static_cast<std::uint32_t>(frame.size());
  made.kept = static_cast<std::uint16_t>(std::min(frame.size(), captured_frame::kept_max));
  made.outbound = outbound;
  if (stack != nullptr) made.status = status_of(frame, outbound, *stack);
  std::ranges::copy(frame.first(made.kept), made.bytes.begin());
  return made;
}

void keep(capture& into, const captured_frame& one) noexcept {
  if (!into.frames.push(one)) into.lost.add();
}

/// Keeps a large segment as ordinary ones, so that the capture has all its text. TCP's checksums
/// are wrong, as always where a device fills them in.
void keep_in_segments(capture& into, captured_frame one, std::span<const slice> text) noexcept {
  constexpr std::uint8_t fin_and_psh = 0x09;
  constexpr std::size_t packet_bytes = 1500;
  std::uint8_t* const ip = &one.bytes[ethernet_bytes];
  const bool is_ipv6 = load_be16(&one.bytes[12]) == ethertype_ipv6;
  std::uint8_t* const tcp = ip + (is_ipv6 ? ipv6_bytes : std::size_t{4} * (ip[0] & 0x0f));
  std::uint8_t* const payload = tcp + std::size_t{4} * (tcp[12] >> 4);
  const auto header_bytes = static_cast<std::size_t>(payload - ip);
  const std::uint8_t flags = tcp[13];
  for (const slice& piece : text) {
    for (byte_view rest = piece.bytes(); !rest.empty();) {
      const std::size_t count = std::min(rest.size(), packet_bytes - header_bytes);
      std::ranges::copy(rest.first(count), payload);
      rest = rest.subspan(count);
      tcp[13] = rest.empty() && &piece == &text.back() ? flags : flags & (0xff ^ fin_and_psh);
      if (is_ipv6) {
        store_be16(ip + 4, static_cast<std::uint16_t>(header_bytes + count - ipv6_bytes));
      } else {
        store_be16(ip + 2, static_cast<std::uint16_t>(header_bytes + count));
        store_be16(ip + 10, 0);
        store_be16(ip + 10, checksum_finish(checksum_add(0, {ip, tcp})));
      }
      one.length = one.kept = static_cast<std::uint16_t>(ethernet_bytes + header_bytes + count);
      keep(into, one);
      store_be32(tcp + 4, load_be32(tcp + 4) + static_cast<std::uint32_t>(count));
    }
  }
}

void keep(capture& into, const captured_frame& one, std::span<const slice> text) noexcept {
  if (text.empty() || !ends_of(one.bytes)) return keep(into, one);
  keep_in_segments(into, one, text);
}

}  // namespace

bool capture_filter::wants(byte_view frame) const noexcept {
  if (!address && port == 0) return true;
  const auto ends = ends_of(frame);
  if (!ends) return false;
  if (address && ends->source.address != *address && ends->destination.address != *address)
    return false;
  return port == 0 || ends->source.port == port || ends->destination.port == port;
}

std::size_t capture_queue::receive(std::span<frame> into) noexcept {
  const std::size_t count = real_.receive(into);
  capture* const wanted = wanted_.load(std::memory_order_acquire);
  if (wanted != into_) seen_.store(into_ = wanted, std::memory_order_release);
  if (into_ == nullptr) return count;
  for (const frame& one : into.first(count))
    if (into_->filter.wants(one.bytes()))
      keep(*into_, copy_of(one.bytes(), false, stack_), one.attached());
  return count;
}

std::size_t capture_queue::send(std::span<frame> from) noexcept {
  return into_ == nullptr ? real_.send(from) : send_and_keep(from);
}

/// Counts one frame at a time: only frames that the port accepts are sent.
std::size_t capture_queue::send_and_keep(std::span<frame> from) noexcept {
  for (std::size_t i = 0; i < from.size(); ++i) {
    const bool wanted = into_->filter.wants(from[i].bytes());
    const captured_frame copy = wanted ? copy_of(from[i].bytes(), true, stack_) : captured_frame{};
    const std::vector<slice> text(from[i].attached().begin(), from[i].attached().end());
    if (real_.send(from.subspan(i, 1)) == 0) return i;
    if (wanted) keep(*into_, copy, text);
  }
  return from.size();
}

}  // namespace wirebird::worker
