#include "dataplane/tcp/segments/receive_buffer.hh"

#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace wirebird::tcp {

std::size_t receive_buffer::footprint_max() const noexcept {
  return std::size_t{limits::footprint_per_byte} * capacity_ + limits::footprint_slack;
}

receive_buffer::taken receive_buffer::take(sequence seq, sequence nxt, slice bytes, keeping how) {
  taken result;
  if (seq != nxt) {
    // A reserve is left for the text in order that closes the gap, or nothing ever would.
    const std::size_t others = unread_.footprint() + tail_.footprint() + limits::footprint_slack;
    const std::size_t budget = footprint_max() > others ? footprint_max() - others : 0;
    if (out_of_order_ == nullptr) out_of_order_ = std::make_unique<reassembly>(memory_);
    result.refused = !out_of_order_->insert(seq, std::move(bytes), how == keeping::copy, budget);
    return result;
  }
  while (!bytes.empty()) {
    const std::uint32_t size = bytes.size();
    if (!append(std::move(bytes), how, result)) {
      result.refused = true;
      break;
    }
    result.in_order += size;
    if (out_of_order_ == nullptr) return result;
    bytes = out_of_order_->pull(nxt + result.in_order);
  }
  if (!has_gap()) drop_out_of_order();
  return result;
}

bool receive_buffer::append(slice bytes, keeping how, taken& result) {
  if ((how == keeping::frame || holds_frames_) && footprint() + bytes.footprint() > footprint_max())
    result.copied += compact();
  if (how == keeping::frame && footprint() + bytes.footprint() <= footprint_max()) {
    push_tail();
    unread_.push_back(std::move(bytes));
    holds_frames_ = true;
    return true;
  }
  if (!append_copy(bytes.bytes())) return false;
  result.copied += bytes.size();
  return true;
}

[[gnu::noinline]] bool receive_buffer::append_copy(byte_view bytes) {
  const auto size = static_cast<std::uint32_t>(bytes.size());
  const buffer* block = tail_.owner();
  const bool fits =
      block != nullptr && tail_.data() + tail_.size() + size <= block->bytes + block->capacity;
  if (!fits) {
    // Blocks grow with the backlog, so their number stays small. Each offer ends a block, though,
    // which would waste most of a scarce memory on the segments of slow peers.
    const bool is_scarce = memory_.used_bytes() > memory_.limit_bytes() / 4;
    const std::uint32_t wanted =
        std::clamp(is_scarce ? 0 : unread_bytes(), arena::block_bytes_min, arena::block_bytes_max);
    if (footprint() + std::max(size, arena::block_bytes_min) > footprint_max()) return false;
    buffer* fresh = memory_.take(std::max(size, std::bit_floor(wanted)));
    if (fresh == nullptr) fresh = memory_.take(size);
    if (fresh == nullptr) return false;
    push_tail();
    tail_ = slice(*fresh, fresh->bytes, 0);
  }
  std::memcpy(const_cast<std::uint8_t*>(tail_.data()) + tail_.size(), bytes.data(), size);
  tail_.extend(size);
  return true;
}

void receive_buffer::push_tail() {
  if (tail_.owner() == nullptr) return;
  if (!tail_.empty()) unread_.push_back(std::move(tail_));
  tail_ = slice();
}

slice_queue& receive_buffer::unread() noexcept {
  push_tail();
  return unread_;
}

std::uint32_t receive_buffer::settle(bool frames_low, bool memory_low) {
  is_behind_ = unread_bytes() > 0;
  const bool must_move = frames_low || (holds_large_text_ && memory_low);
  if (must_move || !is_behind_) holds_large_text_ = false;
  if (unread_.empty()) {
    holds_frames_ = false;
    return 0;
  }
  const bool wasteful = unread_.footprint() > 2 * unread_.size() + limits::footprint_slack;
  return wasteful || (must_move && holds_frames_) ? compact() : 0;
}

[[gnu::noinline]] std::uint32_t receive_buffer::compact() {
  push_tail();
  // When the arena runs dry on the way, what could not move stays where it is.
  slice_queue packed;
  std::size_t left = unread_.size();
  const auto total = static_cast<std::uint32_t>(left);
  while (left > 0) {
    const auto size =
        static_cast<std::uint32_t>(std::min<std::size_t>(left, arena::block_bytes_max));
    buffer* block = memory_.take(size);
    if (block == nullptr && packed.empty()) return 0;  // no walk for each segment that follows
    if (block == nullptr) break;
    slice piece(*block, block->bytes, 0);
    while (piece.size() < size) {
      const slice& front = unread_.front();
      const std::uint32_t count = std::min(front.size(), size - piece.size());
      std::memcpy(block->bytes + piece.size(), front.data(), count);
      piece.extend(count);
      unread_.consume(count);
    }
    left -= size;
    packed.push_back(std::move(piece));
  }
  const bool moved_all = unread_.empty();
  while (!unread_.empty()) {
    slice rest = unread_.front();
    unread_.consume(rest.size());
    packed.push_back(std::move(rest));
  }
  unread_ = std::move(packed);
  holds_frames_ = holds_frames_ && !moved_all;
  return total - static_cast<std::uint32_t>(left);
}

[[gnu::noinline]] void receive_buffer::clear() noexcept {
  unread_.clear();
  tail_ = slice();
  drop_out_of_order();
  holds_frames_ = false;
}

}  // namespace wirebird::tcp
