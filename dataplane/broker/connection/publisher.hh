#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/back_pressure/waiting_publishers.hh"
#include "dataplane/broker/connection/flow_control.hh"
#include "dataplane/broker/connection/input/barrier.hh"
#include "dataplane/broker/connection/input/input_drain.hh"
#include "dataplane/broker/connection/input/open_requests.hh"
#include "dataplane/broker/connection/keepalive.hh"
#include "dataplane/broker/connection/subscriber.hh"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// Why a connection reads nothing, a bit each.
enum class pause_reason : std::uint16_t {
  fanout = 1,          ///< its last message is not delivered to all subscribers yet
  memory = 2,          ///< there is no memory for its input or for a reply
  barrier = 4,         ///< other workers have to catch up
  lanes = 8,           ///< a lane to another worker is full
  subscriber = 16,     ///< a subscriber of its messages lags, or the window of a route is full
  verdict = 32,        ///< a login, or the registration of a route, is being decided
  review = 64,         ///< its subscriptions are checked against new permissions
  turn = 128,          ///< it has used its part of this iteration
  rate = 256,          ///< its user or its account has used up its rate limit
  engine = 512,        ///< the storage engine is about to become ready
  storage = 1024,      ///< an MQTT client waits for JetStream
  predecessor = 2048,  ///< an earlier link of the same peer still has messages
  order = 4096,        ///< other workers have sent messages that are older than its input
  first_list = 8192,   ///< a new link cannot get messages until it has sent its list of interest
  fence = 16384,       ///< a connection of a route waits until the workers have passed a fence
};

class login_party;

/// A connection that also sends operations: when it reads, and what it waits for. Clients and
/// routes derive from it. On its worker's thread.
class publisher : public subscriber,
                  public list_hook<memory_wait_tag>,
                  public list_hook<partial_input_tag> {
 public:
  publisher(flow_control& shared, stream::connection& connection, subscriber_kind kind,
            std::uint64_t id, instant now) noexcept
      : subscriber(shared, connection, kind, id, now) {}

  /// All that the constructor was given, of which subscriber::flow() is the base.
  [[nodiscard]] flow_control& flow() const noexcept { return static_cast<flow_control&>(flow_); }

  /// returns: the id of the connection that has brought a message to this server.
  [[nodiscard]] static std::uint64_t connection_of(const publisher_ref& from) noexcept {
    return from.here != nullptr ? from.here->id() : from.remote;
  }

  /// returns: null unless it is a client or leaf node that has to log in.
  [[nodiscard]] virtual login_party* party() noexcept { return nullptr; }

  // For the fan-out of its messages.
  [[nodiscard]] bool wants_no_responders() const noexcept { return no_responders_; }
  void on_fanout_finished(instant now) { resume(pause_reason::fanout, now); }
  /// Other workers have to deal with the change of interest, or the request, that has this number
  /// before this connection gets a PONG.
  void note_change(std::uint64_t change) noexcept { barrier_.note(change); }
  /// Each receiver of its message on other workers may refuse it: it reads on when they have
  /// answered.
  void wait_for_responders();
  /// Appends final bytes that answer this connection. Without memory for them they are kept, and
  /// the connection reads nothing until they are written.
  void reply(std::string_view bytes, instant now);

  // For subscribers of its messages.
  /// A subscriber lags. returns: whether this publisher waits for it. A route passes both of these
  /// calls on to the publisher `at_peer`.
  [[nodiscard]] bool wait_for(const laggard&, std::uint64_t at_peer, instant now);
  /// A subscriber has got a message; see wait_rule::on_delivered().
  void on_delivered_to(std::uint64_t to, std::uint64_t rate, std::uint64_t at_peer, instant now);
  void on_wait_ended(instant now);
  /// returns: publisher_ref::pace_flags for a watched message.
  [[nodiscard]] std::uint8_t pace_flags() const noexcept;

  // For admission gates.
  /// returns: its waits, which are created if necessary.
  [[nodiscard]] paced_publisher& paced();
  [[nodiscard]] bool may_wait_for_turn(instant now) const noexcept;
  /// returns: its place, which the caller has to put into a queue.
  [[nodiscard]] subscriber_wait& pause_for_turn(const laggard&, instant now);

  // For the requests that it serves.
  void on_request(std::string_view reply) final;
  /// The first call makes it a service.
  [[nodiscard]] open_requests& served_requests();
  /// returns: the subscriber or the window that it waits for, or null.
  [[nodiscard]] const laggard* awaited() const noexcept;
  /// Ends those waits. This may close the connection.
  void stop_waiting(instant now);

  // For input_waits.
  void pause_for_memory(instant now) noexcept;
  void on_memory(instant now);
  /// Its unfinished message or line holds memory that others need.
  void on_unfinished_in_shortage(instant now);
  instant partial_since{};  ///< its unfinished input could have grown since then, but has not

  // For the lane_reader.
  [[nodiscard]] bool may_read() const noexcept { return is_open() && paused_ == 0; }
  void pause_for_order() noexcept { pause(pause_reason::order); }
  void on_older_delivered(instant now) { resume(pause_reason::order, now); }
  /// returns: the number of unread bytes that need not wait for the lanes again.
  [[nodiscard]] std::size_t admitted_bytes() const noexcept { return admitted_bytes_; }
  void set_admitted_bytes(std::size_t bytes) noexcept {
    admitted_bytes_ = static_cast<std::uint32_t>(std::min<std::size_t>(bytes, UINT32_MAX));
  }

  // For the rate limiter.
  void pause_for_rate() noexcept;
  void on_rate_available(instant now);

  // For the start of a server with a storage engine.
  void wait_for_engine() noexcept { pause(pause_reason::engine); }
  void on_engine_ready(instant now) { resume(pause_reason::engine, now); }

  /// What the barrier waited for has happened.
  void on_barrier(barrier_wait, instant now);

  // For the keepalive.
  [[nodiscard]] bool is_paused_for(pause_reason reason) const noexcept {
    return (paused_ & static_cast<std::uint16_t>(reason)) != 0;
  }
  /// returns: false when there is no memory for a PING.
  [[nodiscard]] virtual bool send_ping(instant now);
  void close_as_stale(instant now);

  /// Writes `log_text` to the log, sends `line` unless it is empty, and closes.
  void close_with(std::string_view line, std::string_view log_text, close_reason, instant now);
  void on_end_of_stream(instant now) final;

  // input_drain.cc
  [[nodiscard]] bool on_peer_gone(instant now) final;
  /// Output is dropped; the connection is open only for the input that has arrived.
  [[nodiscard]] bool is_peer_gone() const noexcept { return is_peer_gone_; }
  /// The end of the stream has arrived, perhaps behind unread input. May cost a system call.
  [[nodiscard]] bool has_peer_ended() const noexcept;
  /// May cost a system call.
  [[nodiscard]] bool has_unprocessed_input() const noexcept;
  /// Processes the input that has arrived, and then closes.
  /// requires: not within its on_bytes().
  void close_after_input(close_reason, duration limit, instant now);
  /// The same for a shutdown, but the connection stays open for the last messages of others.
  void finish_input(instant now);
  [[nodiscard]] bool is_about_to_close() const noexcept {
    return drain_ != nullptr && drain_->will_close();
  }

  // For its input_drain.
  void end_drain() noexcept { drain_.reset(); }
  /// A lower bound of the input that its messages have taken. Each message raises it.
  [[nodiscard]] std::uint64_t published_bytes() const noexcept {
    constexpr std::uint64_t framing_bytes_min = 5;
    return traffic_.in_bytes + framing_bytes_min * traffic_.in_msgs;
  }

 protected:
  ~publisher() override = default;

  /// Does what had to wait for the barrier; then the connection reads on.
  virtual void on_barrier_passed(barrier_wait, instant now) = 0;

  /// The peer is gone, so fan-outs must stop choosing this connection.
  virtual void withdraw() = 0;
  /// Whether operations that have been read still need this connection.
  [[nodiscard]] virtual bool is_busy() const noexcept { return false; }

  void pause(pause_reason) noexcept;
  /// As pause(), but the connection goes on, so that the peer's end is noticed.
  void hold(pause_reason) noexcept;
  void resume(pause_reason, instant now);
  /// Counts work that the size of its input does not show (table_work_of). After the deadline
  /// it pauses for pause_reason::turn, which `resumer` has to end.
  void yield_if_late(std::size_t work, stream::task& resumer) noexcept;
  void use_admitted(std::size_t bytes) noexcept {
    admitted_bytes_ -= static_cast<std::uint32_t>(bytes);
  }
  void consume_admitted(slice_queue& unread, std::size_t bytes) noexcept {
    use_admitted(bytes);
    unread.consume(bytes);
  }
  /// After reading. `left_bytes`: what the transport still holds of the bytes that were offered.
  void on_read(std::size_t left_bytes, instant now);
  /// Its end is decided: it waits for nothing any more, and nothing waits for it.
  void stop();
  void release_replies() noexcept { pending_replies_.reset(); }
  /// returns: null if it never waited for a subscriber.
  [[nodiscard]] const wait_rule* pace() const noexcept {
    return paced_ == nullptr ? nullptr : &paced_->rule;
  }

  /// Each message that a client publishes may be the answer to a request.
  void note_answer(std::string_view subject, std::uint32_t count) noexcept {
    if (requests_ != nullptr) note_answer_of_service(subject, count);
  }
  [[nodiscard]] bool is_service() const noexcept { return requests_ != nullptr; }

  keepalive keepalive_{*this};
  // Each read touches the members from here on; see client_session::prefetch_state().
  barrier barrier_{*this};
  bool no_responders_ = false;  ///< wants a 503 when a request finds no responder

 private:
  friend class invariant_checks;

  void forget_waits() noexcept;
  void on_unusual_request(std::string_view reply);
  void note_answer_of_service(std::string_view subject, std::uint32_t count) noexcept;
  void on_backlog(instant now) final;
  /// Whether its own backlog has outgrown the level for which the wait was requested.
  [[nodiscard]] bool has_outgrown(const laggard&) const noexcept;
  void drain(const input_drain::request&, instant now);
  /// returns: the part of `limit` for which a planned close waits for slow subscribers.
  [[nodiscard]] duration wait_limit_within(duration limit) const noexcept;
  void close_at_end_of_stream(instant now);

  bool is_peer_gone_ = false;
  std::uint8_t untimed_work_ = 0;                 ///< see yield_if_late()
  std::uint16_t paused_ = 0;                      ///< pause_reason bits
  bool peer_ended_ = false;                       ///< closes when everything before is read
  bool left_unread_ = false;                      ///< see on_read()
  std::unique_ptr<std::string> pending_replies_;  ///< replies that wait for memory
  std::unique_ptr<paced_publisher> paced_;        ///< null: no subscriber ever lagged
  std::unique_ptr<open_requests> requests_;       ///< null: it never got a request
  std::unique_ptr<input_drain> drain_;
  std::uint32_t admitted_bytes_ = 0;  ///< last, so that a derived class can use the padding
};

}  // namespace wirebird::broker
