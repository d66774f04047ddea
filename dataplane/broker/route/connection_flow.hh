#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/back_pressure/paced_link.hh"
#include "dataplane/broker/link_pacing/inbound_pacing.hh"
#include "dataplane/broker/link_pacing/outbound_pacing.hh"
#include "dataplane/broker/types/close_reason.hh"
#include "dataplane/broker/types/route_events.hh"
#include "dataplane/crossing/records.hh"

#include <cstdint>

namespace wirebird::broker {

class route_session;
class route_table;
class routes;

/// The FLOW protocol (protocol/route/FLOW.md) on one registered connection to a Wirebird server.
/// This class has what a route and its data connections share: pacing and heartbeats.
class connection_flow : public paced_link, private timer {
 public:
  struct collaborators {
    route_session& session;
    routes& host;
    route_table& table;
    unsigned worker;
    unsigned route;  ///< the number of the route
  };

  explicit connection_flow(const collaborators&) noexcept;
  ~connection_flow() override = default;

  /// This end is ready for messages. Sends the first heartbeat.
  void start(instant now);
  void on_line(const protocol::flow_op&, instant now);
  /// The server shuts down, and closes the connection next.
  void leave();
  virtual void on_closed(close_reason, instant now);
  /// Another connection of the same route has sent this signal.
  virtual void on_signal(const crossing::route_signal&, instant now) = 0;
  /// Once per iteration while the connection is open.
  virtual void run(instant now) = 0;
  /// Both ends have registered the connection and have sent their interest.
  [[nodiscard]] bool is_confirmed() const noexcept { return has_sync_ && has_ack_; }
  /// Whether the route is still open, as far as this worker knows.
  [[nodiscard]] bool has_route() const noexcept;
  [[nodiscard]] protocol::plane::route_flow_record summary() const noexcept;

  void before_messages(const publisher_ref& from) override { outbound_.before_messages(from); }
  void after_messages(const publisher_ref& from, instant now) final {
    outbound_.after_messages(from, now);
  }
  void stop_publisher(std::uint64_t at_peer, const laggard& behind, instant now) final {
    inbound_.stop_publisher(at_peer, behind, now);
  }
  void show_pace(std::uint64_t at_peer, std::uint64_t subscriber_id, std::uint64_t rate,
                 instant now) final {
    inbound_.show_pace(at_peer, subscriber_id, rate, now);
  }

 protected:
  static constexpr duration heartbeat_interval = std::chrono::milliseconds(250);

  /// Handles MARK or AFTER. returns: false if the line is wrong for this connection.
  [[nodiscard]] virtual bool on_fence_line(const protocol::flow_op&) = 0;
  virtual void on_silence(bool is_silent) = 0;
  /// One of the two servers shuts down.
  virtual void on_leaving() = 0;
  /// The peer has sent nothing for the given time.
  virtual void on_heartbeat(duration silence, instant now) = 0;

  [[nodiscard]] duration round_trip() const noexcept { return outbound_.window().round_trip(); }
  /// Closes the connection at the deadline, unless it has ended by then.
  void close_at(instant deadline, close_reason);

  collaborators with_;
  std::uint64_t route_id_;  ///< the connection id of the route

 private:
  void on_timer(instant now) final;
  [[nodiscard]] bool apply(const protocol::flow_op&, instant now);
  void set_silence(duration);

  outbound_pacing outbound_;
  inbound_pacing inbound_;
  duration silence_{};  ///< counted in heartbeats, so a stall of this worker adds only one
  std::optional<close_reason> closes_for_;
  bool has_sync_ = false;
  bool has_ack_ = false;
};

}  // namespace wirebird::broker
