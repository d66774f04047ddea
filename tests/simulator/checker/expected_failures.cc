#include "tests/simulator/checker/checker.hh"

namespace wirebird::simulator {

/// A test that is named here must violate the rule, so the fix of a fault has to delete its row.
std::vector<expected_failure> expected_failures() {
  return {};
}

}  // namespace wirebird::simulator
