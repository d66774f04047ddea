#pragma once

#include "client/calls/call_transport.hh"
#include "client/include/wirebird.h"
#include "client/migration.hh"

#include <cstdint>
#include <list>
#include <memory>
#include <string>

namespace wirebird::client {

class dispatcher;

/// Subscriptions and requests that outlive a connection. Its functions behave as those of the same
/// name in wirebird.h, but they trust their arguments, and take the time at which a wait ends.
class session final : private call_transport {
 public:
  /// An `end` that makes a function poll without reading the clock.
  static constexpr clock::time_point at_once{};

  /// Tries each server once, unless it connects in the background. Throws one failure with all
  /// causes and the kind of the last, or another std::runtime_error for an unusable file.
  explicit session(connect_settings);
  session(const session&) = delete;
  session& operator=(const session&) = delete;
  /// Closes the connection at once; see linger().
  ~session();

  [[nodiscard]] wirebird_status publish(const protocol::message_view&, bool more_follows);
  /// `limit`: the server ends the subscription after so many messages; 0: never.
  [[nodiscard]] wirebird_status subscribe(std::string_view subject, std::string_view queue,
                                          std::uint64_t& id, std::uint64_t limit = 0);
  /// Lowers the limit that the next server will get. returns: whether the limit is used up.
  bool count_message(std::uint64_t id);
  /// Throws a failure while the session drains. returns: WIREBIRD_OK or WIREBIRD_CLOSED.
  [[nodiscard]] wirebird_status check_may_subscribe() const;
  /// returns: false if there is no such subscription.
  [[nodiscard]] bool unsubscribe(std::uint64_t id);
  [[nodiscard]] wirebird_status next(clock::time_point end);
  [[nodiscard]] wirebird_status request(protocol::message_view, clock::time_point end);
  [[nodiscard]] wirebird_status flush(clock::time_point end);
  [[nodiscard]] wirebird_status drain();
  [[nodiscard]] int prepare_wait();
  /// Waits until a reconnect is complete.
  [[nodiscard]] wirebird_status await_server(clock::time_point end);
  /// Waits until the channel has taken some of the buffered output.
  [[nodiscard]] wirebird_status send_some(clock::time_point end);
  /// Ends the connection as if it had failed. returns: what to report, or WIREBIRD_OK.
  wirebird_status drop(const failure&);
  /// Waits until the server has the output, for a bounded time. Only the destructor may follow.
  void linger();
  /// Prepares the copy in a forked child for further use. It keeps a socket, and otherwise
  /// reconnects.
  void on_fork();
  /// Prepares that copy for its destructor.
  void leave_to_parent();

  // The short paths for shared memory, in in_place.hh.
  /// Whether the next three functions may be tried: the session neither fails over nor drains.
  [[nodiscard]] bool is_steady_on_rings() const noexcept {
    return state_ == state::connected && drain_ == drain_step::none &&
           link_->io().writes_in_place();
  }
  /// As publish(), for a message without headers. returns: false if publish() has to take it.
  [[nodiscard]] inline bool publish_in_place(const protocol::message_view&,
                                             bool more_follows) noexcept;
  /// As next(), but it does not wait, and leaves received() as it is.
  [[nodiscard]] inline found_in_place next_in_place(operation& into) noexcept;
  /// After that has found nothing. returns: whether next() would have no work either.
  [[nodiscard]] inline bool rests() noexcept;

  /// Starts calls, consumers and watches, whose events next() returns. The first use makes it.
  [[nodiscard]] dispatcher& calls();
  /// Null before that.
  [[nodiscard]] const dispatcher* started_calls() const noexcept { return calls_.get(); }
  [[nodiscard]] wirebird_status send(const protocol::message_view&, output,
                                     bool more_follows) override;
  [[nodiscard]] wirebird_status link_status() const noexcept override;
  /// Whether the session is looking for a server, and one has rejected its credentials.
  [[nodiscard]] bool is_login_refused() const noexcept {
    return dialer_ ? dialer_->login_refusal() != nullptr : false;
  }
  [[nodiscard]] bool uses_own_stack() const noexcept { return bool(settings_.open_tcp); }

  /// The result of a successful next() or request().
  [[nodiscard]] const operation& received() const noexcept { return *received_; }
  /// The reason for WIREBIRD_SERVER_ERROR, WIREBIRD_DISCONNECTED or WIREBIRD_CLOSED.
  [[nodiscard]] const failure& last_failure() const noexcept { return failure_; }
  /// The server's limit, or that of the protocol while there is no server.
  [[nodiscard]] std::size_t max_payload() const noexcept {
    return is_linked() ? link_->max_payload() : protocol_payload_max;
  }
  /// Null while the client has no server.
  [[nodiscard]] const connection* link() const noexcept {
    return is_linked() ? link_.get() : nullptr;
  }
  [[nodiscard]] std::size_t buffered_bytes() const noexcept {
    return is_linked() ? link_->io().buffered_bytes() + (migration_ ? migration_->held_bytes() : 0)
                       : 0;
  }

 private:
  enum class state : std::uint8_t { connected, migrating, resubscribing, reconnecting, closed };
  enum class drain_step : std::uint8_t { none, after_migration, unsubscribing, flushing };
  /// What the server may yet answer with an error. `requests` are those of calls.
  enum class unconfirmed : std::uint8_t { nothing, requests, messages };
  static constexpr std::uint64_t no_id = UINT64_MAX;
  /// A status that next() has yet to return.
  struct pending_status {
    wirebird_status status = WIREBIRD_OK;
    std::optional<failure> reason{};
  };

  [[nodiscard]] bool is_linked() const noexcept { return state_ <= state::resubscribing; }
  [[nodiscard]] bool is_ready() const noexcept { return state_ <= state::migrating; }
  /// Runs the connection until `is_done()`, or until a message arrives that `wants()`. Other
  /// messages are set aside.
  [[nodiscard]] wirebird_status run(clock::time_point end, auto is_done, auto wants);
  [[nodiscard]] wirebird_status run(clock::time_point end, auto is_done);
  /// next() without the calls. It returns WIREBIRD_TIMEOUT early if `is_interrupted()`.
  [[nodiscard]] wirebird_status next_message(clock::time_point end, auto is_interrupted);
  [[nodiscard]] wirebird_status next_event(clock::time_point end);
  /// Sets input aside until nothing of the calls is overdue at `now`, or no input is left.
  [[nodiscard]] wirebird_status read_overdue(clock::time_point now);
  void set_aside(const operation&);
  /// returns: whether the last error of the connection is for the caller of run().
  [[nodiscard]] bool accept_error();
  void keep_error(const failure&);
  [[nodiscard]] wirebird_status take_kept_error();
  [[nodiscard]] wirebird_status hold(const protocol::message_view&);
  [[nodiscard]] wirebird_status read_ahead();
  [[nodiscard]] wirebird_status await_reply(clock::time_point end, bool is_only_publish);
  [[nodiscard]] wirebird_status take_pending(std::list<pending_status>::iterator);
  [[nodiscard]] bool take_set_aside();
  [[nodiscard]] bool is_subscribed(const operation& message) {
    return has_subscription(message.subscription) || is_reply_to_call(message);
  }
  [[nodiscard]] bool has_subscription(std::uint64_t id) noexcept {
    return id == latest_id_ || find_subscription(id);
  }
  [[nodiscard]] bool find_subscription(std::uint64_t id) noexcept;
  [[nodiscard]] bool is_reply_to_call(const operation&);
  [[nodiscard]] std::uint64_t add_subscription(std::string_view subject, std::string_view queue,
                                               subscription_kind, std::uint64_t limit);
  void send_subscribe(std::string_view line, subscription_kind);
  void send_unsubscribe(std::string_view line);
  void send_line(std::string_view);
  void collect_awaited_events();

  // In session_calls.cc.
  [[nodiscard]] bool is_migrating() const noexcept override { return migration_ != nullptr; }
  [[nodiscard]] bool is_holding() const noexcept override {
    return migration_ && migration_->is_holding();
  }
  [[nodiscard]] std::uint64_t ping() override { return link_->ping(); }
  [[nodiscard]] bool is_answered(std::uint64_t number) const noexcept override {
    return link_->is_answered(number);
  }
  [[nodiscard]] bool take_other_output() noexcept override;
  void report_error(std::string_view text) override;
  [[nodiscard]] std::uint64_t open_call_inbox(std::string_view subject) override;
  void close_call_inbox() override;
  [[nodiscard]] std::uint64_t open_reader_inbox(std::string_view subject) override;
  void close_reader_inbox(std::uint64_t id) override;

  // In session_end.cc.
  void begin_draining();
  [[nodiscard]] wirebird_status continue_draining();
  [[nodiscard]] bool has_drain_step() const noexcept {
    return drain_ >= drain_step::unsubscribing && is_drain_step_due();
  }
  [[nodiscard]] bool is_drain_step_due() const noexcept;

  // In session_failover.cc.
  void connect_in_background();
  /// As connection::poll(), in the states between `connected` and `closed`.
  [[nodiscard]] connection::event continue_failover();
  [[nodiscard]] connection::event continue_migrating();
  void leave_if_lame_duck();
  void end_migration();
  void confirm_subscriptions();
  /// returns: whether the application has not heard of the gap either.
  bool forget_pending_reconnect();
  /// Whether the application has handled all messages that have arrived.
  [[nodiscard]] bool is_idle() const noexcept { return !is_handling_ && set_aside_.empty(); }
  [[nodiscard]] wirebird_status close(const failure&);

  const connect_settings settings_;
  server_pool servers_;
  std::unique_ptr<connection> link_;
  state state_ = state::connected;
  drain_step drain_ = drain_step::none;
  bool is_handling_ = false;      ///< the latest next() has returned a message
  bool reports_refusal_ = false;  ///< it has had neither a server nor a refused login
  unconfirmed unconfirmed_ = unconfirmed::nothing;
  std::uint64_t awaited_ping_ = 0;  ///< ends the resubscription, or a step of the drain
  std::uint64_t flush_ping_ = 0;    ///< of an unfinished flush, unless output has followed; else 0
  std::uint64_t request_ping_ = 0;  ///< directly precedes the open request on `link_`; else 0
  failure failure_{cause::ended, ""};

  subscription_table subscriptions_;
  std::uint64_t last_id_ = 0;
  std::uint64_t latest_id_ = no_id;  ///< of a subscription that exists, and has had a message
  reply_inbox inbox_;
  std::string call_inbox_line_;  ///< the SUB for the replies of calls; empty: there is none
  std::uint64_t call_inbox_id_ = 0;
  std::unique_ptr<dispatcher> calls_;

  byte_queue set_aside_;  ///< whole messages, as the server sent them
  operation taken_;       ///< the last of them that was delivered, or a reply
  const operation* received_ = &taken_;
  std::list<pending_status> pending_;

  std::unique_ptr<dialer> dialer_;        ///< in the state `reconnecting`
  std::unique_ptr<migration> migration_;  ///< in the state `migrating`
  clock::time_point reconnect_end_{};
  wait_set awaited_;
  wait_descriptor descriptor_;
};

}  // namespace wirebird::client
