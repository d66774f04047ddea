// Where the results of a comparison go: the terminal, and the files of one directory.
#pragma once

#include "perf/load/comparison/output_directory.hh"
#include "perf/load/comparison/results.hh"
#include "perf/load/options.hh"

namespace wirebird::load {

/// Prints the table or JSON and the summary, and writes all files. throws: start_error.
void present(const comparison&, const output_directory&, const options&);

}  // namespace wirebird::load
