// The results of a comparison for other programs.
#pragma once

#include "perf/load/comparison/rows.hh"

#include <string>
#include <vector>

namespace wirebird::load {

[[nodiscard]] std::string json_of(const comparison&, const std::vector<table_row>&);

/// returns: HdrHistogram's percentile distribution (.hgrm), with values in microseconds.
[[nodiscard]] std::string percentile_file_of(const histogram&);

}  // namespace wirebird::load
