#include "dataplane/port/offload/leaving_packet.hh"

#include "dataplane/port/offload/vlan_tag.hh"

#include <algorithm>
#include <cstring>

namespace wirebird::port {

namespace {

/// Intel's 700 series refuses to cut smaller segments.
constexpr std::uint32_t joined_payload_min = 256;
/// Some cards count the Ethernet header into their 16 bits of length.
constexpr std::uint32_t large_frame_bytes_max = 0xffff - vlan_tag::bytes;

/// Whether two frames of this layout differ in no field but those that a device sets when it cuts.
bool have_same_headers(byte_view one, byte_view other, const tcp_layout& layout) noexcept {
  const auto same = [&](std::uint32_t from, std::uint32_t to) {
    return std::memcmp(&one[from], &other[from], to - from) == 0;
  };
  const std::uint32_t tcp = layout.tcp_at;
  const bool same_ip = layout.is_ipv6
                           ? same(0, field::ipv6_length) && same(field::ipv6_length + 2, tcp)
                           : same(0, field::ip_length) &&
                                 same(field::ip_identification + 2, field::ip_checksum) &&
                                 same(field::ip_checksum + 2, tcp);
  return same_ip && same(tcp, tcp + field::tcp_sequence) &&
         same(tcp + field::tcp_sequence + 4, tcp + field::tcp_flags) &&
         same(tcp + field::tcp_flags + 1, tcp + field::tcp_checksum) &&
         same(tcp + field::tcp_checksum + 2, layout.payload_at);
}

}  // namespace

leaving_packet::leaving_packet(std::span<frame> frames, std::size_t most) noexcept
    : frames_(frames.first(1)),
      text_(frames.front().attached()),
      wire_bytes_(frames.front().size() + frames.front().attached_bytes()) {
  frame& head = frames.front();
  const auto layout = head.marks().offload_checksums ? tcp_layout_of(head.bytes()) : std::nullopt;
  if (!layout) return;
  first_ = *layout;
  segment_bytes_ = text_.empty() ? first_.payload_bytes : head.marks().segment_bytes;
  last_payload_bytes_ = first_.payload_bytes + head.attached_bytes();
  if (text_.empty()) join(frames.first(std::min(most, frames.size())));
  const tcp_layout whole = first_.with_payload(payload_bytes());
  finish_ip_header(head.writable(), whole);
  seed_tcp_checksum(head.writable(), whole);
}

void leaving_packet::join(std::span<frame> frames) noexcept {
  for (const frame& next : frames.subspan(1)) {
    const std::uint32_t more = payload_if_next(next);
    if (more == 0) break;
    frames_ = frames.first(frames_.size() + 1);
    last_payload_bytes_ = more;
    wire_bytes_ += next.size();
  }
  flags_of(frames_.front()) = flags_of(frames_.back());  // a device gives PSH to the last one only
}

/// returns: the bytes of payload that `next` adds to this packet; 0 if it cannot be a part.
std::uint32_t leaving_packet::payload_if_next(const frame& next) const noexcept {
  const bool is_open = first_.payload_bytes >= joined_payload_min &&
                       last_payload_bytes_ == first_.payload_bytes &&
                       flags_of(frames_.back()) == tcp_flag::ack;
  if (!is_open || !next || !next.marks().offload_checksums) return 0;
  const byte_view head = frames_.front().bytes();
  const byte_view bytes = next.bytes();
  const auto layout = tcp_layout_of(bytes);
  if (!layout || layout->payload_at != first_.payload_at || !have_same_headers(head, bytes, first_))
    return 0;
  const std::uint32_t sequence_at = first_.tcp_at + field::tcp_sequence;
  const bool follows =
      load_be32(&bytes[sequence_at]) == load_be32(&head[sequence_at]) + payload_bytes() &&
      (bytes[first_.tcp_at + field::tcp_flags] & ~tcp_flag::psh) == tcp_flag::ack;
  const bool fits =
      layout->payload_bytes <= first_.payload_bytes &&
      first_.payload_at + payload_bytes() + layout->payload_bytes <= large_frame_bytes_max;
  return follows && fits ? layout->payload_bytes : 0;
}

void leaving_packet::tag(std::uint16_t vlan) noexcept {
  vlan_tag::insert(frames_.front(), vlan);
  tag_bytes_ = vlan_tag::bytes;
}

void leaving_packet::take_apart() noexcept {
  if (tag_bytes_ > 0) vlan_tag::remove(frames_.front());
  if (is_joined()) flags_of(frames_.front()) = tcp_flag::ack;
  if (is_large()) finish_ip_header(frames_.front().writable(), first_);
}

byte_view leaving_packet::part(std::size_t index) const noexcept {
  if (index >= frames_.size()) return text_[index - 1].bytes();
  const byte_view bytes = frames_[index].bytes();
  // Headers alone may have been padded to the shortest frame.
  if (index == 0) return text_.empty() ? bytes : bytes.first(segment().payload_at);
  const bool is_last = index + 1 == frames_.size();
  return bytes.subspan(first_.payload_at, is_last ? last_payload_bytes_ : first_.payload_bytes);
}

std::uint32_t leaving_packet::payload_bytes() const noexcept {
  return static_cast<std::uint32_t>(frames_.size() - 1) * first_.payload_bytes +
         last_payload_bytes_;
}

std::uint8_t& leaving_packet::flags_of(frame& one) const noexcept {
  return one.writable()[first_.tcp_at + field::tcp_flags];
}

}  // namespace wirebird::port
