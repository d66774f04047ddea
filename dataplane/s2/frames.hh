#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/slice_queue.hh"
#include "dataplane/s2/block.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

/// Snappy's framing format, as S2 uses it. A frame has a type, a length of three bytes and a body.
namespace wirebird::s2 {

/// The frame that begins a stream. It may occur again; nats-server sends it with each write.
inline constexpr std::string_view stream_identifier{"\xff\x06\0\0S2sTwO", 10};
/// Of a block, compressed or not: the largest that nats-server sends.
inline constexpr std::size_t block_bytes_max = 1024 * 1024;
inline constexpr std::size_t frame_header_bytes = 4;
inline constexpr std::size_t checksum_bytes = 4;

/// Makes frames for all connections of a worker.
class frame_writer {
 public:
  /// Where the caller puts the bytes of the next frame.
  [[nodiscard]] mutable_bytes input() noexcept {
    return mutable_bytes(plain_).subspan(front_bytes);
  }
  /// returns: a frame with the first `size` bytes of input(), valid until the next call.
  [[nodiscard]] byte_view frame(level, std::size_t size) noexcept;

 private:
  static constexpr std::size_t front_bytes = frame_header_bytes + checksum_bytes;

  block_encoder encoder_;
  std::array<std::uint8_t, front_bytes + block_encoder::input_bytes_max> plain_{};
  std::array<std::uint8_t, front_bytes + block_encoder::output_bytes_max> compressed_{};
};

/// Heap buffers for blocks, which may exceed those of the arena. The readers of a worker share
/// them, so an idle connection holds none and a busy one rarely allocates.
class buffer_pool {
 public:
  using storage = std::vector<std::uint8_t>;

  explicit buffer_pool(std::function<bool()> is_heap_full)
      : is_heap_full_(std::move(is_heap_full)) {}

  /// Gives an empty buffer at least `size` bytes. returns: false if the heap is full.
  [[nodiscard]] bool take(storage& empty, std::size_t size);
  /// Leaves `used` empty.
  void give_back(storage& used) noexcept;

 private:
  static constexpr unsigned smallest_bits = 12;

  std::function<bool()> is_heap_full_;
  /// Two of each size, from 4 KiB to block_bytes_max in powers of two: 4 MiB at most.
  std::array<std::array<storage, 2>, 9> spares_;
};

/// Reads the frames of one connection, cut anywhere. It yields only bytes whose checksum is right.
class frame_reader {
 public:
  /// `buffers` outlives this.
  explicit frame_reader(buffer_pool& buffers) noexcept : buffers_(buffers) {}

  /// A larger block is a fault. requires: at most block_bytes_max.
  void limit_blocks(std::size_t bytes) noexcept {
    WIREBIRD_ASSERT(bytes <= block_bytes_max);
    limit_ = bytes;
  }
  /// returns: the bytes written to `room`; 0 when `wire` is used up, and after a fault.
  [[nodiscard]] std::size_t read(slice_queue& wire, mutable_bytes room);
  /// A constant; empty while the stream is valid.
  [[nodiscard]] std::string_view fault() const noexcept { return fault_; }
  /// Drops the current frame.
  void release() noexcept;

 private:
  // These return false if they need more input or have found a fault.
  [[nodiscard]] bool read_header(slice_queue& wire);
  [[nodiscard]] bool read_body(slice_queue& wire);
  [[nodiscard]] bool decompress(byte_view& block);
  [[nodiscard]] bool fail(std::string_view why) noexcept;

  buffer_pool& buffers_;
  buffer_pool::storage body_;
  buffer_pool::storage decoded_;
  byte_view ready_;  ///< in one of the two
  std::string_view fault_;
  std::size_t limit_ = block_bytes_max;
  std::size_t header_filled_ = 0;
  std::size_t body_filled_ = 0;
  std::optional<std::size_t> body_size_;  ///< without the checksum; nothing: within the header
  std::array<std::uint8_t, frame_header_bytes + checksum_bytes> header_{};
};

}  // namespace wirebird::s2
