#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/arena.hh"
#include "dataplane/base/check.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/sockets/connection.hh"
#include "dataplane/sockets/counters.hh"
#include "dataplane/sockets/listening/accept_balancer.hh"
#include "dataplane/sockets/listening/listener.hh"
#include "dataplane/sockets/poller.hh"
#include "dataplane/sockets/quiet_watcher.hh"
#include "dataplane/sockets/transport_state.hh"
#include "dataplane/stream/connection.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

namespace wirebird::sockets {

struct options {
  /// Sockets at the same time, lingering ones included. One more is answered with a RST, so that a
  /// client with a list of servers tries the next one at once; if a socket lingers, that one gives
  /// way instead.
  std::size_t connections_max = 65'536;
  /// Places beyond those that only connections of precedence::second get, so that the others cannot
  /// keep them out.
  std::size_t reserved = 1024;
  /// Likewise for descriptors of the process, by precedence. The kernel gives the lowest number
  /// that is free (accept(2)), so one with this number or a higher one says that so many are in
  /// use; it is refused as above.
  std::array<int, 2> descriptors_max{std::numeric_limits<int>::max(),
                                     std::numeric_limits<int>::max()};
  kernel_buffers buffers{};  ///< of connections that come by listen()
  std::uint8_t dialled_dscp = 0;
};

struct listen_result {
  std::uint16_t port = 0;  ///< where it listens: what port 0 became
  int error = 0;           ///< errno; 0 when it listens
};

/// The kernel's TCP behind the stream interface: one worker's sockets on that worker's thread,
/// non-blocking, readiness from one epoll instance. Only wake() and poll_pace::request_poll() may
/// be called from elsewhere.
///
/// poll() wakes connections and listeners, whose steps call handlers and acceptors. Costs one
/// system call per poll and read, and one per flush or send_batch; nothing grows with the number of
/// idle connections. A transport that ends closes its sockets without a word to their handlers.
class transport {
 public:
  /// All references must outlive the transport. See error().
  transport(const options&, arena&, timer_wheel&, stream::scheduler&);
  ~transport();
  transport(const transport&) = delete;
  transport& operator=(const transport&) = delete;

  /// errno of opening the epoll instance; 0 when the transport is usable.
  [[nodiscard]] int error() const noexcept { return poller_.error(); }
  /// Readable while poll() has something new to do; for a worker that sleeps elsewhere.
  [[nodiscard]] int descriptor() const noexcept { return poller_.descriptor(); }

  /// Opens an exclusive listener (see open_listener) whose connections go to `user`. May be called
  /// several times, for several ports. Not from within a handler's call.
  [[nodiscard]] listen_result listen(const endpoint& local, stream::acceptor& user,
                                     precedence = precedence::first);
  /// The same with a listening, non-blocking socket, which it takes over. Workers that share one
  /// each get a duplicate of its descriptor. returns: errno, 0 when it listens.
  [[nodiscard]] int adopt_listener(int descriptor, stream::acceptor& user,
                                   precedence = precedence::first);
  /// From now on connections that any worker accepts are dealt out: this one passes on those that
  /// are not its own, and `user` gets those that are. returns: errno, 0 when they come.
  /// One balancer for each such `user`.
  [[nodiscard]] int share(accept_balancer& others, std::size_t self, stream::acceptor& user,
                          precedence = precedence::first);
  /// Takes over a connected, non-blocking stream socket of any family; it counts as accepted. May
  /// be called from within a handler's call. returns: the connection, which must get its handler
  /// at once, or null when there is no room for it.
  [[nodiscard]] stream::connection* adopt_connection(int descriptor, precedence);
  /// The same for an acceptor, as if its listener had accepted the socket. Not within a handler's
  /// call.
  void admit(stream::acceptor&, precedence, const accepted_socket&, instant now);
  /// Begins to connect. The first on_progress() says that the connection is established, on_ended()
  /// that it never was. returns: null when there is no descriptor or place for it.
  [[nodiscard]] stream::connection* connect(const endpoint& remote, stream::handler& user);
  /// `sink` hears when accepting stops for want of descriptors or memory; outlives the transport.
  void report_rests_to(rest_sink& sink) noexcept { host_.rests.report_to(sink); }
  /// Lets clients of a Unix socket listener ask for rings. The budget outlives the transport.
  void offer_rings(ring_budget& memory) noexcept { host_.ring_memory = &memory; }
  /// For a worker that never sleeps: see ring_poller.
  void keep_polling_quiet_rings() noexcept { host_.rings.keep_quiet_rings(); }
  [[nodiscard]] poll_pace& pace() noexcept { return host_.pace; }
  /// Small sends share system calls once this ring has been opened and enabled.
  [[nodiscard]] send_ring& ring_for_sends() noexcept { return host_.batch.ring(); }
  /// Passes the flushed output that still waits in the batch to the kernel.
  void submit_sends() noexcept { host_.batch.submit(); }
  /// For a worker that polls a NIC, before it starts: see quiet_watcher.
  void start_watcher() { watcher_.emplace(poller_); }
  [[nodiscard]] peer_cpu& engine_cpu() noexcept { return host_.engine_cpu; }
  /// Closes all listeners; connections stay. Not from within a handler's call.
  void stop_listening() noexcept;
  /// Closes the listeners whose connections go to `user`; those that other workers accept for it
  /// still come. Not from within a handler's call.
  void stop_listening(const stream::acceptor& user) noexcept;

  /// Wakes the tasks of the sockets and rings that are ready. Never waits.
  void poll(instant now) {
    const bool is_due =
        watcher_ ? host_.pace.is_due_beside_nic(now, watcher_->is_watching())
                 : !host_.rings.has_traffic() || host_.pace.is_due(now, has_socket_clients());
    if (is_due || !poller_.events().empty()) dispatch_events(now);
    if (!host_.rings.empty()) host_.rings.poll(now);
  }
  /// For a worker that sleeps on descriptor(). returns: whether it may sleep now.
  [[nodiscard]] bool prepare_to_sleep() noexcept {
    return poller_.events().empty() && !host_.tasks.has_work() &&
           (host_.rings.empty() || host_.rings.prepare_to_sleep());
  }
  /// Sleeps until a socket is ready, wake() was called since the last wait() or `longest` has
  /// passed; not at all while there is work. The caller then polls, after looking at whatever a
  /// wake() may be about.
  void wait(duration longest) noexcept;
  /// Any thread: ends the present wait(), or the next one.
  void wake() noexcept { poller_.wake(); }

  /// Connections whose handlers have not had on_ended().
  [[nodiscard]] std::size_t connections() const noexcept { return connections_; }
  /// Closed connections whose sockets wait for the peer's last words.
  [[nodiscard]] std::size_t lingering() const noexcept { return in_use_ - connections_; }
  [[nodiscard]] const counters& counts() const noexcept { return host_.counts; }

  /// For its listeners: accepts the connections that wait there.
  void accept_from(listener&, instant now);

 private:
  friend class connection;

  /// Place of one connection; the generation tells an event for it from one for its predecessor.
  struct place {
    std::unique_ptr<connection> occupant;
    std::uint32_t generation = 0;
    std::uint32_t next_free = 0;
  };

  /// Connections for `user` are shared with other workers.
  struct shared_listener {
    const stream::acceptor* user;
    accept_balancer* others;
    std::size_t self;  ///< this worker's place among the others
  };

  /// Whether a client or a link uses a socket, or a ring that has to wake the worker through one.
  [[nodiscard]] bool has_socket_clients() const noexcept {
    WIREBIRD_ASSERT(host_.rings.size() <= first_in_use_);
    return first_in_use_ > host_.rings.size();
  }
  void dispatch(const epoll_event&, instant now);
  [[nodiscard]] int add_listener(listener::kind, precedence, int descriptor, stream::acceptor&);
  [[nodiscard]] bool is_for_another(listener&, const accepted_socket&) noexcept;
  void dispatch_events(instant now);
  void end(connection&, instant now);
  void release(connection&) noexcept;
  /// returns: the connection, watched, or null.
  [[nodiscard]] connection* place_connection(precedence, int descriptor, const endpoint& remote);
  [[nodiscard]] bool make_room(precedence, int descriptor) noexcept;
  [[nodiscard]] std::uint32_t free_slot();
  [[nodiscard]] std::uint64_t token_of(std::uint32_t slot) const noexcept;

  options limits_;
  std::vector<shared_listener> shared_;
  poller poller_;
  std::optional<quiet_watcher> watcher_;
  transport_state host_;
  std::vector<place> places_;
  std::uint32_t first_free_;
  std::size_t in_use_ = 0;
  std::size_t first_in_use_ = 0;  ///< those of precedence::first; only they can have rings
  std::size_t connections_ = 0;
  intrusive_list<connection, aside_tag> lingering_;   ///< oldest first
  std::vector<std::unique_ptr<listener>> listeners_;  ///< null: stopped
  bool woken_ = false;                                ///< the doorbell rang outside wait()
};

}  // namespace wirebird::sockets
