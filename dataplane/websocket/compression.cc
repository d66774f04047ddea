#include "dataplane/websocket/compression.hh"

#include "dataplane/base/check.hh"

#include <array>
#include <cstdint>
#include <new>

#include <zlib.h>

namespace wirebird::websocket {

namespace {

/// Negative: DEFLATE without zlib's header.
constexpr int raw_window_bits = -MAX_WBITS;
/// In z_stream::data_type: inflate() stands between two blocks.
constexpr int between_blocks = 128;

void set_buffers(z_stream& zlib, byte_view in, mutable_bytes out) noexcept {
  zlib.next_in = const_cast<std::uint8_t*>(in.data());
  zlib.avail_in = static_cast<uInt>(in.size());
  zlib.next_out = out.data();
  zlib.avail_out = static_cast<uInt>(out.size());
}

}  // namespace

/// zlib allocates its tables and its window behind this, so releasing the block frees everything.
struct inflater::state {
  static void* allocate(void* self, uInt items, uInt item_bytes) noexcept {
    state& in = *static_cast<state*>(self);
    const std::size_t size = std::size_t{items} * item_bytes;
    void* const found = std::align(alignof(std::max_align_t), size, in.unused, in.unused_bytes);
    if (found == nullptr) return nullptr;
    in.unused = static_cast<std::uint8_t*>(found) + size;
    in.unused_bytes -= size;
    return found;
  }

  z_stream zlib{};
  void* unused = this + 1;
  std::size_t unused_bytes = arena::block_bytes_max - sizeof(state);
};

bool inflater::begin(arena& memory) noexcept {
  buffer* const block = memory.take(arena::block_bytes_max);
  if (block == nullptr) return false;
  block_ = slice(*block, block->bytes, 0);
  state_ = new (block->bytes) state;
  state_->zlib.opaque = state_;
  state_->zlib.zalloc = state::allocate;
  state_->zlib.zfree = [](void*, void*) {};
  const int result = inflateInit2(&state_->zlib, raw_window_bits);
  check(result == Z_OK, "zlib's state does not fit an arena block");
  return true;
}

inflater::step inflater::run(byte_view in, mutable_bytes out) noexcept {
  z_stream& zlib = state_->zlib;
  set_buffers(zlib, in, out);
  const int result = inflate(&zlib, Z_SYNC_FLUSH);
  // More blocks may follow one that says it is the last (RFC 7692 7.2.3.4).
  if (result == Z_STREAM_END) inflateReset(&zlib);
  return {in.size() - zlib.avail_in, out.size() - zlib.avail_out,
          result == Z_OK || result == Z_STREAM_END || result == Z_BUF_ERROR};
}

bool inflater::may_have_more() const noexcept {
  return has_begun() && state_->zlib.avail_out == 0;
}

bool inflater::finish() noexcept {
  const z_stream& zlib = state_->zlib;
  const auto is_behind_last_block = [&zlib] { return zlib.total_in == 0; };
  if (is_behind_last_block()) return true;
  std::array<std::uint8_t, 1> surplus{};
  const step last = run(flush_tail, surplus);
  return last.is_valid && last.written == 0 &&
         (is_behind_last_block() || (zlib.data_type & between_blocks) != 0);
}

}  // namespace wirebird::websocket
