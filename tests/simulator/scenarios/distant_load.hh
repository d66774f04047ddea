#pragma once

#include "tests/simulator/options.hh"

namespace wirebird::simulator {

/// Distant publishers beside local ones, on one worker that reads about 1.2 GB/s. They publish
/// messages of 1 KiB without subscribers, after the distant ones have received some large replies.
struct distant_load {
  duration round_trip = 600us;
  duration added_round_trip{};  ///< the path becomes longer after the replies
  std::size_t distant_publishers = 1;
  std::size_t local_publishers = 1;
  std::uint64_t local_bytes_per_second = 200'000'000;  ///< of each; 0: as fast as it can
  std::uint64_t gigabits = 25;                         ///< of the server's link
  bool has_quiet_client = false;
  bool limits_rings = true;  ///< false: every connection has a whole window
  unsigned slowdown = 3;     ///< of the worker; with 1 it reads three times as much
};

/// The mean rate of one publisher of each group, in bytes per second.
struct distant_figures {
  double distant_rate = 0;
  double local_rate = 0;
  std::uint64_t ring_drops = 0;
};

[[nodiscard]] distant_figures measure(const distant_load&);
/// returns: the mean receive window of the first distant publisher once it has had time to grow.
[[nodiscard]] std::uint64_t measure_window(const distant_load&);

}  // namespace wirebird::simulator
