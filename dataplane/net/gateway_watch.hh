#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/net/address_plan.hh"
#include "dataplane/net/formats/icmpv6.hh"
#include "dataplane/net/transmitter.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace wirebird::net {

enum class gateway_state : std::uint8_t { unknown, answering, silent };

struct watched_gateway {
  ip_address address;
  mac_address mac{};  ///< from the last answer
  gateway_state state = gateway_state::unknown;
  instant since{};  ///< of the last answer; without any, of the start of the watch
  instant probe_at{};
  instant forget_at = never;
  unsigned unanswered = 0;
};

class gateway_observer {
 public:
  /// The gateway has become silent, or answers again after it was silent.
  virtual void on_gateway_changed(const watched_gateway&) noexcept = 0;

 protected:
  ~gateway_observer() = default;
};

/// Probes the gateways of a NIC with ARP or neighbour discovery, and reports those that do not
/// answer. The neighbour table cannot tell this: it asks only when a packet has to leave, and no
/// client reaches a server whose gateway is dead. The watch changes no route, and it keeps an IPv6
/// router that the routing has given up. Part of the link of a NIC's first worker, which gets a
/// copy of every answer. It allocates only in its constructor.
class gateway_watch final : private timer {
 public:
  /// Gateways of routes, and routers that advertise themselves. Further ones are not watched.
  static constexpr std::size_t configured_max = 72;
  static constexpr std::size_t advertised_max = 8;

  /// All outlive it.
  gateway_watch(const address_plan&, transmitter&, timer_wheel&, gateway_observer&, instant now);

  /// A host has answered a request of any worker.
  void on_answer(const ip_address&, const mac_address&, instant now) noexcept;
  /// Any valid message of neighbour discovery.
  void on_discovery(const discovery_message&, const ip_address& sender, const mac_address&,
                    instant now) noexcept;

  [[nodiscard]] std::span<const watched_gateway> all() const noexcept { return gateways_; }

 private:
  void on_timer(instant now) override;
  /// A lifetime of zero withdraws the router.
  void on_router_advertisement(const ip_address&, duration lifetime, instant now) noexcept;
  void probe(watched_gateway&, instant now) noexcept;
  void arm_for_next_probe() noexcept;

  const address_plan& plan_;
  transmitter& out_;
  timer_wheel& timers_;
  gateway_observer& observer_;
  std::vector<watched_gateway> gateways_;
  std::size_t configured_ = 0;  ///< the first ones
};

}  // namespace wirebird::net
