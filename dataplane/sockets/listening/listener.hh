#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/poller.hh"
#include "dataplane/sockets/transport_state.hh"
#include "dataplane/stream/connection.hh"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace wirebird::sockets {

/// A socket that was just opened, or why there is none.
struct open_result {
  int descriptor = -1;
  std::uint16_t port = 0;  ///< in host order; the one that was asked for, or picked for 0
  int error = 0;           ///< errno
};

/// What the kernel may hold for each connection, in bytes. On a machine with cgroups of version 2
/// that counts as the memory of this process.
struct kernel_buffers {
  int unsent = unsent_in_kernel_max;  ///< written and not sent yet
  int received = 0;  ///< received and not read yet; 0: as the kernel finds useful, up to megabytes
};

/// Opens a non-blocking listening socket. Exclusive: a second one on the port fails with
/// EADDRINUSE; a port that only old connections still use is free. The unspecified IPv6 address
/// listens for IPv4 too, and for IPv4 alone where the kernel has no IPv6.
[[nodiscard]] open_result open_listener(const endpoint& local, const kernel_buffers& = {}) noexcept;
/// The same, but for listening: until start_listening() the port is ours and clients are refused.
[[nodiscard]] open_result bind_listener(const endpoint& local, const kernel_buffers& = {}) noexcept;
/// returns: errno, 0 when it listens; EADDRINUSE where another process came first.
[[nodiscard]] int start_listening(int descriptor) noexcept;

/// A socket that connects to `remote`, non-blocking. `error`: errno; with a
/// descriptor, that of the attempt, which has failed at once.
[[nodiscard]] open_result open_connecting(const endpoint& remote, const kernel_buffers&,

                                          std::uint8_t dscp = 0) noexcept;

/// Marks the packets of a socket, and of the connections that it accepts.
void set_dscp(int descriptor, std::uint8_t dscp) noexcept;

/// For a peer on this machine. The network is never congested then, and where the machine uses BBR,
/// its timers take more than a third of the processor time of messages of 1 KiB.
void stop_pacing(int descriptor) noexcept;

/// A connection that the kernel has established for us.
struct accepted_socket {
  int descriptor = -1;  ///< -1: none waits now
  endpoint remote;
};

/// One listening socket in one worker's poller. Several workers may each have one on the same
/// socket (a duplicated descriptor): the kernel wakes one of them per connection.
/// Owned by its transport, on that worker's thread.
class listener final : public timer, public stream::task {
 public:
  /// What the descriptor gives: connections of its own, or those that other workers have accepted.
  enum class kind : std::uint8_t { listening_socket, inbox };

  /// Takes over the descriptor, unless it is an inbox. Its connections have that precedence.
  listener(kind, precedence, int descriptor, std::uint64_t token, stream::acceptor& user,
           poller& events, transport_state&) noexcept;
  ~listener() override;

  /// returns: errno, 0 when connections arrive from now on.
  [[nodiscard]] int start() noexcept;
  /// The next connection that waits. When the process is out of descriptors or the kernel out of
  /// memory, rests: no events until accept_rest_time is over or wake_up() comes.
  [[nodiscard]] accepted_socket accept(instant now) noexcept;
  /// A descriptor has come back. requires: is_resting().
  void wake_up() noexcept;
  [[nodiscard]] bool is_resting() const noexcept { return is_armed(); }
  [[nodiscard]] bool is_inbox() const noexcept { return kind_ == kind::inbox; }
  [[nodiscard]] stream::acceptor& user() noexcept { return user_; }
  [[nodiscard]] precedence connections() const noexcept { return precedence_; }

 private:
  void on_timer(instant now) override;
  void step(instant now) override;

  [[nodiscard]] accepted_socket take_handed_over() noexcept;

  kind kind_;
  precedence precedence_;
  int descriptor_;
  std::uint64_t token_;
  stream::acceptor& user_;
  poller& events_;
  transport_state& shared_;
};

}  // namespace wirebird::sockets
