#pragma once

#include "tests/simulator/options.hh"

namespace wirebird::simulator {

/// Publishers, 32 subscribers and quiet clients of one node. Each group has a machine of its own,
/// and all wires have the same rate.
struct link_load {
  enum class traffic : std::uint8_t {
    ticks,    ///< as in `wirebird-bench mixed`
    fan_out,  ///< 1 KiB to every subscriber
    pairs,    ///< 16 B from each publisher to one subscriber
  };
  traffic kind = traffic::ticks;
  std::size_t publishers = 8;
  std::uint64_t gigabits = 10;
  node_options server{};
  std::size_t quiet_clients = 16;  ///< each sends a message to itself and awaits it
  std::size_t quiet_bytes = 16;
  /// Each publisher writes `burst_writes` times 32 kB at this interval; 0: as fast as it can.
  duration interval{};
  std::size_t burst_writes = 1;  ///< with more than one, all publishers write at the same moment
  duration publisher_delay = wire_options{}.delay;
  duration warm_up = 30ms;
  duration length = 60ms;
};

struct link_figures {
  duration median{};  ///< of the quiet round trips that ended after the warm-up
  duration p99{};
  duration longest{};
  duration longest_iteration{};
  double deliveries_per_second = 0;
  double delivered_gigabits = 0;  ///< of TCP payload in a second
  std::uint64_t ring_drops = 0;   ///< with those of the warm-up
};

[[nodiscard]] link_figures measure(const link_load&);

}  // namespace wirebird::simulator
