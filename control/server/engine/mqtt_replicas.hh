#pragma once

#include "control/config/options.hh"
#include "control/os/event_loop.hh"

#include <cstddef>
#include <future>
#include <map>
#include <string>

namespace wirebird::agent {

/// The number of addresses of each host in `routes`. A missing host counts as one.
using route_address_counts = std::map<std::string, std::size_t>;

/// returns: the replicas of a new MQTT stream. Gateways do not count, because all replicas of a
/// stream are in one cluster.
[[nodiscard]] std::size_t mqtt_stream_replicas(const config::options&, const route_address_counts&);

/// Resolves the hosts in `routes` if they decide the replicas of the MQTT streams. The name of a
/// headless service gains addresses as servers start, so the lookup is repeated, most often after
/// the number of routes has changed. Main thread; it never waits.
class route_address_counter {
 public:
  explicit route_address_counter(event_loop& loop) : loop_(loop) {}
  /// In each turn. `routes`: those that are up. returns: whether counts() has changed.
  [[nodiscard]] bool serve(const config::options&, std::size_t routes, instant now);
  [[nodiscard]] const route_address_counts& counts() const noexcept { return counts_; }

 private:
  route_address_counts counts_;
  event_loop& loop_;
  std::future<route_address_counts> lookup_;
  std::size_t routes_ = 0;
  duration pause_{};
  instant last_lookup_{};
};

}  // namespace wirebird::agent
