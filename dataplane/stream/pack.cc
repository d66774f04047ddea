#include "dataplane/stream/pack.hh"

#include <algorithm>
#include <cstring>
#include <utility>

namespace wirebird::stream {

namespace {
/// Rests that pin no more than twice their size and this are left alone: the smallest block.
constexpr std::size_t lean_bytes = arena::block_bytes_min;

/// returns: a copy of the first `size` bytes of `from`, which lose them; empty when the arena is
/// dry (then they stay).
slice copy_front(slice_queue& from, std::uint32_t size, arena& memory) {
  buffer* block = memory.take(size);
  if (block == nullptr) return {};
  std::uint32_t filled = 0;
  while (filled < size) {
    const slice& first = from.front();
    const std::uint32_t count = std::min(first.size(), size - filled);
    std::memcpy(block->bytes + filled, first.data(), count);
    filled += count;
    from.consume(count);
  }
  return {*block, block->bytes, size};
}
}  // namespace

pack_result pack(slice_queue& unread, arena& memory) {
  if (unread.footprint() <= 2 * unread.size() + lean_bytes) return pack_result::lean;
  // One turn of the queue: what is copied goes to the back, in order. When memory ends midway the
  // rest follows as it is.
  std::size_t left = unread.size();
  bool dry = false;
  while (left > 0) {
    slice piece;
    const auto size =
        static_cast<std::uint32_t>(std::min<std::size_t>(left, arena::block_bytes_max));
    if (!dry) piece = copy_front(unread, size, memory);
    if (piece.empty()) {
      dry = true;
      piece = unread.front();
      unread.consume(piece.size());
    }
    left -= piece.size();
    unread.push_back(std::move(piece));
  }
  return dry ? pack_result::arena_dry : pack_result::packed;
}

}  // namespace wirebird::stream
