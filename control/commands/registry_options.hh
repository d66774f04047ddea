#pragma once

#include "control/commands/command_line.hh"
#include "control/registry/types.hh"

#include <string>
#include <vector>

namespace wirebird::commands {

/// The options that name etcd and Consul, and the logins there.
class registry_options {
 public:
  /// This object must outlive the parsing.
  void add_to(command_line&);
  /// Throws a failure for malformed values.
  [[nodiscard]] control::discovery_settings settings() const;

 private:
  std::vector<std::string> etcd_, consul_;
  control::discovery_settings others_;
};

/// `texts`: each `host:port`, perhaps as a URL with `http://`. Throws a failure for another form.
[[nodiscard]] std::vector<control::host_port> addresses_of(const std::vector<std::string>& texts);

}  // namespace wirebird::commands
