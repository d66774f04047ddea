// The results of a comparison for other programs.
#pragma once

#include "perf/load/comparison/rows.hh"
#include "protocol/json_writer.hh"

#include <string>
#include <vector>

namespace wirebird::load {

[[nodiscard]] std::string json_of(const comparison&, const std::vector<table_row>&);

/// returns: a line for each server in each row.
[[nodiscard]] std::string csv_of(const comparison&, const std::vector<table_row>&);
/// Adds the array `nodes` to the object of a server.
void add_nodes(protocol::json_text&, const compared_server&);

/// returns: HdrHistogram's percentile distribution (.hgrm), with values in microseconds.
[[nodiscard]] std::string percentile_file_of(const histogram&);

}  // namespace wirebird::load
