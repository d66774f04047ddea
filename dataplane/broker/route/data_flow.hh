#pragma once

#include "dataplane/broker/route/connection_flow.hh"
#include "protocol/route/info.hh"

namespace wirebird::broker {

/// The part of the FLOW protocol that only a data connection has. The connection reports its state
/// to the route's data_dispatch, keeps messages behind the route's interest with fences, and ends
/// together with the route.
class data_flow final : public connection_flow {
 public:
  /// `destination` is the number of the connection's link_peer.
  data_flow(const collaborators&, std::uint64_t destination, const protocol::flow_offer& of_peer,
            instant now);

  void before_messages(const publisher_ref&) override;
  void on_closed(close_reason, instant now) override;
  void on_signal(const crossing::route_signal&, instant now) override;
  void run(instant now) override;

 private:
  /// Only wakes the worker, which then calls run().
  struct wake_up final : ::wirebird::timer {
    void on_timer(instant) override {}
  };

  [[nodiscard]] bool on_fence_line(const protocol::flow_op&) override;
  void on_silence(bool is_silent) override { is_silent_ = is_silent; }
  void on_leaving() override { is_leaving_ = true; }
  void on_heartbeat(duration silence, instant now) override;

  void report(crossing::data_state, instant now);
  void send_fence(instant now);
  void reach(std::uint64_t fence, instant now);

  std::uint64_t destination_;
  protocol::flow_offer peer_;
  unsigned route_worker_;
  std::uint64_t fenced_changes_ = 0;  ///< route_table::interest_version() at the last fence
  std::uint64_t sent_fence_ = protocol::flow_message_fence;
  std::uint64_t late_workers_ = 0;   ///< for the next fence; see route_signal
  std::uint64_t awaited_fence_ = 0;  ///< of the peer's last AFTER
  std::uint64_t reached_fence_ = 0;  ///< of the peer's last MARK that all workers have passed
  duration fence_wait_{};
  duration shared_silence_{};  ///< the part of the present silence in which the route was silent
  instant route_ended_at_ = never;
  wake_up route_settled_;
  crossing::data_state reported_{};
  bool is_silent_ = false;
  bool is_leaving_ = false;
};

}  // namespace wirebird::broker
