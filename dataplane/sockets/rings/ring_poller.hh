#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"

#include <cstddef>

namespace wirebird::sockets {

class ring_channel;
struct polled_tag;

/// Polls the rings that were used recently. An idle ring leaves the list, and its client then
/// announces new bytes on the socket. A worker that never sleeps also keeps some quiet rings.
class ring_poller {
 public:
  /// Each ring adds a few nanoseconds to every iteration.
  static constexpr std::size_t quiet_rings_max = 32;

  ring_poller() noexcept;
  ~ring_poller();

  /// From now on, the rings that became quiet last stay in the list, up to quiet_rings_max.
  void keep_quiet_rings() noexcept { quiet_max_ = quiet_rings_max; }
  [[nodiscard]] bool empty() const noexcept { return polled_.empty(); }
  /// The rings in the list.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// Whether a ring in the list was used recently.
  [[nodiscard]] bool has_traffic() const noexcept { return !polled_.empty() && has_traffic_; }
  /// Does nothing if the channel is being polled.
  void add(ring_channel&) noexcept;
  /// Does nothing unless the channel is being polled. A channel calls this before it ends.
  void remove(ring_channel&) noexcept;
  /// Gives a turn to the connections whose rings have new bytes or new space.
  void poll(instant now) noexcept;
  /// Asks the clients for wake-ups until the next poll(). returns: whether the worker may sleep.
  [[nodiscard]] bool prepare_to_sleep() noexcept;

 private:
  void remove_idle(instant used_before) noexcept;

  intrusive_list<ring_channel, polled_tag> polled_;  ///< the quiet rings first, oldest first
  std::size_t size_ = 0;
  instant next_removal_{};
  std::size_t quiet_max_ = 0;
  std::size_t quiet_ = 0;  ///< rings that the last remove_idle() has kept as quiet ones
  bool has_traffic_ = false;
};

}  // namespace wirebird::sockets
