#pragma once

#include "dataplane/sockets/poller.hh"

#include <atomic>
#include <cstdint>
#include <thread>

namespace wirebird::sockets {

/// A thread that waits for the next event of quiet sockets, so that a worker which polls a NIC
/// needs no system call to learn that nothing has happened. The worker still collects the events.
class quiet_watcher {
 public:
  /// The thread inherits the caller's CPU affinity. The poller outlives the watcher.
  explicit quiet_watcher(poller&);
  /// requires: no thread collects events any more.
  ~quiet_watcher();
  quiet_watcher(const quiet_watcher&) = delete;
  quiet_watcher& operator=(const quiet_watcher&) = delete;

  /// Watches until the poller has an event, which may have arrived before this call.
  void watch() noexcept;
  [[nodiscard]] bool is_watching() const noexcept {
    return state_.load(std::memory_order_relaxed) == watching;
  }

 private:
  static constexpr std::uint32_t idle = 0;
  static constexpr std::uint32_t watching = 1;
  static constexpr std::uint32_t stopping = 2;

  void run() noexcept;

  poller& events_;
  std::atomic<std::uint32_t> state_{idle};
  std::thread thread_;
};

}  // namespace wirebird::sockets
