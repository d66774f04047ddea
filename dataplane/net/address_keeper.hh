#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/net/gateway_watch.hh"
#include "dataplane/net/router_watch.hh"
#include "dataplane/net/transmitter.hh"

#include <array>
#include <atomic>
#include <cstdint>

namespace wirebird::net {

/// Another host says that an address of ours is its own.
struct address_conflict {
  ip_address address;
  mac_address claimant;  ///< all zeros while there was none
};

/// Speaks ARP (RFC 826, RFC 5227) and neighbour discovery (RFC 4861): announces our addresses,
/// answers for them, defends them, and learns where neighbours and routers are. It only learns from
/// a frame that another worker answers (frame_marks::is_for_reading). Part of a link, on its
/// worker.
class address_keeper final : private timer {
 public:
  /// All outlive it.
  address_keeper(address_plan& plan, transmitter& out, timer_wheel& timers,
                 counters& counts) noexcept
      : plan_(plan), out_(out), timers_(timers), counts_(counts) {}

  /// As link::announce().
  void announce(instant now) noexcept;
  /// The frame begins behind its Ethernet header.
  void on_arp(frame&&, instant now) noexcept;
  /// `from`: the frame's source. requires: is_discovery() of the packet's type.
  void on_discovery(const ipv6_packet&, const mac_address& from, const frame_marks&,
                    instant now) noexcept;

  /// Passes answers and router advertisements to `watch` from now on.
  void inform(gateway_watch& watch) noexcept { gateways_ = &watch; }

  /// Any thread.
  [[nodiscard]] address_conflict last_conflict() const noexcept;

 private:
  void on_timer(instant) override { send_announcements(); }
  void send_announcements() noexcept;
  void claim(const ip_address& ours) noexcept;
  void report_groups() noexcept;
  void on_solicitation(const discovery_message&, const known_path& back, const frame_marks&,
                       instant now) noexcept;
  void on_conflict(const local_address&, const mac_address& claimant, instant now) noexcept;
  void remember(const ip_address&, const mac_address&, instant now) noexcept;

  address_plan& plan_;
  transmitter& out_;
  timer_wheel& timers_;
  counters& counts_;
  router_watch routers_{plan_.routers(), out_.table(), timers_};
  gateway_watch* gateways_ = nullptr;
  rate_limit reports_{listener_reports};
  std::array<instant, addresses_max> next_defence_{};  ///< in the order of the plan
  std::atomic<std::uint64_t> conflict_{0};  ///< the claimant's octets, and a place in the plan
};

}  // namespace wirebird::net
