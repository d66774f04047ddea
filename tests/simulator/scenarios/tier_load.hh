#pragma once

#include "tests/simulator/options.hh"

#include <map>

namespace wirebird::simulator {

/// Clients that saturate one cluster. They take the nodes in turn, and on each node the workers
/// that are not kept for links, so the members of a queue group are on different workers.
struct tier_load {
  enum class traffic : std::uint8_t {
    ticks,     ///< as in `wirebird bench`, with two publishers for each worker
    jobs,      ///< likewise
    requests,  ///< each worker has one responder of a queue group, and requesters that await it
    large,     ///< jobs of 8 KiB for one queue group
  };
  traffic kind = traffic::jobs;
  unsigned nodes = 1;
  unsigned workers = 1;
  unsigned connections_per_peer = 0;  ///< 0 stands for `auto`
  duration line_transfer = 100ns;     ///< see node_options
  duration warm_up = 3ms;
  duration length = 3ms;
  bool places_randomly = false;  ///< on each node, as a fixed RSS hash does
  bool has_local_groups = false;
};

/// What one worker has done in the measured time.
struct worker_figures {
  unsigned node = 0;
  unsigned worker = 0;
  std::size_t links = 0;
  double busy = 0;  ///< the part of the time that its work took, without the overhead of polling
  std::map<std::string, double> costs{};     ///< parts of that work, by the cost model's names
  std::map<std::string, double> messages{};  ///< per second, by source and by destination
};

struct tier_figures {
  double rate = 0;  ///< published messages, or answered requests, per second
  double mean_busy = 0;
  /// The highest part of the time in which the line of one node's lane clock was moving.
  double clock_use = 0;
  std::uint64_t ring_drops = 0;
  worker_figures busiest{};
};

/// A message that is lost fails the simulation.
[[nodiscard]] tier_figures measure(const tier_load&);

}  // namespace wirebird::simulator
