#include "dataplane/port/offload/coalescer.hh"

#include "dataplane/base/check.hh"
#include "dataplane/port/host/frame_sorter.hh"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace wirebird::port {

namespace {

constexpr std::uint32_t timestamp_option_bytes = 12;
constexpr std::uint32_t timestamp_option_front = 0x0101080a;  // NOP, NOP, kind, length

template <std::size_t Bytes>
bool same_at(const std::uint8_t* one, const std::uint8_t* other, std::size_t at) noexcept {
  return std::memcmp(one + at, other + at, Bytes) == 0;
}

/// Compares the Ethernet header, the traffic class, the addresses, the ports, ECE and the length of
/// the TCP header. requires: plain_tcp_at() is `TcpAt` for `next`, and not 0 for `earlier`.
template <std::uint32_t TcpAt>
bool same_connection(const std::uint8_t* earlier, const std::uint8_t* next) noexcept {
  constexpr std::size_t address_bytes = TcpAt == tcp_at_ipv6 ? 32 : 8;
  constexpr std::size_t flags_at = TcpAt + field::tcp_data_offset;
  return same_at<16>(earlier, next, 0) &&
         same_at<address_bytes + 4>(earlier, next, TcpAt - address_bytes) &&
         ((load_be16(earlier + flags_at) ^ load_be16(next + flags_at)) &
          (0xff00 | tcp_flag::ece)) == 0;
}

/// Whether the frame holds a whole segment that may be merged: no option but timestamps, and no
/// flag but ACK, PSH and ECE. If so, sets `layout`.
template <std::uint32_t TcpAt>
[[gnu::always_inline]] inline bool is_ordinary(const frame& one, tcp_layout& layout) noexcept {
  constexpr bool is_ipv6 = TcpAt == tcp_at_ipv6;
  constexpr unsigned without_options = 0x5000U | tcp_flag::ack;
  constexpr unsigned with_timestamps = 0x8000U | tcp_flag::ack;
  const std::uint8_t* const at = one.bytes().data();
  const unsigned kind =
      load_be16(at + TcpAt + field::tcp_data_offset) & ~unsigned{tcp_flag::psh | tcp_flag::ece};
  const std::uint32_t payload_at = TcpAt + (kind >> 12) * 4;
  const std::uint32_t end = is_ipv6 ? TcpAt + load_be16(at + field::ipv6_length)
                                    : ethernet_bytes + load_be16(at + field::ip_length);
  if (end > one.size() || end < payload_at || one.attached_bytes() != 0) return false;
  layout = {TcpAt, payload_at, end - payload_at, is_ipv6};
  return kind == with_timestamps
             ? load_be32(at + TcpAt + tcp_header_bytes_min) == timestamp_option_front
             : kind == without_options;
}

bool verify_checksums(frame& one, tcp_layout layout) noexcept {
  frame_marks& marks = one.marks();
  marks.checksums_verified = !marks.checksum_wrong && has_good_ip_header(one.bytes()) &&
                             has_good_tcp_checksum(one.bytes(), layout);
  return marks.checksums_verified;
}

[[gnu::always_inline]] inline bool is_intact(frame& one, const tcp_layout& layout) noexcept {
  return one.marks().checksums_verified || verify_checksums(one, layout);
}

/// The front of a frame, as far as the longest ordinary headers go.
using header_chunk [[gnu::vector_size(16)]] = std::uint64_t;
constexpr std::size_t header_chunks = 6;
using header_mask = std::array<std::uint8_t, header_chunks * sizeof(header_chunk)>;

/// The bits that are equal in consecutive segments of one size.
constexpr header_mask mask_for(std::uint32_t tcp_at, std::uint32_t option_bytes) noexcept {
  header_mask mask{};
  std::fill_n(mask.begin(), tcp_at + tcp_header_bytes_min + option_bytes, 0xff);
  std::fill_n(&mask[tcp_at + field::tcp_sequence], 4, 0);
  std::fill_n(&mask[tcp_at + field::tcp_checksum], 2, 0);
  mask[tcp_at + field::tcp_flags] ^= tcp_flag::psh;
  if (tcp_at == tcp_at_ipv6) return mask;
  std::fill_n(&mask[field::ip_length + 2], 2, 0);  // the identification
  std::fill_n(&mask[field::ip_checksum], 2, 0);
  return mask;
}

const header_mask& mask_of(const tcp_layout& layout) noexcept {
  alignas(header_chunk) static constexpr std::array masks{
      mask_for(tcp_at_ipv4, 0), mask_for(tcp_at_ipv4, timestamp_option_bytes),
      mask_for(tcp_at_ipv6, 0), mask_for(tcp_at_ipv6, timestamp_option_bytes)};
  const bool has_options = layout.payload_at > layout.tcp_at + tcp_header_bytes_min;
  return masks[(layout.is_ipv6 ? 2U : 0U) + (has_options ? 1U : 0U)];
}

header_chunk chunk_at(const std::uint8_t* bytes, std::size_t index) noexcept {
  header_chunk chunk;
  std::memcpy(&chunk, bytes + index * sizeof chunk, sizeof chunk);
  return chunk;
}

[[gnu::always_inline]] inline bool same_under(const header_mask& mask, const std::uint8_t* one,
                                              const std::uint8_t* other) noexcept {
  header_chunk differences{};
#pragma GCC unroll 6
  for (std::size_t i = 0; i < header_chunks; ++i)
    differences |= (chunk_at(one, i) ^ chunk_at(other, i)) & chunk_at(mask.data(), i);
  return (differences[0] | differences[1]) == 0;
}

}  // namespace

inline void coalescer::append(run& joined, frame& next, std::uint32_t payload_bytes) noexcept {
  joined.next_sequence += payload_bytes;
  joined.bytes += payload_bytes;
  followers_[joined.tail].next = followers_used_;
  joined.tail = followers_used_++;
  follower& added = followers_[joined.tail];
  added.data = std::move(next);
  added.payload_bytes = static_cast<std::uint16_t>(payload_bytes);
}

/// The short way for bulk transfers: appends frames to the growing run while their headers are like
/// those of its last segment, which has passed all checks. returns: how many it took.
std::size_t coalescer::extend(std::span<frame> next) noexcept {
  run& joined = *growing_;
  const byte_view model = followers_[joined.tail].data.bytes();
  const tcp_layout layout = joined.first.with_payload(followers_[joined.tail].payload_bytes);
  const header_mask& mask = mask_of(layout);
  if (model.size() < mask.size()) return 0;
  const std::size_t most =
      std::min({next.size(), followers_max - followers_used_,
                std::size_t{(frame::attached_bytes_max - joined.bytes) / layout.payload_bytes}});
  std::size_t count = 0;
  for (; count < most; ++count) {
    frame& one = next[count];
    const std::uint8_t* const at = one.bytes().data();
    if (one.size() != model.size() || !same_under(mask, model.data(), at) ||
        load_be32(at + layout.tcp_at + field::tcp_sequence) != joined.next_sequence ||
        !is_intact(one, layout))
      break;
    append(joined, one, layout.payload_bytes);
  }
  return count;
}

std::size_t coalescer::add(std::span<frame> burst, std::size_t kept) noexcept {
  WIREBIRD_ASSERT(kept <= burst.size());
  for (std::size_t index = kept; index < burst.size(); ++index) {
    if (growing_ != nullptr) {
      index += extend(burst.subspan(index));
      if (index == burst.size()) break;
      growing_ = nullptr;
    }
    frame& one = burst[index];
    if (const std::uint32_t tcp_at = plain_tcp_at(one.bytes()); tcp_at != 0) {
      const std::uint8_t* const at = one.bytes().data();
      const bool is_ipv4 = tcp_at == tcp_at_ipv4;
      const std::uint32_t source = load_be32(at + (is_ipv4 ? tcp_at_ipv4 - 8 : tcp_at_ipv6 - 20));
      const std::uint32_t hash = (source ^ load_be32(at + tcp_at)) * 0x9e3779b1U;
      std::uint8_t& latest = latest_[hash >> (32 - slot_bits)];
      if (latest != 0) {
        const std::size_t place = latest - 1U;
        if (is_ipv4 ? merge<tcp_at_ipv4>(burst[place], place, one)
                    : merge<tcp_at_ipv6>(burst[place], place, one))
          continue;
      }
      latest = static_cast<std::uint8_t>(kept + 1);
    }
    burst[kept++] = std::move(one);
  }
  return kept;
}

/// returns: whether `next` has been merged into `earlier`, which lies at `place` in the burst.
template <std::uint32_t TcpAt>
bool coalescer::merge(frame& earlier, std::size_t place, frame& next) noexcept {
  const std::uint8_t* const first = earlier.bytes().data();
  const std::uint8_t* const at = next.bytes().data();
  tcp_layout layout;
  if (!same_connection<TcpAt>(first, at) || !is_ordinary<TcpAt>(next, layout)) return false;
  if (layout.payload_bytes == 0) return replace_ack<TcpAt>(earlier, next, layout);

  constexpr std::uint32_t options_at = TcpAt + tcp_header_bytes_min;
  const bool same_state =
      same_at<4>(first, at, TcpAt + field::tcp_acknowledgement) &&
      same_at<2>(first, at, TcpAt + field::tcp_window) &&
      (layout.payload_at == options_at || same_at<timestamp_option_bytes>(first, at, options_at));
  if (!same_state || followers_used_ == followers_max || !is_intact(next, layout)) return false;
  const std::uint32_t sequence = load_be32(at + TcpAt + field::tcp_sequence);
  run& joined = runs_[place];
  if ((joined_ >> place & 1) == 0) {
    if (!begin_run<TcpAt>(earlier, place, sequence)) return false;
  } else if (sequence != joined.next_sequence ||
             joined.bytes + layout.payload_bytes > frame::attached_bytes_max) {
    return false;
  }
  append(joined, next, layout.payload_bytes);
  growing_ = &joined;
  return true;
}

/// Duplicate ACKs and ACKs with SACK blocks are never replaced by their like: TCP counts on each.
template <std::uint32_t TcpAt>
bool coalescer::replace_ack(frame& earlier, frame& next, const tcp_layout& layout) const noexcept {
  const std::uint8_t* const first = earlier.bytes().data();
  const std::uint8_t* const at = next.bytes().data();
  constexpr std::uint32_t ack_at = TcpAt + field::tcp_acknowledgement;
  const auto advance =
      static_cast<std::int32_t>(load_be32(at + ack_at) - load_be32(first + ack_at));
  tcp_layout before;
  if (advance <= 0 || !same_at<4>(first, at, TcpAt + field::tcp_sequence) ||
      !is_ordinary<TcpAt>(earlier, before) || before.payload_bytes != 0 || !is_ours(next) ||
      !is_intact(next, layout))
    return false;
  earlier = std::move(next);
  return true;
}

/// Begins a run if a segment with this sequence number continues `first`.
template <std::uint32_t TcpAt>
bool coalescer::begin_run(frame& first, std::size_t place, std::uint32_t sequence) noexcept {
  run& begun = runs_[place];
  if (memory_ == nullptr || !pool_.may_attach_input || !is_ordinary<TcpAt>(first, begun.first))
    return false;
  const tcp_layout& layout = begun.first;
  const std::uint32_t start = load_be32(&first.bytes()[TcpAt + field::tcp_sequence]);
  if (layout.payload_bytes == 0 || start + layout.payload_bytes != sequence ||
      first.headroom() + layout.payload_at > frame_buffer::pieces_offset || !is_ours(first) ||
      !is_intact(first, layout))
    return false;
  begun.block = memory_->take(arena::block_bytes_max);
  if (begun.block == nullptr) return false;
  begun.next_sequence = sequence;
  begun.bytes = layout.payload_bytes;
  begun.head = begun.tail = followers_used_;
  joined_ |= std::uint32_t{1} << place;
  return true;
}

bool coalescer::is_ours(const frame& one) const noexcept {
  return sorter_ == nullptr || sorter_->taker_of(one.bytes()) == frame_taker::us;
}

void coalescer::gather_all(std::span<frame> burst) noexcept {
  for (; joined_ != 0; joined_ &= joined_ - 1) {
    const auto place = static_cast<std::size_t>(std::countr_zero(joined_));
    gather(burst[place], runs_[place]);
  }
  followers_used_ = 0;
}

void coalescer::gather(frame& first, const run& joined) noexcept {
  buffer* block = joined.block;
  if (joined.bytes <= block->capacity / 2)
    if (buffer* const smaller = memory_->take(joined.bytes))
      memory_->recycle(*std::exchange(block, smaller));
  const std::uint32_t payload_at = joined.first.payload_at;
  std::memcpy(block->bytes, &first.bytes()[payload_at], joined.first.payload_bytes);
  std::uint8_t* to = block->bytes + joined.first.payload_bytes;
  std::uint32_t segments = 1;
  for (std::uint16_t index = joined.head;; index = followers_[index].next) {
    ++segments;
    follower& each = followers_[index];
    std::memcpy(to, &each.data.bytes()[payload_at], each.payload_bytes);
    to += each.payload_bytes;
    each.data = frame();
    if (index == joined.tail) break;
  }
  first.truncate(payload_at);
  finish_ip_header(first.writable(), joined.first.with_payload(0));
  first.attach(slice(*block, block->bytes, joined.bytes));
  first.marks().segment_bytes = static_cast<std::uint16_t>((joined.bytes - 1) / segments + 1);
}

}  // namespace wirebird::port
