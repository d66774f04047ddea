#include "dataplane/stream/send_queue.hh"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace wirebird::stream {

namespace {
/// An array of this many entries is kept by a drained queue; a larger one goes back.
constexpr std::size_t idle_entries_max = 16;
/// A queue that pins this much more than twice its bytes refers to no further blocks of others.
constexpr std::size_t pinned_excess_max = 2 * arena::block_bytes_max;
}  // namespace

// The first block is small, so ten thousand quiet connections stay cheap; a backlog earns larger
// ones.
std::uint32_t send_queue::next_block_bytes(std::uint32_t size) const noexcept {
  const std::size_t backlog =
      std::clamp<std::size_t>(bytes_, arena::block_bytes_min, arena::block_bytes_max);
  return std::max(size, static_cast<std::uint32_t>(std::bit_floor(backlog)));
}

mutable_bytes send_queue::open_block(std::uint32_t size, std::uint32_t expected) {
  // A backlog of shared text earns no large block. Otherwise one copied message would take such a
  // block for each subscriber of a wide fan-out.
  const bool follows_copy = !entries_.empty() && entries_.back().owner() == open_.owner();
  buffer* block = memory_.take(follows_copy ? next_block_bytes(expected) : expected);
  if (block == nullptr) block = memory_.take(size);
  if (block == nullptr) return {};
  if (open_entries_ > 0) own_blocks_.push_back({open_.owner(), std::exchange(open_entries_, 0)});
  open_ = slice(*block, block->bytes, 0);
  open_used_ = 0;
  return {block->bytes, block->capacity};
}

void send_queue::begin_entry(std::uint32_t size) {
  if (size == 0) return;
  if (open_entries_++ == 0) pinned_bytes_ += open_.footprint();
  slice piece = open_;
  piece.extend(open_used_ + size);
  piece.remove_prefix(open_used_);
  entries_.push_back(std::move(piece));
  open_used_ += size;
  bytes_ += size;
}

bool send_queue::append_copy(byte_view bytes) {
  const std::size_t count = bytes.size();
  if (count == 0) return true;
  if (count <= arena::block_bytes_max) {
    const mutable_bytes room = reserve(static_cast<std::uint32_t>(count));
    if (room.empty()) return false;
    std::memcpy(room.data(), bytes.data(), count);
    commit(static_cast<std::uint32_t>(count));
    return true;
  }
  return append_long_copy(bytes);
}

// All blocks first: free bytes that lie scattered over pages of small blocks are of no use here, so
// the arena's total says nothing.
bool send_queue::append_long_copy(byte_view bytes) {
  ring_queue<slice> pieces;
  while (!bytes.empty()) {
    const auto size =
        static_cast<std::uint32_t>(std::min<std::size_t>(bytes.size(), arena::block_bytes_max));
    buffer* block = memory_.take(size);
    if (block == nullptr) return false;
    std::memcpy(block->bytes, bytes.data(), size);
    pieces.push_back(slice(*block, block->bytes, size));
    bytes = bytes.subspan(size);
  }
  for (; !pieces.empty(); pieces.pop_front()) append(pieces.front());
  return true;
}

void send_queue::append(slice piece) {
  if (piece.empty()) return;
  bytes_ += piece.size();
  const std::size_t count = entries_.size();
  if (count > 0 && entries_.back().goes_on_with(piece)) {
    entries_.back().extend(piece.size());
    return;
  }
  const bool is_charged = (count > 0 && entries_[count - 1].owner() == piece.owner()) ||
                          (count > 1 && entries_[count - 2].owner() == piece.owner());
  if (!is_charged) pinned_bytes_ += piece.footprint();
  entries_.push_back(std::move(piece));
}

[[gnu::flatten]] bool send_queue::append_end_of(const send_queue& other, std::size_t count) {
  debug_check(other.size() >= count);
  if (pinned_bytes_ > 2 * bytes_ + pinned_excess_max) return false;
  std::size_t index = other.entries_.size();
  std::size_t found = 0;
  while (found < count) found += other.entries_[--index].size();
  auto skip = static_cast<std::uint32_t>(found - count);
  for (; index < other.entries_.size(); ++index) {
    const slice& piece = other.entries_[index];
    append(piece.part(skip, piece.size() - skip));
    skip = 0;
  }
  return true;
}

send_queue::place send_queue::find(std::uint64_t position) noexcept {
  cursor& at = position >= furthest_.position ? furthest_ : repeated_;
  if (at.entry <= popped_entries_ || position < at.position) at = {popped_entries_, begin_};
  auto index = static_cast<std::size_t>(at.entry - popped_entries_);
  while (index < entries_.size() && position >= at.position + entries_[index].size()) {
    at.position += entries_[index].size();
    ++at.entry;
    ++index;
  }
  return {index, at.position};
}

void send_queue::read_pieces(std::uint64_t position, mutable_bytes out) noexcept {
  while (!out.empty()) {
    const place at = find(position);
    const slice& entry = entries_[at.index];
    const auto skip = static_cast<std::size_t>(position - at.position);
    const std::size_t count = std::min(out.size(), entry.size() - skip);
    std::memcpy(out.data(), entry.data() + skip, count);
    out = out.subspan(count);
    position += count;
  }
}

std::size_t send_queue::gather(std::uint64_t position, std::span<byte_view> runs) noexcept {
  if (position == end_position()) return 0;
  const place at = find(position);
  auto skip = static_cast<std::size_t>(position - at.position);
  std::size_t count = 0;
  for (std::size_t index = at.index; index < entries_.size() && count < runs.size(); ++index) {
    runs[count++] = entries_[index].bytes().subspan(skip);
    skip = 0;
  }
  return count;
}

slice send_queue::share(std::uint64_t position, std::uint32_t most) noexcept {
  const place at = find(position);
  const slice& entry = entries_[at.index];
  const auto skip = static_cast<std::uint32_t>(position - at.position);
  return entry.part(skip, std::min(most, entry.size() - skip));
}

std::uint32_t send_queue::reach(std::uint64_t position, std::uint32_t count,
                                std::size_t runs) noexcept {
  auto [index, end] = find(position);
  for (; runs > 0 && end < position + count; --runs) end += entries_[index++].size();
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(end - position, count));
}

/// Whether the front entry is the last that its block is charged for; see append() and commit().
bool send_queue::ends_charge() noexcept {
  const buffer* const owner = entries_.front().owner();
  if (!own_blocks_.empty() && own_blocks_.front().block == owner) {
    if (--own_blocks_.front().entries > 0) return false;
    own_blocks_.pop_front();
    return true;
  }
  if (own_blocks_.empty() && open_entries_ > 0 && open_.owner() == owner)
    return --open_entries_ == 0;
  return (entries_.size() < 2 || entries_[1].owner() != owner) &&
         (entries_.size() < 3 || entries_[2].owner() != owner);
}

void send_queue::pop_front_entry() noexcept {
  if (ends_charge()) pinned_bytes_ -= entries_.front().footprint();
  entries_.pop_front();
  ++popped_entries_;
}

void send_queue::acknowledge_part(std::uint64_t position) noexcept {
  debug_check(position >= begin_ && position <= end_position());
  std::uint64_t count = position - begin_;
  bytes_ -= static_cast<std::size_t>(count);
  begin_ = position;
  while (count > 0) {
    slice& first = entries_.front();
    if (count < first.size()) {
      first.remove_prefix(static_cast<std::uint32_t>(count));
      break;
    }
    count -= first.size();
    pop_front_entry();
  }
}

void send_queue::clear() noexcept {
  begin_ = end_position();
  bytes_ = pinned_bytes_ = 0;
  popped_entries_ += entries_.size();
  entries_.clear();
  own_blocks_.clear();
  entries_.shrink_if_empty_above(idle_entries_max);
  own_blocks_.shrink_if_empty_above(idle_entries_max);
  open_ = slice();
  open_used_ = open_entries_ = 0;
}

}  // namespace wirebird::stream
