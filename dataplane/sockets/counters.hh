#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::sockets {

/// What one kernel transport has done and refused. Raised by its worker, read by any thread.
struct counters {
  counter accepted;                 ///< connections accepted
  counter connected;                ///< outgoing connections established
  counter connects_refused;         ///< outgoing connections not opened: no file descriptor free
  counter refused_connections_max;  ///< connections reset: too many are open
  counter refused_by_acceptor;      ///< connections reset: not wanted
  counter accept_pauses;         ///< times that accepting paused: no file descriptor or memory free
  counter accepted_for_workers;  ///< connections accepted for another worker
  counter accept_errors;         ///< connections that ended before they were accepted
  counter register_errors;       ///< connections reset: the kernel could not watch them
  counter received_bytes;        ///< bytes received
  counter sent_bytes;            ///< bytes sent
  counter receives;              ///< system calls that received bytes
  counter sends;                 ///< system calls that sent bytes
  counter batched_sends;         ///< sends that shared a system call through io_uring
  counter sends_blocked;         ///< times that the kernel's send buffer was full
  counter reads_without_memory;  ///< times that a connection was not read: no memory
  counter unread_compacted;      ///< unread remainders moved to smaller blocks
  counter unread_kept;      ///< unread remainders left in large blocks: no memory for smaller ones
  counter discarded_bytes;  ///< bytes received and dropped after the connection was closed
  counter closing_connections_dropped;  ///< closing connections reset to make room for new ones
  counter ended_server_closed;          ///< connections that we closed
  counter ended_server_reset;           ///< connections that we reset
  counter ended_peer_closed;            ///< connections that the peer closed
  counter ended_peer_reset;             ///< connections that the peer reset
  counter ended_timed_out;              ///< connections that timed out
  counter ended_unreachable;            ///< connections whose peer became unreachable
  counter ended_out_of_memory;          ///< connections that ended for lack of memory
  counter shm_opened;                   ///< connections that switched to shared memory
  counter shm_refused;                  ///< requests for shared memory that were refused
  counter shm_corrupt;                  ///< connections that ended with an invalid ring index
  counter shm_reads;                    ///< reads that took bytes from shared memory
  counter shm_wakeups_sent;             ///< wake-ups sent to shared-memory clients
  counter shm_wakeups_received;         ///< wake-ups received from shared-memory clients

  /// Calls `visit(name, counter)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("accepted", accepted);
    visit("connected", connected);
    visit("connects_refused", connects_refused);
    visit("accepted_for_workers", accepted_for_workers);
    visit("refused_connections_max", refused_connections_max);
    visit("refused_by_acceptor", refused_by_acceptor);
    visit("accept_pauses", accept_pauses);
    visit("accept_errors", accept_errors);
    visit("register_errors", register_errors);
    visit("received_bytes", received_bytes);
    visit("sent_bytes", sent_bytes);
    visit("receives", receives);
    visit("sends", sends);
    visit("batched_sends", batched_sends);
    visit("sends_blocked", sends_blocked);
    visit("reads_without_memory", reads_without_memory);
    visit("unread_compacted", unread_compacted);
    visit("unread_kept", unread_kept);
    visit("discarded_bytes", discarded_bytes);
    visit("closing_connections_dropped", closing_connections_dropped);
    visit("ended_server_closed", ended_server_closed);
    visit("ended_server_reset", ended_server_reset);
    visit("ended_peer_closed", ended_peer_closed);
    visit("ended_peer_reset", ended_peer_reset);
    visit("ended_timed_out", ended_timed_out);
    visit("ended_unreachable", ended_unreachable);
    visit("ended_out_of_memory", ended_out_of_memory);
    visit("shm_opened", shm_opened);
    visit("shm_refused", shm_refused);
    visit("shm_corrupt", shm_corrupt);
    visit("shm_reads", shm_reads);
    visit("shm_wakeups_sent", shm_wakeups_sent);
    visit("shm_wakeups_received", shm_wakeups_received);
  }
};

}  // namespace wirebird::sockets
