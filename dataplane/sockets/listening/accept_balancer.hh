#pragma once

#include "dataplane/base/worker_loads.hh"

#include <atomic>
#include <cstddef>
#include <vector>

namespace wirebird::sockets {

/// Deals accepted connections out to workers, one after the other: the kernel wakes a worker that
/// sleeps first, so left to itself one worker gets them all. A connection's descriptor goes to its
/// worker through a pipe, which that worker's poller watches like a listener.
///
/// Made on the main thread; outlives the transports. What is still in a pipe at the end is closed.
class accept_balancer {
 public:
  /// With `loads`, which outlives it, a link goes to the worker with the fewest links, and a worker
  /// that is busy or kept for links passes its turn for a client.
  explicit accept_balancer(std::size_t workers, worker_loads* loads = nullptr,
                           connection_role = connection_role::client);
  ~accept_balancer();
  accept_balancer(const accept_balancer&) = delete;
  accept_balancer& operator=(const accept_balancer&) = delete;

  /// errno of the construction; 0 when all is well.
  [[nodiscard]] int error() const noexcept { return error_; }
  /// Where a worker's connections come out, one int each.
  [[nodiscard]] int inbox(std::size_t worker) const noexcept { return pipes_[worker].out; }

  /// Any thread. returns: the worker that has the turn.
  [[nodiscard]] std::size_t next(instant now) noexcept;
  /// Any thread, never waits. returns: false when the worker has thousands waiting already; the
  /// descriptor stays the caller's.
  [[nodiscard]] bool hand_over(std::size_t worker, int descriptor) noexcept;

 private:
  struct ends {
    int out = -1;
    int in = -1;
  };
  std::vector<ends> pipes_;
  worker_loads* loads_;
  connection_role role_;
  std::atomic<std::size_t> next_{0};
  int error_ = 0;
};

/// requires: an inbox. returns: the next descriptor that waits in it, now the caller's; or -1.
[[nodiscard]] int take_from(int inbox) noexcept;

}  // namespace wirebird::sockets
