#pragma once

#include <cstddef>

namespace wirebird::worker {

/// Memory of one worker's arena, unless max_pending is raised. Half of it is for output: eight
/// clients that are max_pending (64 MiB) behind. memory_shares.hh has the other shares. The kernel
/// provides pages only when they are used.
inline constexpr std::size_t arena_bytes = std::size_t{16} * 64 * 1024 * 1024;

/// Frames of one queue: a full receive ring (1024), a full transmit ring (1024), a full queue of
/// the link (1024), and as many frames in connections, unread or out of order. With 2 KiB each, 16
/// MiB.
inline constexpr std::size_t frames_per_queue = 8 * 1024;

/// Frames that pass TCP in one iteration: the ACKs for everything that one iteration may send,
/// or the text of four bursts of full segments.
inline constexpr std::size_t receive_frames_max = 512;
inline constexpr std::size_t receive_bytes_max = std::size_t{192} * 1024;
/// Large segments may bring a whole window at once. From so many bytes on, their ACKs leave ahead
/// of the output, so that the publisher refills its window meanwhile. Below, ACKs ride on the
/// output.
inline constexpr std::size_t early_ack_bytes_min = std::size_t{96} * 1024;

/// Timers of ARP and TCP that fire in one iteration. Each received frame may arm one for an ACK, so
/// as many may fire; each only notes what to send, which takes 0.1 us.
inline constexpr std::size_t port_timers_max = receive_frames_max;

/// Workers of one process; a set of workers has one bit for each.
inline constexpr std::size_t workers_max = 64;

/// Queue of events for the log: some 8,000 without text, or 30 of the longest trace lines. A full
/// queue drops and counts.
inline constexpr std::size_t events_bytes_max = 1024 * 1024;

/// Orders about routes, and their events, of one worker: room for eight of the longest texts each
/// way.
inline constexpr std::size_t route_ring_bytes = 1024 * 1024;
/// Events that wait in the worker for room in that ring, as when thousands of leaf nodes connect at
/// once. Beyond this, links are closed rather than reported; their ends are always reported.
inline constexpr std::size_t route_backlog_bytes_max = 8 * route_ring_bytes;

/// Logins of one worker that the helper has. Further ones wait in the worker, at most until their
/// login timeout. A question contains CONNECT, up to max_control_line: 4 MiB in all.
inline constexpr std::size_t logins_queued_max = 1024;
/// Logins of all workers together that may wait for the computation of a hash: more than the
/// processors can compute within the login timeout. The rest of a worker's room is for logins
/// without bcrypt.
inline constexpr std::size_t logins_hashed_max = logins_queued_max / 2;

}  // namespace wirebird::worker
