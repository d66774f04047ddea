#include "dataplane/port/tap/tap_queue.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/uio.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

virtio_header header_for(const leaving_packet& packet) noexcept {
  virtio_header header;
  if (!packet.needs_checksum()) return header;
  const tcp_layout segment = packet.segment();
  header.flags = virtio_header::needs_checksum;
  header.header_bytes = static_cast<std::uint16_t>(segment.payload_at);
  header.checksum_from = static_cast<std::uint16_t>(segment.tcp_at);
  header.checksum_offset = field::tcp_checksum;
  if (!packet.is_large()) return header;
  header.large_kind = segment.is_ipv6 ? virtio_header::tcp_over_ipv6 : virtio_header::tcp_over_ipv4;
  header.segment_bytes = static_cast<std::uint16_t>(segment.payload_bytes);
  return header;
}

}  // namespace

std::size_t tap_queue::receive(std::span<frame> into, counters& counts) noexcept {
  std::size_t kept = 0;
  for (std::size_t tried = 0; tried < into.size(); ++tried) {
    if (large_.is_done() && !read_packet(counts)) break;
    if (frame one = next_frame(counts)) into[kept++] = std::move(one);
  }
  return kept;
}

/// returns: whether there was one.
bool tap_queue::read_packet(counters& counts) noexcept {
  virtio_header header;
  const ssize_t size = read(descriptor_, input_.data(), input_.size());
  if (std::cmp_less(size, sizeof header)) return false;
  std::memcpy(&header, input_.data(), sizeof header);
  packet_ = byte_view(input_).first(static_cast<std::size_t>(size)).subspan(sizeof header);
  // A packet that still needs its checksum has never left this machine.
  constexpr unsigned intact = virtio_header::needs_checksum | virtio_header::checksum_is_valid;
  marks_.checksums_verified =
      verifies_checksums_ && (header.flags & intact) != 0 && has_good_ip_header(packet_);
  if (header.large_kind != 0) {
    large_ = segment_cutter(packet_, header.segment_bytes);
    counts.received_large.add();
  }
  return true;
}

/// returns: the packet, or the next segment of a large one; nothing if it is dropped.
frame tap_queue::next_frame(counters& counts) noexcept {
  frame one = pool_.take();
  if (!one) {
    without_frame_.add();
    large_ = {};
    return {};
  }
  if (!large_.is_done()) {
    large_.cut_next(one);
  } else if (packet_.size() <= one.tailroom()) {
    std::ranges::copy(packet_, one.append(static_cast<std::uint32_t>(packet_.size())).data());
  } else {
    counts.received_too_long.add();
    return {};
  }
  one.marks() = marks_;
  return one;
}

driver_queue::send_result tap_queue::send(std::span<const leaving_packet> packets) noexcept {
  std::size_t taken = 0;
  for (const leaving_packet& packet : packets) {
    // Other errors pass: the link is down, or the kernel is short of memory.
    if (!write_packet(packet)) return {.taken = taken, .refuses_next = errno == EINVAL};
    for (frame& sent : packet.frames()) sent = frame();
    ++taken;
  }
  return {.taken = taken};
}

bool tap_queue::write_packet(const leaving_packet& packet) const noexcept {
  virtio_header header = header_for(packet);
  std::array<iovec, 1 + leaving_packet::frames_max> parts;
  parts[0] = {&header, sizeof header};
  const std::size_t count = packet.frames().size();
  for (std::size_t i = 0; i < count; ++i) {
    const byte_view part = packet.part(i);
    parts[1 + i] = {const_cast<std::uint8_t*>(part.data()), part.size()};
  }
  return writev(descriptor_, parts.data(), static_cast<int>(1 + count)) >= 0;
}

}  // namespace wirebird::port
