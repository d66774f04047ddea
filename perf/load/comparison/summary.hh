// The result of a comparison in a few sentences.
#pragma once

#include "perf/load/comparison/rows.hh"

#include <string>
#include <vector>

namespace wirebird::load {

/// returns: a line each for the winners of each kind of row, the rows that are not ranked, how the
/// contenders' set-ups differ, and what the comparison leaves open about JetStream.
[[nodiscard]] std::vector<std::string> summary_of(const comparison&, const std::vector<table_row>&);

}  // namespace wirebird::load
