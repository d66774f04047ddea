#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"

#include <chrono>
#include <cstdint>
#include <optional>

namespace wirebird::sockets {

/// Tells a worker when polling would keep a process on this machine, the storage engine, from
/// handling the output that the worker has just sent to it. On the worker's thread.
///
/// The kernel receives a loopback segment on the CPU of its sender, so SO_INCOMING_CPU shows where
/// the peer ran last. A bare acknowledgement shows the worker's own CPU instead, which is why the
/// option is read only when data has arrived. A wrong result lasts until the next query, and only
/// changes whether the worker polls.
class peer_cpu {
 public:
  /// The time that the peer may need for new output. A replicated call takes a part of this.
  static constexpr duration work_time = std::chrono::milliseconds(1);
  /// A query is a system call, so a busy connection gets one in this time.
  static constexpr duration query_interval = std::chrono::milliseconds(1);

  /// The peer is the process that connects to this listening socket on the loopback.
  void watch(int listener) noexcept;
  /// `local`: the local end of a connection.
  [[nodiscard]] bool is_watched(const endpoint& local) const noexcept {
    return local.port == port_;
  }

  // For the watched connections.
  void on_input(int descriptor, instant now) noexcept;
  void on_output(instant now) noexcept { works_until_ = now + work_time; }

  /// Whether the peer has recent output to handle, and ran last on the CPU of the calling thread.
  [[nodiscard]] bool needs_this_cpu(instant now) const noexcept;

 private:
  std::optional<std::uint16_t> port_;
  std::optional<int> cpu_;
  instant next_query_ = instant::min();
  instant works_until_ = instant::min();
};

}  // namespace wirebird::sockets
