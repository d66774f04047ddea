#pragma once

#include <cstddef>

namespace wirebird::broker {

/// What each use may take of a worker's arena, in bytes, so that no use starves another.
struct memory_shares {
  std::size_t output;    ///< bytes that wait for peers, and payloads that several outputs share
  std::size_t messages;  ///< published messages that have arrived in part
  std::size_t lines;     ///< control lines that have arrived in part
  std::size_t spare;     ///< the rest, for what must not wait until the others give memory back
};

/// Of 1 GiB, the arena of a worker:
///
/// - output, 1/2: 512 MiB. Eight clients that are max_pending (64 MiB) behind at the same time, or
///   260,000 clients with one block of 2 KiB each. Beyond, clients are closed (eviction.hh).
///   Bytes that kernel sockets have received and sessions have not read count here too, 1/32 of the
///   arena at most. The TCP stack has memory of its own for them, and leaves as much here.
/// - messages, 3/8: 384 unfinished messages of max_payload (1 MiB). The room of one is reserved, so
///   that one can be finished; the others wait (input_waits.hh).
/// - lines, 1/16: 16,384 unfinished control lines of max_control_line (4 KiB); more of them wait.
///   So a client that has not sent its whole CONNECT holds 4 KiB beside its session of less than
///   1 KiB.
/// - spare, 1/16: PONG, +OK, -ERR and INFO, messages for subscribers that keep up while the output
///   of others fills its share, what one iteration reads, and what pages of smaller blocks leave
///   unused.
[[nodiscard]] constexpr memory_shares shares_of(std::size_t arena_bytes) noexcept {
  return {arena_bytes / 2, arena_bytes / 8 * 3, arena_bytes / 16, arena_bytes / 16};
}

}  // namespace wirebird::broker
