#pragma once

#include "control/config/file/file_reader.hh"
#include "control/config/options.hh"

#include <string>

namespace wirebird::config {

/// Reads the operator tokens, takes the system account and the resolver from them where the file
/// names none, and checks that the other options suit operator mode.
/// returns: the first error, or an empty text.
[[nodiscard]] std::string load_operators(options&, const sources&);

}  // namespace wirebird::config
