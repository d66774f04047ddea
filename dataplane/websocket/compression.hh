#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/buffer.hh"
#include "dataplane/base/bytes.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

/// permessage-deflate (RFC 7692) without context takeover. ISA-L compresses, and zlib decompresses,
/// because only its state fits an arena block. One worker.
namespace wirebird::websocket {

/// The end of a flush, which is not sent (RFC 7692 7.2.1).
inline constexpr std::array<std::uint8_t, 4> flush_tail{0x00, 0x00, 0xff, 0xff};

/// Compresses whole messages for all connections of a worker. It keeps its latest results, so the
/// subscribers of a message share the work. Takes about 750 KiB of heap, once.
///
/// Invariants:
/// - A result depends only on its own message. A kept one is used only for exactly the same bytes.
/// - The window has 32 KiB, so a peer's limit on it has to be declined.
class deflater {
 public:
  deflater();
  ~deflater();

  /// requires: 0 < size <= sent_payload_max. returns: the payload of the compressed message, good
  /// until the next call; empty if it would not be shorter.
  [[nodiscard]] byte_view compress(byte_view message) noexcept;
  /// The number of calls of compress() that have found no kept result.
  [[nodiscard]] std::size_t computed() const noexcept;

 private:
  struct state;
  std::unique_ptr<state> state_;
};

/// Decompresses one message piece by piece. It holds one arena block from begin() to release().
class inflater {
 public:
  struct step {
    std::size_t taken = 0;
    std::size_t written = 0;
    bool is_valid = true;
  };

  /// returns: false when the arena is dry.
  [[nodiscard]] bool begin(arena&) noexcept;
  [[nodiscard]] bool has_begun() const noexcept { return block_.owner() != nullptr; }
  /// requires: has_begun(), and `out` is not empty.
  [[nodiscard]] step run(byte_view in, mutable_bytes out) noexcept;
  /// The last run() has filled its `out`: another may write more without input.
  [[nodiscard]] bool may_have_more() const noexcept;
  /// The message has no more payload. requires: has_begun(), !may_have_more(). returns: whether it
  /// was complete.
  [[nodiscard]] bool finish() noexcept;
  void release() noexcept { block_ = slice(); }

 private:
  struct state;
  slice block_;
  state* state_ = nullptr;  ///< lies in the block
};

}  // namespace wirebird::websocket
