// The directory for the files of one run.
//
// Invariant: it never has files of two runs. This object locks it against another run, and removes
// the files of an earlier one before it writes its own. It touches no other file.
#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "perf/load/comparison/plan.hh"
#include "perf/load/options.hh"

#include <string>
#include <vector>

namespace wirebird::load {

inline constexpr const char* results_file = "results.json";
inline constexpr const char* page_file = "report.html";
inline constexpr const char* table_file = "results.csv";

/// returns: such as A-latency-1000.hgrm. The name of a closed loop's file says what it has.
[[nodiscard]] std::string percentile_file_name(char server, const planned_load&);

class output_directory {
 public:
  /// Takes the directory of --output, or creates one below the current directory. This comes before
  /// the first load, so that no measurement is wasted. throws: start_error.
  explicit output_directory(const options&);

  [[nodiscard]] std::string path_of(const std::string& file) const { return path_ + "/" + file; }
  /// The earlier run stays until this call, so a command that fails before loses nothing.
  /// throws: start_error.
  void remove_earlier_run() const;

 private:
  void find_earlier_run();

  std::string path_;
  owned_descriptor lock_;
  std::vector<std::string> earlier_files_;  ///< results.json, which lists the others, is the last
};

}  // namespace wirebird::load
