#include "dataplane/tcp/segments/reassembly.hh"

#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <cstring>
#include <utility>

namespace wirebird::tcp {

std::size_t reassembly::find(sequence at) const noexcept {
  return runs_.count_while([at](const run& each) { return each.end <= at; });
}

bool reassembly::insert(sequence seq, slice bytes, bool copy, std::size_t footprint_max) {
  latest_ = seq;
  repeated_ = {};
  const sequence end = seq + bytes.size();
  for (sequence at = seq; at < end;) {
    const std::size_t index = find(at);
    sack_block known{end, end};
    if (index < runs_.size() && runs_[index].begin < end)
      known = {later(at, runs_[index].begin), earlier(end, runs_[index].end)};
    const std::uint32_t gap = bytes_between(at, known.begin);
    if (gap > 0 && !place(index, at, bytes.part(bytes_between(seq, at), gap), copy, footprint_max))
      return false;
    if (repeated_.begin == repeated_.end) repeated_ = known;
    at = known.end;
  }
  return true;
}

bool reassembly::place(std::size_t index, sequence seq, slice bytes, bool copy,
                       std::size_t footprint_max) {
  const std::uint32_t size = bytes.size();
  const bool crowded = used_ >= limits::pieces_max / limits::crowded_fraction;
  copy = copy || crowded || size < bytes.footprint() / limits::small_fraction;
  const bool follows = index > 0 && runs_[index - 1].end == seq;
  piece* const before = follows ? &pieces_[runs_[index - 1].last] : nullptr;
  if (copy && follows && extend(*before, bytes.bytes())) {
    runs_[index - 1].end = seq + size;
    join(index);
    return true;
  }
  if (used_ >= limits::pieces_max || footprint_ + bytes.footprint() > footprint_max) return false;
  if (copy) bytes = copied(bytes.bytes(), crowded ? room_for(before, size) : size);
  if (bytes.empty()) return false;
  const piece_id added = store(std::move(bytes), copy);
  runs_.insert(index, {seq, seq + size, added, added});
  join(index + 1);
  join(index);
  return true;
}

void reassembly::join(std::size_t index) noexcept {
  if (index == 0 || index >= runs_.size()) return;
  run& front = runs_[index - 1];
  const run& back = runs_[index];
  if (front.end != back.begin) return;
  pieces_[front.last].next = back.first;
  front.last = back.last;
  front.end = back.end;
  runs_.erase(index, index + 1);
}

reassembly::piece_id reassembly::store(slice bytes, bool is_copy) {
  if (used_ == pieces_.size()) {
    unused_ = used_;
    pieces_.emplace_back();
  }
  const piece_id id = unused_;
  unused_ = pieces_[id].next;
  ++used_;
  footprint_ += bytes.footprint();
  pieces_[id] = {std::move(bytes), 0, is_copy};
  return id;
}

slice reassembly::release(piece_id id) noexcept {
  pieces_[id].next = std::exchange(unused_, id);
  --used_;
  footprint_ -= pieces_[id].bytes.footprint();
  return std::move(pieces_[id].bytes);
}

std::uint32_t reassembly::room_for(const piece* before, std::uint32_t size) noexcept {
  std::uint32_t room = size * limits::small_fraction;
  if (before != nullptr) room = std::max(room, 2 * before->bytes.footprint());
  return std::max(size, std::min(room, arena::block_bytes_max));
}

bool reassembly::extend(piece& last, byte_view bytes) noexcept {
  if (!last.copied) return false;
  const buffer& block = *last.bytes.owner();
  const std::uint8_t* at = last.bytes.data() + last.bytes.size();
  const auto room = static_cast<std::size_t>(block.bytes + block.capacity - at);
  if (room < bytes.size()) return false;
  std::memcpy(const_cast<std::uint8_t*>(at), bytes.data(), bytes.size());
  last.bytes.extend(static_cast<std::uint32_t>(bytes.size()));
  return true;
}

slice reassembly::copied(byte_view bytes, std::uint32_t room) noexcept {
  const auto size = static_cast<std::uint32_t>(bytes.size());
  buffer* block = memory_.take(room);
  if (block == nullptr) return {};
  std::memcpy(block->bytes, bytes.data(), size);
  return slice(*block, block->bytes, size);
}

slice reassembly::pull(sequence nxt) noexcept {
  while (!runs_.empty() && runs_.front().begin <= nxt) {
    run& front = runs_.front();
    const std::uint32_t old = bytes_between(front.begin, nxt);
    slice bytes = release(std::exchange(front.first, pieces_[front.first].next));
    front.begin = front.begin + bytes.size();
    if (front.begin == front.end) runs_.pop_front();
    if (runs_.empty() && pieces_.capacity() > limits::pieces_kept_idle) clear();
    if (bytes.size() <= old) continue;
    bytes.remove_prefix(old);
    return bytes;
  }
  return {};
}

std::uint8_t reassembly::sack_blocks(std::span<sack_block> out) noexcept {
  const std::size_t runs = runs_.size();
  if (runs == 0) return 0;
  std::uint8_t count = 0;
  const auto add = [&](std::size_t index) {
    out[count++] = {runs_[index].begin, runs_[index].end};
  };
  // The latest arrival may have been refused, or have found its place.
  const std::size_t latest = find(latest_);
  const bool has_latest = latest < runs && runs_[latest].begin <= latest_;
  if (has_latest) add(latest);
  // On from where the last ACK ended, then from the front again.
  std::size_t index =
      runs_.count_while([this](const run& each) { return each.begin <= reported_; });
  for (; count < std::min(out.size(), runs); ++index) {
    if (index == runs) index = 0;
    if (!has_latest || index != latest) add(index);
  }
  reported_ = out[count - 1U].begin;
  return count;
}

void reassembly::clear() noexcept {
  runs_.clear(0);
  std::vector<piece>().swap(pieces_);
  used_ = 0;
  footprint_ = 0;
}

}  // namespace wirebird::tcp
