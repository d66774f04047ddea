#pragma once

#include "control/config/file/file_reader.hh"
#include "control/config/options.hh"

#include <string>
#include <vector>

namespace wirebird::config {

/// Reads the operator tokens, takes the system account and the resolver from them where the file
/// names none, and checks that the other options suit operator mode.
/// returns: the first error, or an empty text.
[[nodiscard]] std::string load_operators(options&, const sources&);

/// returns: the pinned accounts and the system account, sorted; empty if all accounts may log in.
[[nodiscard]] std::vector<std::string> admitted_accounts(const options&);

}  // namespace wirebird::config
