#pragma once

#include "control/config/options.hh"

#include <string>

namespace wirebird::config {

/// All options as one configuration file, in the order of the rows. The same options give the same
/// text, and the text gives the same options when it is read again. An option that is not set is a
/// comment. A variable such as `$PASSWORD` stands for each secret, so reading the text needs an
/// environment that has it.
[[nodiscard]] std::string effective(const options&);

/// The entries as a configuration file.
[[nodiscard]] std::string file_text(const map&);

}  // namespace wirebird::config
