#include "dataplane/port/tap/tap_queue.hh"

#include "dataplane/port/offload/vlan_tag.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/uio.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

/// Shorter text moves to a block of its own size.
constexpr std::uint32_t in_place_bytes_min = arena::block_bytes_max / 4;
/// Of one receive(): still in the processor's cache when the sessions read it.
constexpr std::size_t burst_text_bytes = 192 * 1024;

/// Completes the packet's headers as the kernel expects them.
virtio_header prepare_for_kernel(leaving_packet& packet) noexcept {
  virtio_header header;
  if (!packet.needs_checksum()) return header;
  const tcp_layout whole = packet.whole();
  finish_ip_header(packet.untagged(), whole);
  seed_tcp_checksum(packet.untagged(), whole);
  header.flags = virtio_header::needs_checksum;
  header.header_bytes = static_cast<std::uint16_t>(packet.header_bytes());
  header.checksum_from = static_cast<std::uint16_t>(packet.tag_bytes + whole.tcp_at);
  header.checksum_offset = field::tcp_checksum;
  if (!packet.is_large()) return header;
  header.large_kind = whole.is_ipv6 ? virtio_header::tcp_over_ipv6 : virtio_header::tcp_over_ipv4;
  header.segment_bytes = packet.data.marks().segment_bytes;
  return header;
}

}  // namespace

std::size_t tap_queue::receive(std::span<frame> into, counters& counts) noexcept {
  std::size_t kept = 0;
  std::size_t text_bytes = 0;
  for (std::size_t tried = 0; tried < into.size() && text_bytes < burst_text_bytes; ++tried) {
    if (large_.is_done() && !read_packet(counts)) break;
    frame one = next_frame(counts);
    if (!one) continue;
    text_bytes += one.attached_bytes();
    into[kept++] = std::move(one);
  }
  block_ = slice();
  return kept;
}

/// returns: the next packet behind its virtio header, in block_ or in input_; or no bytes.
byte_view tap_queue::read_bytes() noexcept {
  if (block_.empty() && memory_ != nullptr && pool_.may_attach_input)
    if (buffer* const fresh = memory_->take(arena::block_bytes_max))
      block_ = slice(*fresh, fresh->bytes, fresh->capacity);
  const mutable_bytes rest = mutable_bytes(input_).subspan(block_.size());
  const std::array<iovec, 2> room{
      {{const_cast<std::uint8_t*>(block_.data()), block_.size()}, {rest.data(), rest.size()}}};
  const auto size =
      static_cast<std::size_t>(std::max<ssize_t>(readv(descriptor_, room.data(), room.size()), 0));
  if (size <= block_.size()) return block_.bytes().first(size);
  std::ranges::copy(std::exchange(block_, {}).bytes(), input_.begin());
  return byte_view(input_).first(size);
}

/// returns: whether there was one.
bool tap_queue::read_packet(counters& counts) noexcept {
  virtio_header header;
  const byte_view bytes = read_bytes();
  if (bytes.size() < sizeof header) return false;
  std::memcpy(&header, bytes.data(), sizeof header);
  packet_ = bytes.subspan(sizeof header);
  // A packet that still needs its checksum has never left this machine.
  constexpr unsigned intact = virtio_header::needs_checksum | virtio_header::checksum_is_valid;
  marks_.checksums_verified =
      verifies_checksums_ && (header.flags & intact) != 0 && has_good_ip_header(packet_);
  marks_.segment_bytes = 0;
  to_attach_ = {};
  if (header.large_kind == 0) return true;
  counts.received_large.add();
  if (!block_.empty() && marks_.checksums_verified) {
    to_attach_ = tcp_layout_of(packet_.subspan(vlan_tag::bytes_in(packet_))).value_or(tcp_layout{});
    marks_.segment_bytes = header.segment_bytes;
    return true;
  }
  // The sender chooses the size: with one byte, a packet would become 65,000 frames.
  constexpr std::uint16_t cut_bytes_min = 536;
  // The cutter may need the packet beyond this burst.
  if (!block_.empty()) packet_ = {input_.data(), std::ranges::copy(packet_, input_.data()).out};
  large_ = segment_cutter(packet_, std::max(header.segment_bytes, cut_bytes_min));
  return true;
}

void tap_queue::attach_text(frame& to) noexcept {
  const std::uint32_t tag_bytes = vlan_tag::bytes_in(packet_);
  const std::uint32_t header_bytes = tag_bytes + to_attach_.payload_at;
  const mutable_bytes headers = to.append(header_bytes);
  std::memcpy(headers.data(), packet_.data(), header_bytes);
  finish_ip_header(headers.subspan(tag_bytes), to_attach_.with_payload(0));

  const std::uint32_t size = to_attach_.payload_bytes;
  if (buffer* const own = size < in_place_bytes_min ? memory_->take(size) : nullptr) {
    std::memcpy(own->bytes, &packet_[header_bytes], size);
    return to.attach(slice(*own, own->bytes, size));
  }
  constexpr std::uint32_t packet_at = sizeof(virtio_header);
  to.attach(std::exchange(block_, {}).part(packet_at + header_bytes, size));
}

/// returns: the packet, or the next segment of a large one; nothing if it is dropped.
frame tap_queue::next_frame(counters& counts) noexcept {
  frame one = pool_.take();
  if (!one) {
    without_frame_.add();
    large_ = {};
    return {};
  }
  if (to_attach_.payload_bytes > 0) {
    attach_text(one);
  } else if (!large_.is_done()) {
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

driver_queue::send_result tap_queue::send(std::span<leaving_packet> packets,
                                          counters& counts) noexcept {
  std::size_t taken = 0;
  for (leaving_packet& packet : packets) {
    if (!write_packet(packet)) {
      // Other errors pass: the link is down, or the kernel is short of memory.
      const send_end end = errno == EINVAL ? send_end::refused : send_end::full;
      if (packet.is_large()) prepare_ip_header(packet.untagged(), packet.layout);
      if (packet.is_large() && end == send_end::refused) counts.send_refused.add();
      return {.taken = taken, .end = end};
    }
    packet.data = frame();
    ++taken;
  }
  return {.taken = taken};
}

bool tap_queue::write_packet(leaving_packet& packet) const noexcept {
  virtio_header header = prepare_for_kernel(packet);
  // The headers of a large segment may have been padded to the shortest frame.
  const mutable_bytes front =
      packet.data.writable().first(packet.is_large() ? packet.header_bytes() : packet.data.size());
  // The kernel takes longer to read a list of parts than we do to copy a short packet.
  std::array<std::uint8_t, 512> whole;
  if (!packet.is_large() && sizeof header + front.size() <= whole.size()) {
    std::memcpy(whole.data(), &header, sizeof header);
    std::ranges::copy(front, &whole[sizeof header]);
    return write(descriptor_, whole.data(), sizeof header + front.size()) >= 0;
  }
  std::array<iovec, 2 + frame::attached_pieces_max> parts;
  parts[0] = {&header, sizeof header};
  parts[1] = {front.data(), front.size()};
  std::size_t count = 2;
  for (const slice& piece : packet.data.attached())
    parts[count++] = {const_cast<std::uint8_t*>(piece.data()), piece.size()};
  return writev(descriptor_, parts.data(), static_cast<int>(count)) >= 0;
}

}  // namespace wirebird::port
