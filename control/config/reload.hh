#pragma once

#include "control/config/options.hh"

#include <string>
#include <vector>

namespace wirebird::config {

/// What a reload would change.
struct reload_plan {
  std::string refusal;                ///< not empty: nothing changes, for this reason
  std::vector<std::string> changes;   ///< one line for the log each, in nats-server's words
  std::vector<std::string> warnings;  ///< that a start would log, unless they apply already
  std::vector<std::string> errors;    ///< for the log: a start would refuse the new configuration
  bool logins_change = false;         ///< other users, credentials, permissions, TLS or networks

  /// Adds a line for the log unless it is there.
  void add_change(const std::string& line);
  /// Refuses the reload, unless it is already refused for another reason.
  void refuse(std::string reason);
  /// Refuses the reload if the texts differ and nothing else has refused it.
  void refuse_change(const std::string& name, const std::string& now, const std::string& next);
};

/// Compares two configurations by the reload rule of each option. One change that is refused
/// refuses all, and so does a configuration that admits more because something is missing in it
/// (openness.hh).
[[nodiscard]] reload_plan plan_reload(const options& now, const options& next);

}  // namespace wirebird::config
