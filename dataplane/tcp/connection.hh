#pragma once

#include "dataplane/base/path_error.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/tcp/congestion/path_delay.hh"
#include "dataplane/tcp/environment.hh"
#include "dataplane/tcp/handshake/handshake.hh"
#include "dataplane/tcp/handshake/rate_limit.hh"
#include "dataplane/tcp/segments/receiver.hh"
#include "dataplane/tcp/sending/sender.hh"
#include "dataplane/tcp/state.hh"
#include "dataplane/tcp/timers.hh"

#include <optional>

namespace wirebird::tcp {

/// One TCP connection (RFC 9293 3.3.1): the state machine between its two halves, `sender` and
/// `receiver`. Owned by its stack, on its worker.
///
/// Two doors towards the network: on_segment() takes one in, emit() sends what may be sent. Neither
/// calls a handler; that is step()'s alone. The code lies in connection.cc (what the user does and
/// is told), segment_arrives.cc (RFC 9293 3.10.7), transmit.cc (emit), and the other files that the
/// declarations below name.
class connection final : public stream::connection,
                         public flow,
                         private stream::task,
                         public list_hook<all_tag>,
                         public list_hook<closed_tag> {
 public:
  /// `start`: syn_received (passive open: the SYN-ACK was sent at `syn_sent_at` and acknowledged
  /// by the segment that comes next) or syn_sent. `user`: what is asked at establishment; null when
  /// a handler is set already.
  connection(environment&, const handshake&, state start, stream::acceptor* user, instant now,
             std::optional<instant> syn_sent_at);

  // Doors.
  void on_segment(const segment&, frame&& packet, instant now);
  /// The part of on_segment() that needs only the hot members. `payload_at`: in the frame.
  /// returns: false, without any effect, if the segment needs more.
  [[nodiscard]] bool on_plain_segment(const segment&, frame& packet, std::uint32_t payload_at,
                                      instant now);
  /// returns: false when sink or frame pool stopped it; it is then to be called again.
  [[nodiscard]] bool emit(instant now);
  /// An ICMP error that quotes a segment of ours.
  void on_path_error(const path_error&, instant now);
  /// The time has come that it has reserved at the window_pacer.
  void on_window_turn(instant now);

  /// Ends with a RST although the peer has not taken all output, or not closed its half. requires:
  /// close() was called.
  void end_unfinished(instant now);

  struct send_task final : stream::task {
    explicit send_task(connection& of) noexcept : owner(of) {}
    void step(instant now) override { owner.send_step(now); }
    connection& owner;
  };
  /// Sends what it owes, unless it belongs to a crowd for which no time is left.
  void send_owed(instant now);
  [[nodiscard]] state current_state() const noexcept { return state_; }
  [[nodiscard]] bool is_on_short_path() const noexcept { return sending_.is_on_short_path(); }
  /// After close(), the peer has kept its window closed for limits::close_time. The handler has
  /// been released, and the output waits for the peer as it would in a closed kernel socket.
  [[nodiscard]] bool is_orphan() const noexcept { return is_orphan_ && !is_over(); }

  // burst.cc: the stages of prefetching. Each reads what the preceding one has loaded.
  /// `likely` need not be a connection.
  static void prefetch_members(const flow& likely) noexcept;
  void prefetch_queues() const noexcept;
  void prefetch_handler() const noexcept;
  /// returns: whether it is a quiet connection with new input.
  [[nodiscard]] bool announce_input(instant now) noexcept;

  // stream::connection
  void flush(instant now) override;
  void prefetch_output() const noexcept override;
  void pause_reading() noexcept override { receiving_.pause(); }
  void resume_reading() noexcept override;
  void close(instant now) override;
  void abort(instant now) override;
  [[nodiscard]] stream::pending_input pending() const noexcept override;
  [[nodiscard]] endpoint remote() const noexcept override { return tuple.remote; }
  [[nodiscard]] endpoint local() const noexcept override { return tuple.local; }
  void set_user_timeout(std::chrono::seconds longest) noexcept override { user_timeout_ = longest; }
  void enable_keepalive(instant now) noexcept override;
  [[nodiscard]] std::size_t buffer_allowance() const noexcept override {
    const send_variables& sent = sending_.numbers();
    return bytes_between(sent.una, sent.nxt) + stream::send_buffer_bytes;
  }
  [[nodiscard]] bool waits_for_nic() const noexcept override { return send_task_.is_queued(); }
  [[nodiscard]] std::size_t sent_bytes() const noexcept override {
    return bytes_between(sending_.numbers().una, sending_.numbers().nxt);
  }
  [[nodiscard]] stream::path_facts facts() const noexcept override;

 private:
  struct alarm final : timer {
    explicit alarm(connection& owner_) noexcept : owner(owner_) {}
    void on_timer(instant now) override { owner.on_alarm(now); }
    connection& owner;
  };

  // connection.cc
  [[nodiscard]] stream::work_class class_at(instant now) const noexcept;
  void step(instant now) override;
  void accept(instant now);
  /// Tells the handler what has happened. returns: true after on_ended(): the object is to end.
  [[nodiscard]] bool deliver(instant now);
  void set_state(state next) noexcept;
  void end(stream::end_reason reason) noexcept;
  /// Whether the handler of an ended connection still reads the input that has arrived.
  [[nodiscard]] bool stays_for_input(instant now);
  void drop_output() noexcept;
  void drop_input() noexcept;
  void enter_time_wait(instant now);
  void become_ready() noexcept { env_.tasks.wake(*this); }
  void owe_output() noexcept;
  [[nodiscard]] bool waits_for_port() const noexcept {
    return !env_.blocked.empty() && send_task_.is_queued();
  }
  void renew_credit(instant now) noexcept {
    receiving_.renew_credit({sending_.numbers().mss, sending_.shortest_round_trip(), round_trip()},
                            now);
  }
  void reset(instant now);
  /// Input was thrown away unread, and our last bytes have arrived: a RST says so, the end.
  void end_with_loss(instant now);
  [[nodiscard]] bool is_over() const noexcept {
    return state_ == state::closed || state_ == state::time_wait;
  }

  // path_measurement.cc
  /// The round trip that the receive window has to cover.
  [[nodiscard]] duration round_trip() const noexcept {
    return delay_.current(sending_.shortest_round_trip());
  }
  void measure_path(instant now) noexcept;
  /// window_growth allows for four times the round trip that it is given. With a third of a longer
  /// one, the buffer therefore grows only while the peer nearly fills it.
  void grow_window(std::uint32_t read_bytes, instant now) noexcept {
    const duration covered = std::max(sending_.shortest_round_trip(), delay_.current({}) / 3);
    receiving_.grow_window(read_bytes, covered, now);
  }
  void on_bare_ack(instant now) noexcept;

  // paced_windows.cc
  void pace_window(instant now);

  // segment_arrives.cc
  [[nodiscard]] bool is_expected(const segment&) const noexcept;
  void on_any_segment(const segment&, frame&&, instant now);
  void take_plain_ack(const segment&, instant now) noexcept;
  void take_expected_text(const segment&, frame&&, instant now);
  void note_peer(const segment&, instant now) noexcept;
  [[nodiscard]] bool can_take_next(const segment&, const frame&) const noexcept;
  void take_next(const segment&, frame&, std::uint32_t payload_at, instant now);
  [[nodiscard]] bool is_gathering() const noexcept;
  void arrives_in_syn_sent(const segment&, instant now);
  [[nodiscard]] bool check_stamps(const segment&, instant now);
  [[nodiscard]] bool check_sequence(const segment&, instant now);
  [[nodiscard]] bool resets(const segment&) const noexcept;
  [[nodiscard]] bool check_reset(const segment&, instant now);
  [[nodiscard]] bool check_syn(const segment&, instant now);
  [[nodiscard]] bool check_ack(const segment&, instant now);
  [[nodiscard]] bool take_ack(const segment&, instant now);
  void take_ecn(const segment&) noexcept;
  [[nodiscard]] bool establish(const segment&, instant now);
  void on_fin_acknowledged(instant now);
  [[nodiscard]] bool take_text(const segment&, frame&& packet, instant now);
  void check_fin(instant now);
  void challenge(instant now);

  // connection_statistics.cc
  void count_if_behind_gap(const segment&) noexcept;

  // transmit.cc
  void send_step(instant now);
  [[nodiscard]] bool emit_any(instant now);
  [[nodiscard]] bool emit_single(instant now);
  [[nodiscard]] bool emit_syn(instant now);
  /// Without SACK blocks, the compiler knows the layout of the header.
  template <bool HasSackBlocks>
  [[nodiscard]] bool emit_text(instant now);
  [[nodiscard]] bool emit_text_beside_gap(instant now);
  [[nodiscard]] bool emit_acks(instant now);
  [[nodiscard]] bool emit_ack(instant now);
  [[nodiscard]] bool emit_keepalive(instant now);
  void add_sack_blocks(segment&, std::uint32_t size) noexcept;
  [[nodiscard]] segment header(sequence at, std::uint8_t flags, instant now) noexcept;

  // connection_timers.cc
  void on_alarm(instant now);
  void keepalive_timeout(instant now);
  /// limits::close_time has passed since close(), or since the last call. Ends the connection with
  /// a RST when more than buffer_allowance() is left, limits::closed_time_max after close(), or
  /// when an orphan's memory is needed.
  void close_timeout(instant now);
  /// Brings the exclusive timer in line with what is in flight, and the wheel with the timer.
  void settle_timers(instant now) noexcept;
  // The short path does the same in two parts.
  void restart_retransmission(instant now) noexcept;
  void watch_tail() noexcept;
  [[nodiscard]] bool peer_is_silent(instant now) noexcept;
  /// Deadlines mostly move back: the wheel is touched only for one that is earlier than the alarm.
  void set_alarm(instant deadline) noexcept {
    if (!alarm_.is_armed() || deadline < alarm_.deadline()) env_.wheel.arm(alarm_, deadline);
  }

  // burst.cc
  [[nodiscard]] static constexpr std::size_t hot_bytes() noexcept;
  void prefetch_cold_members() const noexcept;
  void prefetch_later_receivers() const noexcept;

  environment& env_;
  state state_;
  std::uint8_t ack_flags_ = flag::ack;  ///< with ECE from a congestion mark until the peer's CWR
  bool is_flush_sent_ = false;          ///< all output up to the last flush() has been sent
  bool keepalive_owed_ = false;
  bool progress_ = false;  ///< acknowledgements to tell of
  std::optional<stream::end_reason> ended_;
  bool is_orphan_ = false;
  bool uses_keepalive_ = false;
  std::uint8_t keepalives_ = 0;  ///< unanswered
  handshake agreed_;
  instant stamped_at_{};          ///< when ts_recent was last heard of
  instant silent_since_ = never;  ///< first unanswered retransmission or probe
  instant heard_at_{};            ///< last segment that belongs here, for keepalive
  std::uint32_t echo_ = 0;        ///< our timestamp that the segment with ts_recent has echoed
  path_delay delay_;
  emitter::flow_cache cache_;
  timers timers_;
  alarm alarm_{*this};
  send_task send_task_{*this};
  receiver receiving_;
  sender sending_;

  // The short path touches neither the end of the sender nor these members; see hot_bytes().
  stream::acceptor* acceptor_;
  [[no_unique_address]] rate_limit challenges_;  ///< the next member fills its padding
  std::uint32_t segments_behind_gap_ = 0;
  std::chrono::seconds user_timeout_{};  ///< 0: options::user_timeout
  instant closed_at_{};                  ///< when close() was called
  sequence closed_una_;                  ///< SND.UNA then, or at the last close_timeout()
  std::uint32_t bytes_behind_gap_ = 0;
};

}  // namespace wirebird::tcp
