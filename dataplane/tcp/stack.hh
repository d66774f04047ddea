#pragma once

#include "dataplane/base/packet_queue.hh"
#include "dataplane/base/path_error.hh"
#include "dataplane/base/random.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/tcp/environment.hh"
#include "dataplane/tcp/flow_status.hh"
#include "dataplane/tcp/handshake/isn.hh"
#include "dataplane/tcp/handshake/listener.hh"
#include "dataplane/tcp/handshake/rate_limit.hh"
#include "dataplane/tcp/handshake/spent_cookies.hh"
#include "dataplane/tcp/handshake/syn_cookies.hh"

#include <span>
#include <vector>

namespace wirebird::tcp {

/// TCP for one worker: segments in, streams out. Owns its connections; refers to everything it is
/// given, which must outlive it. Only its tasks call handlers, and `now` never moves back. A stack
/// that ends with connections open drops them without a word to handlers or peers.
///
/// Per segment: one lookup; no heap memory but at the start of a connection, and where a backlog
/// makes a queue grow. Refuses by counted rules: see counters.
class stack final : public path_error_sink {
 public:
  /// `secret`: for sequence numbers and tables; unknown outside. `dice`: ephemeral ports.
  stack(const options&, frame_pool&, arena&, datagram_sink&, timer_wheel&,
        const siphash_key& secret, random& dice, const port_capabilities&, stream::scheduler&);
  ~stack();
  stack(const stack&) = delete;
  stack& operator=(const stack&) = delete;

  /// Holds received bytes that are copied out of their frames.
  [[nodiscard]] const arena& input_arena() const noexcept { return input_; }
  [[nodiscard]] arena& input_arena() noexcept { return input_; }

  /// Accepts connections to `local`; an unspecified address means every address. returns: false
  /// when there is a listener already.
  [[nodiscard]] bool listen(const endpoint& local, stream::acceptor&);
  /// Connections to this port are background work.
  void serve_in_background(std::uint16_t port) noexcept { env_.background_port = port; }
  /// Before the first connection. The observer outlives the stack.
  void report_flows_to(flow_observer& observer) noexcept { flows_.observer = &observer; }
  /// No new connections on this port; half-open ones are forgotten, others live on.
  void stop_listening(std::uint16_t port);
  /// The same for all ports.
  void stop_listening();
  /// Before the stack ends: resets the peers that would otherwise wait for the output of an orphan.
  void reset_orphans(instant now);
  /// Active open. Port 0 in `local`: an ephemeral one. `user` may write to output() at once; its
  /// first on_progress() says that the connection is established, on_ended() that it failed.
  /// returns: the connection, or null when the 4-tuple or all ports are taken or the stack is full.
  [[nodiscard]] stream::connection* connect(endpoint local, const endpoint& remote,
                                            stream::handler& user, instant now);

  [[nodiscard]] dscp_table& dscps() noexcept { return out_.dscps(); }
  void limit_large_segments(std::uint32_t bytes) noexcept { out_.large_bytes_max = bytes; }
  /// See window_pacer. The wire outlives the stack.
  void pace_windows(shared_wire& wire) noexcept { env_.pacer.use(wire); }
  /// Whether flush() will soon have to open a window, so that the worker must not sleep.
  [[nodiscard]] bool has_paced_windows() const noexcept { return env_.pacer.has_waiting(); }

  /// connect() opens nothing more.
  [[nodiscard]] bool is_full() const noexcept { return used_ >= options_.connections_max; }

  /// One segment. Calls no handler.
  void on_datagram(datagram&&, instant now);
  /// Takes up to burst_frames received frames, in order. Handlers only get hints.
  /// returns: how many quiet connections have got new input; 0 if the frames or the
  /// connections are so few that the cache needs no help.
  std::size_t on_burst(std::span<frame>, datagram_source&, instant now);
  /// An ICMP error about a segment of ours. Calls no handler.
  void on_path_error(const path_error&, instant now) override;
  /// Sends the ACKs that no output has carried, and wakes senders that waited for room in the port.
  /// Call it after the scheduler has run.
  void flush(instant now);
  /// The receive ring is empty, and no input of an earlier iteration waits.
  void on_input_drained(instant now) noexcept { env_.credit.on_input_drained(now); }
  /// Whether segments wait for flush().
  [[nodiscard]] bool owes_segments() const noexcept {
    return !env_.owing.empty() || !env_.blocked.empty();
  }
  [[nodiscard]] bool has_much_input() const noexcept { return env_.has_much_input(); }

  /// One lookup. A 4-tuple that this stack does not know is closed.
  [[nodiscard]] flow_status status_of(const four_tuple&) const noexcept;
  [[nodiscard]] const counters& counts() const noexcept { return counts_; }
  /// Control blocks, half-open ones included.
  [[nodiscard]] std::size_t connections() const noexcept { return used_ + syns_.size(); }
  [[nodiscard]] std::size_t half_open_connections() const noexcept { return syns_.size(); }
  [[nodiscard]] std::size_t time_waits() const noexcept { return time_waits_.size(); }
  /// Memory of received text that handlers have not read, without its frames.
  [[nodiscard]] std::size_t input_bytes() const noexcept { return input_.used_bytes(); }

 private:
  friend class connection;

  [[nodiscard]] const listener* listener_for(const endpoint& local) const noexcept;
  void to_no_connection(const four_tuple&, const segment&, frame&& packet, instant now);
  void on_syn(const four_tuple&, const segment&, sequence iss, instant now);
  void to_half_open(half_open&, const segment&, frame&&, instant now);
  void answer_with_cookie(const four_tuple&, const segment& syn, instant now);
  void open_by_cookie(const four_tuple&, const listener&, const segment&, frame&&, instant now);
  void to_time_wait(time_wait_entry&, const segment&, frame&& packet, instant now);
  void open_due_windows(instant now);
  void remove(connection&) noexcept;
  void add(connection&) noexcept;
  /// With connections_max in use a closed connection that lives on gives way to a new one.
  [[nodiscard]] bool has_place() const noexcept {
    return used_ < options_.connections_max || !env_.closed.empty();
  }
  [[nodiscard]] bool make_place(instant now);
  [[nodiscard]] bool choose_port(four_tuple&) noexcept;

  options options_;
  counters counts_;
  emitter out_;
  demux flows_;
  time_wait_table time_waits_;
  syn_queue syns_;
  isn_source isns_;
  syn_cookies cookies_;
  spent_cookies spent_;
  random& dice_;
  arena input_;
  environment env_;
  std::vector<listener> listeners_;
  intrusive_list<connection, all_tag> all_;
  std::size_t used_ = 0;
};

}  // namespace wirebird::tcp
