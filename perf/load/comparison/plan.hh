// The loads of a comparison, and the time that each run gets.
#pragma once

#include "perf/load/option_rules.hh"
#include "perf/load/options.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::load {

struct planned_load {
  std::string id;  ///< in JSON and in file names
  std::string title;
  run_mode mode = run_mode::throughput;
  std::size_t size_bytes = 128;
  double rate = 0;                    ///< of a step of the latency ladder
  std::uint32_t waiting_clients = 0;  ///< of a JetStream load; 0: a bulk load

  [[nodiscard]] bool is_jetstream() const { return (bit(mode) & storing) != 0; }
  [[nodiscard]] std::uint32_t jetstream_clients() const { return std::max(waiting_clients, 1U); }
  [[nodiscard]] bool is_ladder_step() const { return mode == run_mode::latency; }
  [[nodiscard]] bool is_fanout() const { return mode == run_mode::fanout; }
};

struct run_times {
  nanoseconds warm_up = 0;
  nanoseconds duration = 0;
  double total_seconds = 0;  ///< of the whole comparison, as an estimate
};

/// returns: the loads that --loads selects. The ladder's steps have rising rates.
[[nodiscard]] std::vector<planned_load> plan_loads(const options&);
/// Divides three minutes among the runs, unless the options give the times.
[[nodiscard]] run_times plan_times(const options&, const std::vector<planned_load>&);
/// `server`: the options of the comparison, after prepare_access() for one server.
/// `addresses_max`: the longest list of all contenders, so that each gets the same clients.
[[nodiscard]] options options_for(const planned_load&, const run_times&, options server,
                                  std::size_t addresses_max);

}  // namespace wirebird::load
