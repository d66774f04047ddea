#pragma once

#include "control/config/file/value.hh"
#include "control/config/rows/option.hh"

#include <span>
#include <string>
#include <vector>

namespace wirebird::config {

/// A flag that was given, with its value.
struct given_flag {
  const option* which;
  value content;
};

struct parsed_flags {
  std::vector<given_flag> given;   ///< in order
  std::vector<std::string> words;  ///< from the first word that is no flag
  std::string error;               ///< Go's sentence for the first wrong flag; else empty
  std::string similar_flag;        ///< what an unknown flag probably misspells; else empty
};

/// Reads flags as Go's `flag` package does, since operators and client test suites write them so:
/// `-x` and `--x` are the same, values follow as the next word or after `=`, booleans stand alone
/// or take `=true|false`, numbers may have a base (`0x10`), reading stops at the first word that
/// is no flag.
[[nodiscard]] parsed_flags parse_flags(std::span<const char* const> arguments);

}  // namespace wirebird::config
