#include "control/daemon/services/settings.hh"

#include <algorithm>

namespace wirebird::control {

services_settings services_settings::parse(const std::string& json) {
  auto made = protocol::plane::read_settings<services_settings>(json);
  made.max_control_line =
      protocol::plane::read_settings<protocol::plane::server_settings>(json).max_control_line;
  made.timeout = std::min(made.timeout, std::chrono::nanoseconds::max() / 2);  // the time is added
  return made;
}

}  // namespace wirebird::control
