#include "tests/simulator/checker/checker.hh"

namespace wirebird::simulator {

/// A test that is named here must violate the rule, so the fix of a fault has to delete its row.
std::vector<expected_failure> expected_failures() {
  return {
      {"latency.subscribers_fill_the_wire", "latency", "nothing limits the bytes in the send ring"},
      {"latency.publishers_fill_the_receive_ring", "no ring drops",
       "receive windows promise more than the ring holds"},
  };
}

}  // namespace wirebird::simulator
