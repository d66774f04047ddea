#pragma once

#include "control/daemon/tier/roster.hh"

#include <cstddef>
#include <string>

namespace wirebird::control::tier {

/// The client of the monitoring port that asks.
struct viewer {
  std::string address;
  bool is_operator = false;  ///< it came through the admin socket
  bool has_logged_in = false;
};

/// Whether the viewer may see the details of a node. A server shows through this one only what its
/// own monitoring port would show: its `monitor_allow` decides, and without one a server whose port
/// is off or on loopback admits only viewers on this machine. A server with a login also admits
/// only viewers that have logged in here.
[[nodiscard]] bool admits(const roster&, const node&, const viewer&);

/// returns: the JSON of /tierz. `with_auth`: the busiest clients have their user names.
[[nodiscard]] std::string render_tierz(const roster&, const viewer&, moment now, bool with_auth);
/// returns: JSON as of /historyz, for a server that does not keep a history itself.
[[nodiscard]] std::string render_observed_history(const node&, std::size_t seconds, moment now);

}  // namespace wirebird::control::tier
