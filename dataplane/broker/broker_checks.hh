#pragma once

#include <cstddef>
#include <span>

namespace wirebird::broker {

class broker;

/// Verifies the invariants that no single class can: those of a connection's life
/// (dataplane/FLOW_CONTROL.md), and the sums of the memory budgets. The simulator calls these
/// functions. They change nothing, and check nothing in a build without assertions.
///
/// Each function returns the number of objects that it has visited, by which a caller can bound
/// the cost.
class invariant_checks {
 public:
  /// requires: the worker is between two iterations.
  static std::size_t verify_worker(broker&);
  /// Compares the heap charge of each account with what all workers of a server hold for it.
  /// requires: none of them is within an operation.
  static std::size_t verify_heap(std::span<broker* const> workers);

 private:
  class of_worker;
};

}  // namespace wirebird::broker
