#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"

namespace wirebird::sockets {

class ring_channel;
struct polled_tag;

/// Polls the rings that were used recently. An idle ring leaves the list, and its client then
/// announces new bytes on the socket.
class ring_poller {
 public:
  ring_poller() noexcept;
  ~ring_poller();

  [[nodiscard]] bool empty() const noexcept { return polled_.empty(); }
  /// Does nothing if the channel is being polled.
  void add(ring_channel&) noexcept;
  /// Gives a turn to the connections whose rings have new bytes or new space.
  void poll(instant now) noexcept;
  /// Asks the clients for wake-ups until the next poll(). returns: whether the worker may sleep.
  [[nodiscard]] bool prepare_to_sleep() noexcept;

 private:
  void remove_idle(instant used_before) noexcept;

  intrusive_list<ring_channel, polled_tag> polled_;
  instant next_removal_{};
};

}  // namespace wirebird::sockets
