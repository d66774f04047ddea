#pragma once

#include "dataplane/base/result.hh"

#include <cstddef>
#include <string>
#include <string_view>

namespace wirebird::agent::ocsp {

/// A missing file counts as empty.
result<std::string> read_stored_file(const std::string& path, std::size_t bytes_max);
/// Creates the directory, and replaces the file in one step.
result<> write_stored_file(const std::string& path, std::string_view content);

}  // namespace wirebird::agent::ocsp
