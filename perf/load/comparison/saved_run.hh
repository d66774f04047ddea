// The file from which `report` reads a run again. It has every round and the histograms, whereas
// results.json has only what the table shows.
#pragma once

#include "perf/load/comparison/results.hh"

#include <string>
#include <string_view>

namespace wirebird::load {

inline constexpr const char* saved_run_file = "rounds.json";

[[nodiscard]] std::string saved_text_of(const comparison&);
/// The text may come from anywhere. The result has safe texts, ids that are fit for the names of
/// files, bounded numbers, and one series for each load and server. throws: start_error.
[[nodiscard]] comparison comparison_in(std::string_view saved_text);

/// returns: the content of a file of a run's directory. throws: start_error.
[[nodiscard]] std::string read_result_file(const std::string& path);

}  // namespace wirebird::load
