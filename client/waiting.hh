#pragma once

#include "client/clock.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <optional>

#include <poll.h>

namespace wirebird::client {

/// Sleeps until the event, a signal or `end`. Without an event, it returns at once.
void sleep_on(std::optional<pollfd> event, clock::time_point end);

/// One descriptor for an application's event loop. It stands for a socket, which changes with each
/// connection, and for a deadline.
class wait_descriptor {
 public:
  /// returns: the descriptor, which is readable when sleep_on() would return. Throws a
  /// std::system_error.
  [[nodiscard]] int arm(std::optional<pollfd> event, clock::time_point end);

 private:
  owned_descriptor epoll_, timer_;
};

}  // namespace wirebird::client
