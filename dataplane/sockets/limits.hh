#pragma once

#include "dataplane/base/arena.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>

/// Every bound of the kernel transport, with the reason for its value. The number of connections is
/// the one bound that a caller chooses (`options::connections_max`).
namespace wirebird::sockets {

/// Connections that wait for accept(). The kernel cuts this to net.core.somaxconn, 4096 by default.
inline constexpr int listen_backlog = 4096;
/// Readiness events taken from the kernel in one system call: 12 B each, 3 KiB inside the poller.
inline constexpr std::size_t events_per_poll = 256;
/// Such calls in one poll while they come back full. The kernel's list is a FIFO, so a connection
/// can overtake a crowd only after all their events have been taken.
inline constexpr std::size_t collects_per_poll = 16;
/// Connections that one step takes from a listener. Each costs 30 µs with its greeting.
inline constexpr std::size_t accepts_per_step = 2;
/// One read of a connection of precedence::second beside quiet clients: 17 µs in the relay.
inline constexpr std::size_t second_read_bytes_max = 16 * 1024;
/// Connections that are tried when those before them were gone again.
inline constexpr std::size_t accept_attempts_max = 8;

/// A turn reads into what is left of the shared block when it is at least this: a busy connection
/// fills it in one call.
inline constexpr std::uint32_t read_room_min = 16 * 1024;
static_assert(read_room_min <= arena::block_bytes_max / 2);
/// Blocks that a busy connection fills in one system call. Eight were no faster.
inline constexpr std::size_t read_blocks_max = 4;
/// The kernel is not read any further for a handler that leaves this much unread. Its own receive
/// buffer fills next, then the peer's window closes.
inline constexpr std::size_t unread_bytes_max = 256 * 1024;
/// What all handlers together leave takes one part in so many of the arena. Beyond, a connection
/// whose handler pauses leaves its bytes in the kernel, at the cost of a second system call: a
/// thousand paused publishers would hold 64 MiB otherwise.
inline constexpr std::size_t unread_fraction_max = 32;
/// Such a connection is read so many bytes at a time: what is left is read again.
inline constexpr std::size_t peek_bytes_max = 16 * 1024;
/// The same for a ring, which cannot keep what the handler leaves.
inline constexpr std::size_t short_read_bytes_max = 4 * 1024;

/// Pieces of output handed to the kernel in one system call: 1 KiB of stack.
inline constexpr std::size_t send_runs_max = 64;
/// Bytes written for one connection in one go; the rest waits for its next turn.
inline constexpr std::size_t send_bytes_per_turn = 256 * 1024;

/// Sends that share one system call. A larger batch would save less than 3 % more of the calls.
inline constexpr std::size_t batched_sends_max = 32;
/// Output joins such a batch up to this size, above which the copy costs more than the call...
inline constexpr std::size_t batched_bytes_max = 8 * 1024;
/// ...and up to so many pieces: 5 KiB for the requests of a batch.
inline constexpr std::size_t batched_pieces_max = 8;

/// The kernel takes no more for a connection while it holds so much that it has not sent, and asks
/// for more when half of that has left. What a peer does not read stays in our queue, where it is
/// counted; otherwise the kernel would keep up to 4 MiB of it for each connection.
inline constexpr int unsent_in_kernel_max = 128 * 1024;

/// How long close() goes on trying to send what is queued: the peer has stopped reading.
inline constexpr auto close_time_max = std::chrono::seconds(2);
/// How long a closed connection stays half open, so that the last bytes (an -ERR) are not destroyed
/// by the RST that answers unread input.
inline constexpr auto linger_time_max = std::chrono::seconds(1);
/// Input discarded meanwhile: a client in the middle of a large message gets to its end. Beyond it
/// the peer's window closes.
inline constexpr std::size_t linger_bytes_max = 8 * 1024 * 1024;
/// Input discarded in one turn.
inline constexpr std::size_t discard_bytes_per_turn = 256 * 1024;

/// Accepting rests this long when the process has no descriptor left, or until one comes back.
inline constexpr auto accept_rest_time = std::chrono::milliseconds(100);
/// A shortage is over when accepting did not have to rest for so long.
inline constexpr auto rest_over_time = std::chrono::seconds(1);
/// Connections that could not be read for want of memory are tried again this often...
inline constexpr auto starved_retry_time = std::chrono::milliseconds(2);
/// ...so many at a time.
inline constexpr std::size_t starved_retry_count = 256;

}  // namespace wirebird::sockets
