#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/route/route_events.hh"
#include "protocol/protocol_error.hh"

#include <chrono>
#include <cstdint>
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
class route_session : public link_session {
 public:
  route_session(routes&, broker_state&, links&, stream::connection&, std::uint64_t id,
                std::uint64_t dial, instant now, link_class = link_class::route);

  // stream::handler and subscriber.
  void on_ended(stream::end_reason, instant now) override;
  [[nodiscard]] client_identity identity() const noexcept override;

  // For routes.
  [[nodiscard]] route_identity name() const noexcept;
  [[nodiscard]] route_summary summary() const noexcept;
  /// `lines` end with routes::info_line(). returns: false when there is no memory for them.
  [[nodiscard]] virtual bool greet(std::string_view lines, instant now);
  virtual void register_peer(const route_peer&, instant now);

 protected:
  /// Closes a peer that does not greet in time.
  struct greeting_timer final : timer {
    explicit greeting_timer(route_session& owner_) noexcept : owner(owner_) {}
    void on_timer(instant now) override { owner.on_greeting_timeout(now); }
    route_session& owner;
  };

  // link_session.
  [[nodiscard]] bool may_begin(char first, instant now) override;
  void on_connect(std::string_view json, instant now) override;
  void on_info(std::string_view json, instant now) override;
  void on_peer_error(std::string_view text, instant now) override;
  void on_protocol_error(protocol::protocol_error, instant now) override;
  void on_closed(std::string_view reason) override;
  [[nodiscard]] bool accepts_interest(std::string_view subject) const override;
  [[nodiscard]] bool may_trace_to(std::string_view destination) const override;
  void append_interest_line(std::string& lines, std::string_view account,
                            const announcement&) const override;

  virtual void on_greeting_timeout(instant now);
  /// The peer must log in before anything else.
  [[nodiscard]] bool expects_connect() const noexcept {
    return dial_ == 0 && !has_sent_connect_ && state_.rules.route.login_required;
  }
  /// Lets the registered peer go on.
  void admit(const route_peer&, instant now);
  /// Passes an INFO on. After the first one the peer waits for the decision.
  void tell_info(std::string_view json, instant now);
  /// This server's INFO line, with its mode of compression.
  [[nodiscard]] std::string own_info_line() const;
  /// Sends what had to wait for the decision about compression.
  void finish_greeting(instant now);

  routes& routes_;
  std::uint64_t dial_;
  instant start_;
  greeting_timer greeting_timer_{*this};
  std::string peer_id_;
  std::string peer_name_;
  std::string implied_info_;  ///< what the CONNECT says of the peer, until its first INFO
  bool has_sent_connect_ = false;
  bool has_sent_info_ = false;
  bool is_greeting_delayed_ = false;
};

}  // namespace wirebird::broker
