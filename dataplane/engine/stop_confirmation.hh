#pragma once

#include "dataplane/base/timer_wheel.hh"

#include <atomic>
#include <cstdint>

namespace wirebird::broker {
class engine_link;
}

namespace wirebird::engine {

/// The PING with which a stopping server learns that the engine has read all messages of one link.
/// The main thread waits for as long as the bytes in front of these PINGs become fewer, so this
/// keeps its part of engine_gate::unconfirmed_bytes up to date. On the worker's thread.
///
/// Invariant: that part is positive exactly while the PONG is awaited.
class stop_confirmation final : private timer {
 public:
  /// Both outlive this object.
  stop_confirmation(std::atomic<std::uint64_t>& unconfirmed_bytes, timer_wheel& timers) noexcept
      : total_(unconfirmed_bytes), timers_(timers) {}
  ~stop_confirmation() override = default;

  /// Sends the PING. requires: end() is called before the link is destroyed.
  void request(broker::engine_link&, instant now);
  /// The PONG has arrived, or the link has closed.
  void end() noexcept;
  [[nodiscard]] bool is_awaited() const noexcept { return link_ != nullptr; }

 private:
  void on_timer(instant now) override;
  void publish(std::uint64_t bytes) noexcept;

  std::atomic<std::uint64_t>& total_;
  timer_wheel& timers_;
  broker::engine_link* link_ = nullptr;
  std::uint64_t published_ = 0;
};

}  // namespace wirebird::engine
