#pragma once

#include "dataplane/base/slice_queue.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/publish/publication.hh"
#include "dataplane/broker/route/leaf_interest.hh"
#include "dataplane/broker/route/route_events.hh"
#include "dataplane/broker/route/route_input.hh"
#include "protocol/protocol_error.hh"
#include "protocol/publish_run.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::broker {

class routes;
struct route_peer;

/// A connection that has not sent INFO after this time is closed: it takes the place of a peer.
inline constexpr duration route_greeting_time_max = std::chrono::seconds(10);

/// One connection to another server of the cluster. The worker's `routes` owns it, on its thread,
/// until its connection has ended and the peer's interest is forgotten.
///
///     greeting --first INFO--> waits for the decision --register_peer()--> registered
///
/// Before it is registered, a peer can only send CONNECT, INFO and PING. If it dialled and goes on
/// to interest or messages without an INFO, its CONNECT stands for that INFO.
class route_session final : public publisher {
 public:
  route_session(routes&, broker_state&, const protocol::limits&, stream::connection&,
                std::uint64_t id, std::uint64_t dial, instant now) noexcept;

  // stream::handler and subscriber.
  void on_bytes(slice_queue& unread, instant now) override;
  void on_ended(stream::end_reason, instant now) override;
  [[nodiscard]] client_identity identity() const noexcept override;
  void retire(subscription&) override {}  // no subscription of a route has a maximum

  // For routes.
  [[nodiscard]] route_identity name() const noexcept { return {id(), dial_, remote()}; }
  [[nodiscard]] route_summary summary() const noexcept;
  /// returns: false when there is no memory for the lines.
  [[nodiscard]] bool greet(std::string_view lines, instant now);
  [[nodiscard]] bool is_registered() const noexcept { return number_.has_value(); }
  /// returns: its number on this worker; nothing until it is registered.
  [[nodiscard]] std::optional<unsigned> number() const noexcept { return number_; }
  /// `number`: of the route on this worker.
  void register_peer(unsigned number, const route_peer&, instant now);
  /// Writes whole lines. Without memory for them the route closes at the next run().
  void write(std::string_view lines) noexcept;
  /// See routes::close().
  void close_for(std::string_view error_text, std::string_view reason, instant now);
  /// Begins another turn, continues to send this server's interest, and closes if a line was lost.
  void run(instant now);
  /// run() or clean_up() can continue now.
  [[nodiscard]] bool has_work() const noexcept;
  /// Forgets the peer's interest in so many slots of the table. returns: whether nothing is left,
  /// and the connection has ended. requires: closed.
  [[nodiscard]] bool clean_up(std::uint32_t slots);

 private:
  friend class route_input;

  /// Closes a peer that does not greet in time.
  struct greeting_timer final : timer {
    explicit greeting_timer(route_session& owner_) noexcept : owner(owner_) {}
    void on_timer(instant now) override { owner.on_greeting_timeout(now); }
    route_session& owner;
  };

  void on_closing(close_reason, instant now) override;
  void on_barrier_passed(barrier_wait, instant) override {}
  void on_greeting_timeout(instant now);

  // For route_input.
  [[nodiscard]] routes& all_routes() noexcept { return routes_; }
  /// A line of the peer is longer than what clients may get: closes the route. returns: whether it
  /// was.
  bool refuse_long(std::size_t line_bytes, instant now);
  /// Whether this server has the account. What peers say of other accounts is ignored.
  [[nodiscard]] bool serves(std::string_view account) const noexcept {
    return account == state_.rules.accounts.common || is_system(account);
  }
  [[nodiscard]] bool is_system(std::string_view account) const noexcept {
    return account == state_.rules.accounts.system;
  }
  [[nodiscard]] std::size_t count_together(const publication& message, bool for_groups) const {
    return message.from.is_system ? 1 : state_.fanouts.count_from_route(message, for_groups);
  }
  /// Delivers the answer to a service request from here. returns: false if the message is none.
  [[nodiscard]] bool answer_service(const publication&, instant now);
  /// The peer must log in before anything else.
  [[nodiscard]] bool expects_connect() const noexcept {
    return dial_ == 0 && !has_sent_connect_ && state_.rules.route.login_required;
  }
  /// returns: whether an operation may begin with this byte. If not, the route is closed or
  /// waits for the decision.
  [[nodiscard]] bool may_begin(char first, instant now);
  void on_connect(std::string_view json, instant now);
  void on_info(std::string_view json, instant now);
  /// Passes an INFO on. After the first one the peer waits for the decision.
  void tell_info(std::string_view json, instant now);
  void on_subscribe(const protocol::route_subscribe_op&, instant now);
  void on_unsubscribe(const protocol::route_unsubscribe_op&, instant now);
  /// Applies one line of interest. `origin`: empty for the peer's own clients.
  void set_interest(std::string_view origin, const interest_change&);
  /// After each change: the peer waits if it may cause no more of them now, because other workers
  /// have to catch up or the iteration would get too long.
  void pace_changes();
  /// returns: whether the message is delivered; otherwise its payload is skipped.
  [[nodiscard]] bool may_begin_message(const protocol::route_message_op&, instant now);
  void publish(publication&, std::string_view queues, instant now);
  void on_ping(instant now);
  void on_pong(instant now) noexcept { keepalive_.on_pong(now); }
  void on_peer_error(std::string_view text, instant now);
  void on_protocol_error(protocol::protocol_error, instant now);
  /// returns: whether the peer is registered. If not, the route is closed.
  [[nodiscard]] bool expects_registered(instant now);
  void send_interest();
  [[nodiscard]] bool may_send_interest() const noexcept {
    return to_send_.has_value() && output().size() <= interest_output_max;
  }

  routes& routes_;
  broker_state& state_;
  std::uint64_t dial_;
  instant start_;
  greeting_timer greeting_timer_{*this};
  std::optional<unsigned> number_;  ///< on this worker; nothing until it is registered
  std::string peer_id_;
  std::string peer_name_;
  std::string reason_;                   ///< why it was closed, if an order said so
  std::optional<subject_walk> to_send_;  ///< this server's interest; nothing when all is sent
  subject_walk to_forget_;               ///< the peer's interest, after the end
  std::size_t wanted_ = 0;               ///< subjects and queue groups that the peer wants
  std::size_t wanted_of_system_ = 0;     ///< those of them in the system account
  leaf_interest leaves_;
  std::string implied_info_;  ///< what the CONNECT says of the peer, until its first INFO
  bool has_sent_connect_ = false;
  bool has_sent_info_ = false;
  bool has_lost_line_ = false;
  bool is_forgotten_ = false;  ///< nothing is left of the peer's interest
  route_input input_;
};

}  // namespace wirebird::broker
