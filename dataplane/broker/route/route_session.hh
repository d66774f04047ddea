#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/route/connection_flow.hh"
#include "dataplane/broker/types/route_events.hh"
#include "protocol/protocol_error.hh"
#include "protocol/route/info.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

class routes;

/// One connection to another server of the cluster. The worker's `routes` owns it, on its thread,
/// until its connection has ended and the peer's interest is forgotten.
///
///     greeting --first INFO--> waits for the decision --register_peer()--> registered
///
/// Before it is registered, a peer can only send CONNECT, INFO and PING. If it dialled and goes on
/// to interest or messages without an INFO, its CONNECT stands for that INFO.
///
/// From 2.10 on, nats-server regards a route as established when it has read INFO, and redials
/// without a pause when such a route ends. So after a failed login, the greeting of further routes
/// is withheld until the peer has logged in, has sent its own INFO, or has been silent for a while.
class route_session : public link_session {
 public:
  route_session(routes&, const collaborators&, links&, stream::connection&, std::uint64_t id,
                std::uint64_t dial, instant now, link_class = link_class::route);

  [[nodiscard]] client_identity identity() const noexcept override;

  // For routes.
  [[nodiscard]] route_identity name() const noexcept;
  [[nodiscard]] route_summary summary() const noexcept;
  /// `lines` end with routes::info_line(). returns: false when there is no memory for them.
  [[nodiscard]] virtual bool greet(std::string_view lines, instant now);
  void send_withheld_greeting(instant now);
  virtual void register_peer(const route_peer&, instant now);
  /// It was dialled as a data connection, and greets only this server. Before greet().
  void expect_server(std::string_view server_id) { expected_server_ = server_id; }
  /// returns: null unless it is registered and both ends have offered FLOW.
  [[nodiscard]] connection_flow* extension() const noexcept { return extension_.get(); }
  [[nodiscard]] bool is_data_connection() const noexcept { return is_data_; }

  /// The statistics of a closed data connection stay part of its route's until that closes too.
  [[nodiscard]] bool is_reported() const noexcept {
    return is_open() || (is_data_ && extension_->is_confirmed() && extension_->has_route());
  }
  [[nodiscard]] bool is_finished() const noexcept { return is_finished_; }

  // For connection_flow.
  void on_confirmed() const noexcept;
  void stop_at_fence() noexcept { pause(pause_reason::fence); }
  void pass_fence(instant now) {
    if (is_paused_for(pause_reason::fence)) resume(pause_reason::fence, now);
  }
  void on_round_trip(duration measured) noexcept { compression_.on_round_trip(measured); }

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
  void on_finished() final { is_finished_ = true; }
  void on_flow(const protocol::flow_op&, instant now) override;
  void on_interest_sent(instant now) override;
  [[nodiscard]] bool accepts_interest(std::string_view subject) const override;
  [[nodiscard]] bool permits(std::string_view subject, link_direction) const final;
  [[nodiscard]] bool may_trace_to(std::string_view destination) const override;
  void append_interest_line(std::string& lines, std::string_view account,
                            const announcement&) const override;

  virtual void on_greeting_timeout(instant now);
  /// The peer must log in before anything else.
  [[nodiscard]] bool expects_connect() const noexcept {
    return dial_ == 0 && !has_sent_connect_ && flow_.rules.route.login_required;
  }
  void register_data_connection(const route_peer&, instant now);
  /// Sends the greeting of a data connection. returns: false if another server has answered.
  [[nodiscard]] bool greet_expected_server(std::string_view info_json, instant now);
  /// Lets the registered peer go on.
  void admit(const route_peer&, instant now);
  /// Passes an INFO on. After the first one the peer waits for the decision.
  void tell_info(std::string_view json, instant now);
  /// This server's INFO line, with its offers of compression and FLOW.
  [[nodiscard]] std::string own_info_line() const;
  /// Sends what had to wait for the decision about compression.
  void finish_greeting(instant now);

  routes& routes_;
  std::uint64_t dial_;
  instant start_;
  greeting_timer greeting_timer_{*this};
  std::string peer_id_;
  std::string peer_name_;
  std::string implied_info_;         ///< what the CONNECT says of the peer, until its first INFO
  std::string expected_server_;      ///< see expect_server()
  std::string held_greeting_;        ///< waits for the INFO of that server
  protocol::flow_offer own_offer_;   ///< empty without FLOW; a reload does not change it
  protocol::flow_offer peer_offer_;  ///< empty unless both ends offer FLOW
  std::unique_ptr<connection_flow> extension_;
  bool is_data_ = false;
  bool is_finished_ = false;
  bool has_sent_connect_ = false;
  bool has_sent_info_ = false;
  bool is_greeting_delayed_ = false;
  bool is_greeting_withheld_ = false;
};

/// returns: the open route or gateway with this id, or null.
[[nodiscard]] route_session* find_route(const connection_index&, std::uint64_t id) noexcept;

}  // namespace wirebird::broker
