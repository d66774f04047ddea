// The workloads of perf/message_path with mixed traffic.
#pragma once

#include "perf/load/mixed/traffic.hh"

#include <cstddef>
#include <span>
#include <string_view>

namespace wirebird::broker {

struct mixed_workload {
  /// Counted messages. In the set-up, twice as many for each worker of a node warm the caches up.
  static constexpr std::size_t messages = 40'000;

  std::string_view name;
  load::traffic_kind kind = load::traffic_kind::ticks;
  std::size_t workers = 1;  ///< of each node
  /// With two, publishers are on one and subscribers on the other. With more, both are spread.
  std::size_t nodes = 1;
  unsigned connections = 1;  ///< of each route
  bool is_pedantic = false;
  bool is_restricted = false;  ///< clients are in an account and have four publish rules
  bool has_churn = false;      ///< one SUB and one UNSUB accompany each write of a publisher
};

[[nodiscard]] std::span<const mixed_workload> mixed_workloads();
/// Aborts unless every delivery is right.
void run_mixed(const mixed_workload&, bool only_set_up);

}  // namespace wirebird::broker
