#pragma once

#include "perf/load/mixed/traffic.hh"
#include "perf/nic/client.hh"
#include "perf/nic/server.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <unordered_map>

namespace wirebird::bench {

/// Connects the clients to the server and moves their messages, one iteration of each worker at a
/// time. Time is simulated.
class workload {
 public:
  /// Returns when all clients have subscribed.
  explicit workload(const settings&);

  /// Runs until at least `count` more items are done: deliveries, requests or, without traffic,
  /// iterations of one worker. returns: how many were.
  std::uint64_t run(std::uint64_t count, bool is_measured);
  [[nodiscard]] const std::deque<server::core>& cores() noexcept { return server_.cores(); }

 private:
  void add_clients();
  void subscribe();
  void turn(bool is_measured);
  void drain(memory_nic&);
  void feed_publishers();
  void feed_requests();
  void repeat_ticks();
  void feed_ticks();
  [[nodiscard]] std::string body(std::size_t variant) const;

  const settings& settings_;
  std::size_t senders_;  ///< publishers or requesters; they come first among the clients
  instant now_ = instant{} + std::chrono::hours(1);
  const load::mixed_traffic ticks_{load::traffic_kind::ticks, "ticks"};
  server server_;
  std::deque<client> clients_;
  std::unordered_map<std::uint16_t, client*> by_port_;
  memory_nic::packet packet_;
  std::size_t published_bytes_ = 0;  ///< of one PUB
  std::uint64_t done_ = 0;
};

}  // namespace wirebird::bench
