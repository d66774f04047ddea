#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/net/neighbours.hh"
#include "dataplane/net/router_list.hh"

namespace wirebird::net {

/// Finds out which IPv6 routers answer, while there is more than one to choose from. The routers
/// are asked even without traffic, so that every worker knows of a failure before its next client
/// arrives, and notices when a router returns. Part of a link, on its worker.
class router_watch final : private timer {
 public:
  /// All outlive it.
  router_watch(router_list& routers, neighbours& table, timer_wheel& timers) noexcept
      : routers_(routers), table_(table), timers_(timers) {}

  /// As router_list::offer().
  void on_advertisement(const ip_address& router, int preference, duration lifetime,
                        instant now) noexcept;

 private:
  void on_timer(instant now) override;

  router_list& routers_;
  neighbours& table_;
  timer_wheel& timers_;
};

}  // namespace wirebird::net
