#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/net/dhcp/client.hh"
#include "dataplane/net/transmitter.hh"

#include <atomic>

namespace wirebird::net {

/// What the worker that keeps a lease shows to the main thread.
struct lease_status {
  std::atomic<dhcp_state> state{dhcp_state::bound};
  std::atomic<bool> has_changed_lease{false};  ///< than those that the server started with
};

/// Runs a DHCP client that already has its lease. Part of the first worker's link.
class lease_keeper final : private timer {
 public:
  /// All references outlive it.
  lease_keeper(const dhcp_client& bound, lease_status&, transmitter&, packet_queue&, timer_wheel&,
               counters&) noexcept;

  /// requires: is_for_dhcp_client().
  void on_packet(const ipv4_view&, const frame_marks&, instant now) noexcept;
  void on_link_up(instant now) noexcept;

 private:
  void on_timer(instant now) override;
  void send(const dhcp_request&, instant now) noexcept;

  dhcp_client client_;
  const lease_terms lease_in_use_;
  lease_status& status_;
  transmitter& out_;
  packet_queue& queue_;
  timer_wheel& timers_;
  counters& counts_;
};

}  // namespace wirebird::net
