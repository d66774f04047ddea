#include "dataplane/base/check.hh"
#include "dataplane/websocket/compression.hh"
#include "dataplane/websocket/limits.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include <isa-l/igzip_lib.h>

namespace wirebird::websocket {

namespace {

/// From this size on, the first line stays uncompressed, which costs about ten bytes. The rest is
/// then the same for all subscribers of a message, whatever their subscription IDs are.
constexpr std::size_t split_bytes_min = 512;
constexpr std::size_t first_line_bytes_max = 255;
/// A block without compression has a byte for its type, and its length twice (RFC 1951 3.2.4).
constexpr std::size_t stored_header_bytes = 5;
constexpr std::size_t stored_bytes_max = stored_header_bytes + first_line_bytes_max;

/// returns: the bytes at the front that stay uncompressed.
std::size_t first_line_bytes(byte_view message) noexcept {
  if (message.size() < split_bytes_min) return 0;
  const std::size_t end = as_text(message).substr(0, first_line_bytes_max).find('\n');
  return end == std::string_view::npos ? 0 : end + 1;
}

}  // namespace

struct deflater::state {
  struct result {
    std::size_t in_bytes = 0;
    std::size_t out_bytes = 0;  ///< 0: the input does not shrink
    std::array<std::uint8_t, sent_payload_max> in;
    /// The output follows the room for a first line.
    std::array<std::uint8_t, stored_bytes_max + sent_payload_max> out;
  };

  result& result_of(byte_view input) noexcept {
    for (result& each : kept)
      if (as_text(input) == as_text(byte_view(each.in).first(each.in_bytes))) return each;
    result& oldest = kept[computed++ % kept.size()];
    std::ranges::copy(input, oldest.in.begin());
    oldest.in_bytes = input.size();
    oldest.out_bytes = deflate(oldest);
    return oldest;
  }

  std::size_t deflate(result& next) noexcept {
    const mutable_bytes room = mutable_bytes(next.out).subspan(stored_bytes_max, next.in_bytes);
    isal_deflate_stateless_init(&stream);
    stream.level = 1;  // level 0 has fixed codes, and level 2 saves almost nothing more
    stream.level_buf = tokens.data();
    stream.level_buf_size = static_cast<std::uint32_t>(tokens.size());
    stream.flush = FULL_FLUSH;
    stream.next_in = next.in.data();
    stream.next_out = room.data();
    stream.avail_in = stream.avail_out = static_cast<std::uint32_t>(room.size());
    if (isal_deflate_stateless(&stream) != COMP_OK) return 0;
    const byte_view written = room.first(stream.total_out);
    return as_text(written).ends_with(as_text(flush_tail)) ? written.size() - flush_tail.size() : 0;
  }

  isal_zstream stream{};
  /// With this size, a frame fits one block of DEFLATE.
  alignas(std::max_align_t) std::array<std::uint8_t, ISAL_DEF_LVL1_MEDIUM> tokens;
  std::array<result, kept_frames_max> kept;
  std::size_t computed = 0;
};

// The buffers stay untouched, so they take memory only as far as they are used.
deflater::deflater() : state_(std::make_unique_for_overwrite<state>()) {}

deflater::~deflater() = default;

std::size_t deflater::computed() const noexcept {
  return state_->computed;
}

byte_view deflater::compress(byte_view message) noexcept {
  WIREBIRD_ASSERT(!message.empty() && message.size() <= sent_payload_max);
  const std::size_t line = first_line_bytes(message);
  state::result& rest = state_->result_of(message.subspan(line));
  const std::size_t front = line == 0 ? 0 : stored_header_bytes + line;
  if (rest.out_bytes == 0 || front + rest.out_bytes >= message.size()) return {};
  const mutable_bytes whole =
      mutable_bytes(rest.out).subspan(stored_bytes_max - front, front + rest.out_bytes);
  if (line == 0) return whole;
  const std::array<std::uint8_t, stored_header_bytes> header{
      0, static_cast<std::uint8_t>(line), 0, static_cast<std::uint8_t>(~line), 0xff};
  std::ranges::copy(message.first(line), std::ranges::copy(header, whole.begin()).out);
  return whole;
}

}  // namespace wirebird::websocket
