#pragma once

#include "control/config/file/value.hh"
#include "control/config/flags/go_flags.hh"
#include "control/config/options.hh"

#include <span>
#include <string>
#include <vector>

namespace wirebird::config {

/// The options that a file and flags come to.
struct resolved {
  options run;
  std::vector<std::string> errors;     ///< of single options
  std::vector<std::string> warnings;   ///< nats-server prints them and starts
  std::vector<std::string> conflicts;  ///< between options: the start fails, a check passes
  std::vector<std::string> refusals;   ///< of unsafe settings, each with its cure
  bool has_written_idle = false;       ///< the file or a flag gives `idle`
};

/// Flags override the file, and the file overrides the defaults. Both are read by the same rows.
[[nodiscard]] resolved resolve(const map& file, std::span<const given_flag> flags = {});

}  // namespace wirebird::config
