#pragma once

#include "tests/simulator/simulation.hh"

namespace wirebird::simulator {

/// Healthy clients of node 0, on a machine of their own. They pass 5,000 messages a second and log
/// in 100 times a second, until the simulation settles.
class probe {
 public:
  explicit probe(simulation&);

  /// Settles, prints the latencies and applies their bounds.
  void finish();

 private:
  simulation& sim_;
  std::vector<duration> deliveries_;
  std::vector<duration> logins_;
};

}  // namespace wirebird::simulator
