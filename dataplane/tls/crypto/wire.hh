#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/tls/limits.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace wirebird::tls {

/// The encrypted side of an engine during one call.
class wire {
 public:
  /// Bytes that were received and not consumed.
  [[nodiscard]] virtual std::size_t unread() const noexcept = 0;
  /// The first run of them, good until consume(). requires: unread() > 0.
  [[nodiscard]] virtual byte_view front() const noexcept = 0;
  /// requires: count <= front().size().
  virtual void consume(std::size_t count) noexcept = 0;
  /// Adds 1 to record_body_bytes_max bytes to the output. returns: them, for the caller to fill in;
  /// none if there is no memory, which ends the connection.
  [[nodiscard]] virtual mutable_bytes append(std::size_t count) = 0;

  /// Moves received bytes to `room`. returns: how many.
  std::size_t take(mutable_bytes room) noexcept {
    const std::size_t all = std::min(room.size(), unread());
    for (room = room.first(all); !room.empty();) {
      const std::size_t count = std::min(room.size(), front().size());
      std::ranges::copy(front().first(count), room.data());
      consume(count);
      room = room.subspan(count);
    }
    return all;
  }

 protected:
  ~wire() = default;
};

/// How a call of an engine ended. Nothing more can be read after any but the first two.
enum class outcome : std::uint8_t {
  done,
  needs_input,
  closed,         ///< by the peer's close_notify
  failed,         ///< see engine::take_error()
  renegotiation,  ///< the peer began a second handshake
  flood,          ///< beyond control_records_max
};

}  // namespace wirebird::tls
