#include "dataplane/net/reassembly.hh"

#include <algorithm>
#include <utility>

namespace wirebird::net {

reassembly::reassembly(std::size_t places, std::uint32_t bytes_max, counters& counts)
    : counts_(counts), bytes_max_(bytes_max), packets_(places) {
  for (partial_packet& one : packets_)
    one.bytes = std::make_unique_for_overwrite<std::uint8_t[]>(bytes_max);
}

reassembled reassembly::add(const fragment& piece, instant now) noexcept {
  const std::size_t size = piece.bytes.size();
  if (size == 0 || piece.offset + size > bytes_max_ ||
      (!piece.is_last && size % block_bytes != 0)) {
    counts_.fragments_refused.add();
    return {};
  }
  if (piece.offset == 0 && piece.is_last)
    return {piece.bytes, piece.is_marked};  // alone (RFC 6946 4)
  partial_packet& packet = place_of(piece.key, now);
  if (!packet.take(piece)) {
    packet.received = 0;
    counts_.fragments_refused.add();
    counts_.reassemblies_given_up.add();
    return {};
  }
  if (!packet.has_last || packet.received < packet.end) {
    counts_.fragments_kept.add();
    return {};
  }
  counts_.reassemblies.add();
  return {{packet.bytes.get(), std::exchange(packet.received, 0)}, packet.is_marked};
}

reassembly::partial_packet& reassembly::place_of(const fragment_key& key, instant now) noexcept {
  const std::size_t places = packets_.size();
  for (std::size_t age = 0; age < places; ++age) {
    partial_packet& one = packets_[(newest_ + places - age) % places];
    if (one.received > 0 && one.key == key && now - one.since < reassembly_time_max) return one;
  }
  newest_ = (newest_ + 1) % places;
  partial_packet& next = packets_[newest_];
  if (next.received > 0) counts_.reassemblies_given_up.add();
  next.key = key;
  next.since = now;
  next.received = next.end = 0;
  next.has_last = next.is_marked = false;
  next.blocks.reset();
  return next;
}

bool reassembly::partial_packet::take(const fragment& piece) noexcept {
  const std::size_t size = piece.bytes.size();
  const std::size_t behind = piece.offset + size;
  if ((has_last && behind > end) || (piece.is_last && behind < end)) return false;
  const std::size_t count = (size + block_bytes - 1) / block_bytes;
  const block_set covered = ~(~block_set{} << count) << (piece.offset / block_bytes);
  std::uint8_t* const place = bytes.get() + piece.offset;
  is_marked = is_marked || piece.is_marked;
  // A network may repeat a fragment.
  if (const block_set known = covered & blocks; known.any())
    return known == covered && std::equal(piece.bytes.begin(), piece.bytes.end(), place);
  std::ranges::copy(piece.bytes, place);
  blocks |= covered;
  received += size;
  end = std::max(end, behind);
  has_last = has_last || piece.is_last;
  return true;
}

}  // namespace wirebird::net
