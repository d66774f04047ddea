// The mode report: puts the servers of saved runs side by side, as if one comparison had measured
// them.
#pragma once

#include "perf/load/comparison/results.hh"
#include "perf/load/options.hh"

#include <string>
#include <vector>

namespace wirebird::load {

struct saved_run {
  std::string directory;
  comparison results;
};

/// Loads are paired if they are the same built-in one, or have the same options. If each run has
/// only one load, these are paired whatever their options, and the result names the difference.
/// throws: start_error if the runs have no load in common, or too many servers.
[[nodiscard]] comparison merged(std::vector<saved_run>);

/// returns: whether all rows were measured without a fault. throws: start_error.
[[nodiscard]] bool report_saved_runs(const options&);

}  // namespace wirebird::load
