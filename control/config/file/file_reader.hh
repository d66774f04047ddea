#pragma once

#include "control/config/file/expansion.hh"
#include "control/config/file/value.hh"
#include "dataplane/base/result.hh"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::config {

/// Where configuration text and variables come from; a test hands in its own.
struct sources {
  /// returns: the text of the file, or why it cannot be read, in the system's words.
  std::function<result<std::string>(const std::string& path)> open;
  std::function<std::optional<std::string>(const std::string& name)> environment;
  bounds most = {};
  /// Uses the first value of a variable that has more text, as nats-server does. Only for reading
  /// the configuration of another program.
  bool cuts_variables = false;
};
/// The file system and this process's environment. `may_wait`: a FIFO is read as well, which takes
/// as long as its writer likes.
[[nodiscard]] sources system_sources(bool may_wait = true);

struct read_result {
  map content;
  std::string error;                 ///< nats-server's words for the first fault; else empty
  std::vector<std::string> notes{};  ///< warnings for the log
};

/// Reads a configuration file and what it includes into a tree; variables are replaced. Knows no
/// option. The grammar is nats-server 2.9.10's, quirks included; docs/compatibility.md says where
/// this reader is stricter.
[[nodiscard]] read_result read_configuration(const std::string& path, const sources&);

}  // namespace wirebird::config
