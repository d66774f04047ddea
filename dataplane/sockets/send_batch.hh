#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/sockets/counters.hh"
#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/send_ring.hh"
#include "dataplane/stream/scheduler.hh"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace wirebird::sockets {

class connection;

/// Gathers the small sends of consecutive flushes into one system call. Owned by a transport, on
/// its worker's thread. Without an enabled ring it admits nothing.
///
/// - The first send of an iteration is not admitted, so a lone message never waits.
/// - A member's bytes stay in its send queue until its own next step, flush or end. Only bytes that
///   were flushed are sent, because the broker publishes its lanes before each flush.
/// - A member wakes its task, and each step of a connection begins with submit(). So does every
///   other send, and the end of a member. The batch therefore waits for no read and no large send.
/// - The scheduler is charged when a member joins, so a slice holds as many sends as it would
///   without the batch.
class send_batch {
 public:
  send_batch(stream::scheduler& tasks, counters& counts) noexcept
      : tasks_(tasks), counts_(counts) {}

  [[nodiscard]] send_ring& ring() noexcept { return ring_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }

  /// returns: whether the connection is a member now; if not, it sends by itself.
  /// requires: it is no member yet.
  [[nodiscard]] bool admit(connection&) noexcept;
  /// Sends for all members, and gives each its result. It calls no handler.
  void submit() noexcept {
    if (!empty()) submit_members();
  }

 private:
  void submit_members() noexcept;

  stream::scheduler& tasks_;
  counters& counts_;
  send_ring ring_;
  std::size_t size_ = 0;
  std::uint64_t last_iteration_ = 0;                   ///< the last one with a small send
  duration send_time_ = std::chrono::microseconds(2);  ///< of one member, a moving average
  std::array<connection*, batched_sends_max> members_{};
  std::array<send_request, batched_sends_max> requests_;
};

}  // namespace wirebird::sockets
