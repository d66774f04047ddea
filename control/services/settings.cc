#include "control/services/settings.hh"

#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>

namespace wirebird::control {

services_settings services_settings::parse(const std::string& json) {
  services_settings made;
  const std::array<protocol::json_member, 12> members{{
      {"services", &made.is_on},
      {"services_gateway", &made.has_gateway},
      {"services_user", &made.user},
      {"services_password_file", &made.password_file},
      {"services_token_file", &made.token_file},
      {"services_timeout", &made.timeout_ns},
      {"services_max_body", &made.max_body},
      {"services_max_memory", &made.max_memory},
      {"services_max_connections", &made.max_connections},
      {"services_max_requests", &made.max_requests},
      {"services_proxy_allow", &made.proxy_allow},
      {"max_control_line", &made.max_control_line},
  }};
  static_cast<void>(protocol::read_json_object(json, members));
  made.timeout_ns = std::min<std::uint64_t>(made.timeout_ns, INT64_MAX / 2);  // the time is added
  return made;
}

}  // namespace wirebird::control
