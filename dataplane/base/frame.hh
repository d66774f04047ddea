#pragma once

#include "dataplane/base/buffer.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

namespace wirebird {

/// What the port found out about a received frame, or is asked to do with one that leaves.
struct frame_marks {
  bool checksums_verified =
      false;  ///< received: IP and TCP checksums were good, as far as the port saw
  bool checksum_wrong = false;     ///< received: the port saw a wrong checksum
  bool is_for_reading = false;     ///< received: by another worker, which answers it
  bool offload_checksums = false;  ///< leaving: the port fills in IP and TCP checksums
  /// Leaving: the device cuts attached text to this size. Received: the mean size of the segments
  /// that were merged into the attached text, or 0 if unknown.
  std::uint16_t segment_bytes = 0;
  std::uint16_t stripped_vlan = 0;  ///< received: the VLAN of a tag that the NIC has removed
};

/// The head of a packet buffer. In a DPDK pool it lies in the mbuf's private area, so that frame
/// and mbuf convert by pointer arithmetic; in a plain pool it lies in front of the bytes.
struct frame_buffer : buffer {
  std::uint32_t offset = 0;  ///< first byte of the frame within the block
  std::uint32_t length = 0;  ///< bytes of the frame
  frame_marks marks;
  std::uint16_t attached_pieces = 0;  ///< 0 while the buffer is in its pool
  std::uint32_t attached_bytes = 0;

  /// The slices of attached text lie in the block, behind the longest headers.
  static constexpr std::uint32_t pieces_offset = 512;
  [[nodiscard]] std::span<slice> attached() const noexcept {
    if (attached_pieces == 0) return {};
    return {static_cast<slice*>(static_cast<void*>(bytes + pieces_offset)), attached_pieces};
  }
};

/// One packet, move-only: the holder of the frame owns it, and giving it away moves it. Layers trim
/// the front as they parse and prepend as they build, so one buffer serves the whole way. Lives on
/// one worker.
///
/// A TCP segment above the MTU is a frame with its headers only, and its text attached by
/// reference. The headers describe a segment without text, so only the port and TCP see the rest.
class frame {
 public:
  static constexpr std::size_t attached_pieces_max = 64;
  /// With the longest headers it fits the 16 bits of an IP packet's length.
  static constexpr std::uint32_t attached_bytes_max = 65'400;

  frame() noexcept = default;
  /// Takes over the reference that a pool or a port has counted.
  explicit frame(frame_buffer& head) noexcept : head_(&head) {}
  frame(frame&& other) noexcept : head_(std::exchange(other.head_, nullptr)) {}
  frame& operator=(frame&& other) noexcept {
    if (this != &other) {
      drop();
      head_ = std::exchange(other.head_, nullptr);
    }
    return *this;
  }
  frame(const frame&) = delete;
  frame& operator=(const frame&) = delete;
  ~frame() { drop(); }

  explicit operator bool() const noexcept { return head_ != nullptr; }

  [[nodiscard]] byte_view bytes() const noexcept {
    return {head_->bytes + head_->offset, head_->length};
  }
  [[nodiscard]] mutable_bytes writable() noexcept {
    return {head_->bytes + head_->offset, head_->length};
  }
  [[nodiscard]] std::uint32_t size() const noexcept { return head_->length; }
  [[nodiscard]] std::uint32_t headroom() const noexcept { return head_->offset; }
  [[nodiscard]] std::uint32_t tailroom() const noexcept {
    return head_->capacity - head_->offset - head_->length;
  }
  [[nodiscard]] frame_marks& marks() noexcept { return head_->marks; }
  [[nodiscard]] const frame_marks& marks() const noexcept { return head_->marks; }

  /// Prefetches what bytes() and marks() read.
  [[gnu::always_inline]] void prefetch() const noexcept { __builtin_prefetch(head_); }

  /// Makes `count` more bytes in front part of the frame. requires: count <= headroom().
  mutable_bytes prepend(std::uint32_t count) noexcept {
    debug_check(count <= head_->offset);
    head_->offset -= count;
    head_->length += count;
    return {head_->bytes + head_->offset, count};
  }
  /// Makes `count` more bytes at the end part of the frame. requires: count <= tailroom().
  mutable_bytes append(std::uint32_t count) noexcept {
    debug_check(count <= tailroom());
    std::uint8_t* at = head_->bytes + head_->offset + head_->length;
    head_->length += count;
    return {at, count};
  }
  /// requires: count <= size().
  void trim_front(std::uint32_t count) noexcept {
    debug_check(count <= head_->length);
    head_->offset += count;
    head_->length -= count;
  }
  /// requires: size <= size().
  void truncate(std::uint32_t size) noexcept {
    debug_check(size <= head_->length);
    head_->length = size;
  }

  /// Adds a piece of text. requires: a frame from a pool with headers only; fewer pieces than
  /// attached_pieces_max. A received frame has one piece at most.
  void attach(slice piece) noexcept {
    debug_check(head_->offset + head_->length <= frame_buffer::pieces_offset &&
                head_->attached_pieces < attached_pieces_max);
    ++head_->attached_pieces;
    head_->attached_bytes += piece.size();
    std::construct_at(&head_->attached().back(), std::move(piece));
  }
  [[nodiscard]] std::span<const slice> attached() const noexcept { return head_->attached(); }
  /// Not a part of size().
  [[nodiscard]] std::uint32_t attached_bytes() const noexcept { return head_->attached_bytes; }
  /// Removes attached bytes from the front. requires: count < attached_bytes().
  void trim_attached(std::uint32_t count) noexcept {
    debug_check(count < head_->attached_bytes);
    head_->attached_bytes -= count;
    const std::span<slice> pieces = head_->attached();
    std::size_t gone = 0;
    for (; count >= pieces[gone].size(); ++gone) count -= pieces[gone].size();
    pieces[gone].remove_prefix(count);
    for (std::size_t i = 0; gone > 0 && i < pieces.size(); ++i)
      pieces[i] = i + gone < pieces.size() ? std::move(pieces[i + gone]) : slice();
    head_->attached_pieces = static_cast<std::uint16_t>(pieces.size() - gone);
  }

  /// Gives the frame up for the bytes in it: the slice takes over the reference.
  /// requires: nothing is attached.
  [[nodiscard]] slice into_slice() && noexcept {
    debug_check(head_->attached_pieces == 0);
    frame_buffer& head = *std::exchange(head_, nullptr);
    return slice(head, head.bytes + head.offset, head.length);
  }

  /// Gives up the handle without releasing: for ports, which pass the buffer on to a driver.
  [[nodiscard]] frame_buffer* release() noexcept { return std::exchange(head_, nullptr); }

 private:
  void drop() noexcept {
    if (head_ == nullptr) return;
    frame_buffer* head = std::exchange(head_, nullptr);
    if (head->attached_pieces != 0) detach(*head);
    if (--head->references == 0) head->home->recycle(*head);
  }
  [[gnu::noinline]] static void detach(frame_buffer& head) noexcept {
    for (slice& piece : head.attached()) std::destroy_at(&piece);
    head.attached_pieces = 0;
    head.attached_bytes = 0;
  }

  frame_buffer* head_ = nullptr;
};

/// Room that every frame from a pool has in front: Ethernet with one VLAN tag (18), IPv6 (40), TCP
/// with all options (60), rounded up to two cache lines. A driver's own headroom is this one.
inline constexpr std::uint32_t frame_headroom_bytes = 128;
/// Data room behind the headroom: one 1500-byte packet in the size that drivers expect.
inline constexpr std::uint32_t frame_data_bytes = 2048;
static_assert(frame_buffer::pieces_offset + frame::attached_pieces_max * sizeof(slice) <=
              frame_data_bytes);

/// Where frames come from. One per worker; never touched by another.
class frame_pool : public buffer_home {
 public:
  /// returns: an empty frame with frame_headroom_bytes in front and at least frame_data_bytes
  /// behind, or nothing when the pool is dry (count it, do without).
  [[nodiscard]] virtual frame take() noexcept = 0;
  /// Frames that take() would still give now.
  [[nodiscard]] virtual std::size_t available() const noexcept = 0;

  /// Whether received text may lie in the worker's arena instead of in frames. TCP decides, because
  /// it knows how much text waits unread; the port obeys.
  bool may_attach_input = true;

 protected:
  ~frame_pool() = default;
};

}  // namespace wirebird
