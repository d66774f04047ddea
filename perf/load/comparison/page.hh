// The HTML page of a comparison. It has no scripts, and loads no other file.
#pragma once

#include "perf/load/comparison/rows.hh"
#include "perf/load/comparison/table.hh"

#include <string>
#include <vector>

namespace wirebird::load {

[[nodiscard]] std::string page_of(const comparison&, const std::vector<table_row>&,
                                  const table_texts&);

}  // namespace wirebird::load
