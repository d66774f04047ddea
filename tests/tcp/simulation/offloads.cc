#include "tests/tcp/simulation/offloads.hh"

#include "dataplane/tcp/segments/segment_checksum.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tcp {

void cutting_sink::output(datagram&& packet, instant now) {
  if (packet.payload.attached_bytes() == 0) return wire_.output(std::move(packet), now);
  ++large;
  std::vector<std::uint8_t> text;
  for (const slice& piece : packet.payload.attached())
    text.insert(text.end(), piece.data(), piece.data() + piece.size());
  segment header = parse(packet.payload.bytes()).value();
  const std::uint8_t last_flags = header.flags;
  for (byte_view rest = text; !rest.empty();) {
    const auto size = static_cast<std::uint32_t>(
        std::min<std::size_t>(rest.size(), packet.payload.marks().segment_bytes));
    header.flags = size == rest.size() ? last_flags : flag::ack;
    datagram one{packet.source, packet.destination, packet.protocol, frames_.take()};
    emit(header, one.payload.append(emitted_bytes(header)));
    std::ranges::copy(rest.first(size), one.payload.append(size).data());
    fill_checksum(one, false);
    wire_.output(std::move(one), now);
    header.seq = header.seq + size;
    rest = rest.subspan(size);
  }
}

bool joining_input::goes_on_with(const segment& next) const noexcept {
  if (!first_ || text_.size() + next.payload_bytes > frame::attached_bytes_max) return false;
  const segment first = parse(first_->payload.bytes()).value();
  return first.flags == flag::ack && (next.flags & ~flag::psh) == flag::ack &&
         next.source_port == first.source_port && next.destination_port == first.destination_port &&
         next.seq == first.seq + static_cast<std::uint32_t>(text_.size()) &&
         next.ack == first.ack && next.window == first.window && next.stamps == first.stamps;
}

void joining_input::add(datagram&& packet, stack& to, instant now) {
  const auto what = parse(packet.payload.bytes());
  const bool has_text = what && what->payload_bytes > 0 && checksum_is_good(packet);
  if (!has_text || !goes_on_with(*what)) flush(to, now);
  if (!has_text) return to.on_datagram(std::move(packet), now);
  const byte_view more = packet.payload.bytes().subspan(what->header_bytes);
  text_.insert(text_.end(), more.data(), more.data() + more.size());
  packet.payload.truncate(what->header_bytes);
  packet.payload.marks().checksums_verified = true;
  if (first_)
    ++joined;
  else
    first_ = std::move(packet);
}

void joining_input::flush(stack& to, instant now) {
  if (!first_) return;
  const auto size = static_cast<std::uint32_t>(text_.size());
  if (buffer* const block = memory_.take(size)) {
    std::ranges::copy(text_, block->bytes);
    first_->payload.attach(slice(*block, block->bytes, size));
    to.on_datagram(std::move(*first_), now);
  }
  first_.reset();
  text_.clear();
}

}  // namespace wirebird::tcp
