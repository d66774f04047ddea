#pragma once

#include "control/config/options.hh"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::config {

/// The options of a configuration file; variables have the text `"secret"`. A file with errors
/// fails the test.
[[nodiscard]] options options_of(const std::string& file);

/// One option alone in a file, with a value that is not its default.
struct sample {
  std::string option;  ///< for messages
  std::string file;
};
/// One for each row that has a value to print.
[[nodiscard]] std::vector<sample> all_samples();

}  // namespace wirebird::config
