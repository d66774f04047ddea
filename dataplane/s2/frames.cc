#include "dataplane/s2/frames.hh"

#include "dataplane/s2/checksum.hh"
#include "dataplane/s2/little_endian.hh"

#include <algorithm>
#include <bit>
#include <cstring>

namespace wirebird::s2 {

namespace {

constexpr std::uint8_t compressed_frame = 0;
constexpr std::uint8_t plain_frame = 1;
constexpr std::uint8_t first_skippable_frame = 0x80;
constexpr std::uint8_t identifier_frame = 0xff;

/// Shorter output would hardly shrink.
constexpr std::size_t compressed_bytes_min = 96;
constexpr std::string_view block_too_large = "a block exceeds the size limit";
constexpr std::string_view malformed_block = "malformed block";
constexpr std::string_view no_block_memory = "no memory for a block";

/// Moves bytes from `wire` to `into`, from `filled` on. returns: whether `into` is full.
bool gather(slice_queue& wire, mutable_bytes into, std::size_t& filled) noexcept {
  while (filled < into.size() && !wire.empty()) {
    const std::size_t count = std::min<std::size_t>(wire.front().size(), into.size() - filled);
    std::memcpy(into.data() + filled, wire.front().data(), count);
    wire.consume(count);
    filled += count;
  }
  return filled >= into.size();
}

}  // namespace

byte_view frame_writer::frame(level effort, std::size_t size) noexcept {
  const byte_view plain = input().first(size);
  if (effort != level::uncompressed && size >= compressed_bytes_min)
    size = std::min(size, encoder_.encode(effort, plain, compressed_.data() + front_bytes));
  const bool has_shrunk = size < plain.size();
  std::uint8_t* const begin = has_shrunk ? compressed_.data() : plain_.data();
  begin[0] = has_shrunk ? compressed_frame : plain_frame;
  store_le(begin + 1, checksum_bytes + size, frame_header_bytes - 1);
  store_le(begin + frame_header_bytes, frame_checksum(plain), checksum_bytes);
  return {begin, front_bytes + size};
}

bool buffer_pool::take(storage& empty, std::size_t size) {
  size = std::bit_ceil(std::max(size, std::size_t{1} << smallest_bits));
  for (storage& spare : spares_[static_cast<unsigned>(std::countr_zero(size)) - smallest_bits])
    if (empty.empty()) empty.swap(spare);
  if (empty.empty() && !is_heap_full_()) empty = storage(size);
  return !empty.empty();
}

void buffer_pool::give_back(storage& used) noexcept {
  if (used.empty()) return;
  const auto bits = static_cast<unsigned>(std::countr_zero(used.size()));
  for (storage& spare : spares_[bits - smallest_bits])
    if (spare.empty()) spare.swap(used);
  used = storage();
}

std::size_t frame_reader::read(slice_queue& wire, mutable_bytes room) {
  while (ready_.empty()) {
    if (!fault_.empty() || (!body_size_ && !read_header(wire)) || !read_body(wire)) return 0;
    if (ready_.empty()) release();
  }
  const std::size_t count = std::min(ready_.size(), room.size());
  std::memcpy(room.data(), ready_.data(), count);
  ready_ = ready_.subspan(count);
  if (ready_.empty()) release();
  return count;
}

void frame_reader::release() noexcept {
  buffers_.give_back(body_);
  buffers_.give_back(decoded_);
  ready_ = {};
  header_filled_ = body_filled_ = 0;
  body_size_.reset();
}

bool frame_reader::fail(std::string_view why) noexcept {
  fault_ = why;
  release();
  return false;
}

bool frame_reader::read_header(slice_queue& wire) {
  if (!gather(wire, mutable_bytes(header_).first(frame_header_bytes), header_filled_)) return false;
  std::size_t size = load_le(header_.data() + 1, frame_header_bytes - 1);
  if (header_[0] < first_skippable_frame) {
    if (header_[0] > plain_frame) return fail("unknown frame type");
    if (size < checksum_bytes) return fail("a frame has no checksum");
    if (!gather(wire, header_, header_filled_)) return false;
    size -= checksum_bytes;
  }
  if (size > limit_) return fail(block_too_large);
  body_size_ = size;
  return buffers_.take(body_, size) || fail(no_block_memory);
}

bool frame_reader::read_body(slice_queue& wire) {
  if (!gather(wire, {body_.data(), *body_size_}, body_filled_)) return false;
  byte_view block(body_.data(), *body_size_);
  if (header_[0] == identifier_frame)
    return as_text(block) == stream_identifier.substr(frame_header_bytes) ||
           as_text(block) == "sNaPpY" || fail("unknown stream identifier");
  if (header_[0] >= first_skippable_frame) return true;
  if (header_[0] == compressed_frame && !decompress(block)) return false;
  if (frame_checksum(block) != load_le(header_.data() + frame_header_bytes, checksum_bytes))
    return fail("wrong checksum");
  ready_ = block;
  return true;
}

bool frame_reader::decompress(byte_view& block) {
  const std::optional<std::uint64_t> size = take_decoded_size(block);
  if (!size) return fail(malformed_block);
  if (*size > limit_) return fail(block_too_large);
  if (!buffers_.take(decoded_, *size)) return fail(no_block_memory);
  if (!decode_elements(block, {decoded_.data(), *size})) return fail(malformed_block);
  block = {decoded_.data(), *size};
  buffers_.give_back(body_);
  return true;
}

}  // namespace wirebird::s2
