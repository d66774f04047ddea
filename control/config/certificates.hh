#pragma once

#include "control/config/file/file_reader.hh"
#include "control/config/options.hh"

#include <string>
#include <vector>

namespace wirebird::config {

/// Reads the files of every block `tls` and makes the contexts of the listeners. returns:
/// complaints, in nats-server's words.
[[nodiscard]] std::vector<std::string> load_certificates(options&, const sources&);

}  // namespace wirebird::config
