#pragma once

#include "tests/support/scratch_folder.hh"

#include <fstream>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <sys/types.h>

namespace wirebird::support {

/// Gets each fault when its process is checked. By default the running GoogleTest case fails.
extern std::function<void(const std::string&)> on_process_fault;

/// Finds the crashes, sanitizer reports and leftovers of one child process and its descendants.
/// tests/harness/faults.py does the same for the Python tests, and describes the sources. Only for
/// the main thread.
class process_faults {
 public:
  /// Makes this program the subreaper of its descendants.
  process_faults();

  /// returns: "NAME=value" for each sanitizer: the first such entry of `environment`, extended so
  /// that each finding aborts the process and leaves a report for this object.
  [[nodiscard]] std::vector<std::string> sanitizer_options(
      const std::vector<std::string>& environment) const;

  /// Notes the descendants and the log files of the running process. Call it before each signal.
  void observe(pid_t);
  /// Declares the end of a descendant. requires: it still runs.
  void expect_end_of(pid_t);

  /// Waits until the observed descendants have ended, for `patience_ms` at most.
  /// requires: the process has ended. `output`: what it has written.
  [[nodiscard]] std::vector<std::string> collect(const std::string& output, int patience_ms);

 private:
  void check_descendants(std::vector<std::string>& faults, int patience_ms);
  void check_reports(std::vector<std::string>& faults) const;
  void check_log(std::vector<std::string>& faults, const std::string& text);

  scratch_folder reports_;
  std::map<pid_t, std::string> descendants_;  ///< with their names
  std::set<pid_t> killed_;
  std::map<std::string, int> expected_ends_;               ///< by the name of the child
  std::map<std::pair<dev_t, ino_t>, std::ifstream> logs_;  ///< besides its output
};

[[nodiscard]] bool is_crash_signal(int number);
/// The file name of the executable of a running process; otherwise empty.
[[nodiscard]] std::string program_of(pid_t);
/// Parents come before their children.
[[nodiscard]] std::vector<pid_t> descendants_of(pid_t);

}  // namespace wirebird::support
