#pragma once

#include "client/clock.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <algorithm>
#include <optional>
#include <vector>

#include <poll.h>

namespace wirebird::client {

/// The descriptors and the deadline that end a sleep.
class wait_set {
 public:
  wait_set() { events_.reserve(1); }

  void clear() noexcept {
    events_.clear();
    deadline_ = clock::time_point::max();
  }
  /// Without an event, the caller must not sleep.
  void add(std::optional<pollfd> event) {
    if (event)
      events_.push_back(*event);
    else
      deadline_ = {};
  }
  void add(clock::time_point deadline) noexcept { deadline_ = std::min(deadline_, deadline); }
  /// Sleeps until an event, a signal, the deadline or `end`.
  void sleep(clock::time_point end);

  [[nodiscard]] const std::vector<pollfd>& events() const noexcept { return events_; }
  [[nodiscard]] clock::time_point deadline() const noexcept { return deadline_; }

 private:
  std::vector<pollfd> events_;
  clock::time_point deadline_ = clock::time_point::max();
};

/// One descriptor for an application's event loop. It stands for sockets, which change with each
/// connection, and for a deadline.
class wait_descriptor {
 public:
  /// returns: the descriptor, which is readable when the sleep would end. Throws a
  /// std::system_error.
  [[nodiscard]] int arm(const wait_set&);

 private:
  owned_descriptor epoll_, timer_;
};

}  // namespace wirebird::client
