#include "control/daemon/services/settings.hh"

#include <algorithm>

namespace wirebird::control {

services_settings services_settings::parse(const std::string& json) {
  auto made = protocol::plane::read_settings<services_settings>(json);
  const auto server = protocol::plane::read_settings<protocol::plane::server_settings>(json);
  made.max_control_line = server.max_control_line;
  made.account = server.services_account;
  made.logs_in = made.has_gateway || !server.auth_required || !made.user.empty() ||
                 !made.password_file.empty() || !made.token_file.empty();
  made.timeout = std::min(made.timeout, std::chrono::nanoseconds::max() / 2);  // the time is added
  return made;
}

}  // namespace wirebird::control
