#pragma once

#include "dataplane/base/slice_queue.hh"
#include "dataplane/sockets/transport_state.hh"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace wirebird::sockets {

/// Received bytes that the handler of one connection has not taken. Their memory counts in
/// transport_state::unread_bytes after each settle().
class unread_input {
 public:
  [[nodiscard]] slice_queue& bytes() noexcept { return bytes_; }
  [[nodiscard]] bool empty() const noexcept { return bytes_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return bytes_.size(); }

  void add(slice received) { bytes_.push_back(std::move(received)); }
  /// As add(), for bytes that are still in the kernel too. requires: empty().
  void add_peeked(slice received) {
    peeked_bytes_ = received.size();
    add(std::move(received));
  }
  [[nodiscard]] bool is_peeked() const noexcept { return peeked_bytes_ > 0; }
  [[nodiscard]] std::size_t peeked_bytes() const noexcept { return peeked_bytes_; }
  /// The handler has seen the peeked bytes. `leaves_rest`: what it has left stays in the kernel
  /// alone. returns: how many bytes to take out of the kernel.
  [[nodiscard]] std::size_t end_peek(bool leaves_rest) noexcept;

  /// Packs what is left into blocks of its own size, and counts its memory.
  void settle(transport_state&);
  void clear(transport_state&) noexcept;

 private:
  void count(transport_state&) noexcept;

  slice_queue bytes_;
  std::size_t counted_bytes_ = 0;   ///< the part of transport_state::unread_bytes
  std::uint32_t peeked_bytes_ = 0;  ///< of bytes_, those that are still in the kernel too
};

}  // namespace wirebird::sockets
