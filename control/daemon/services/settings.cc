#include "control/daemon/services/settings.hh"

#include "protocol/plane/settings.hh"

#include <algorithm>

namespace wirebird::control {

services_settings services_settings::parse(const std::string& json) {
  services_settings made;
  namespace keys = protocol::plane::keys;
  const auto wanted = {
      keys::services.into(made.is_on),
      keys::services_gateway.into(made.has_gateway),
      keys::services_user.into(made.user),
      keys::services_password_file.into(made.password_file),
      keys::services_token_file.into(made.token_file),
      keys::services_timeout.into(made.timeout_ns),
      keys::services_max_body.into(made.max_body),
      keys::services_proxy_senders.into(made.proxy_senders),
      keys::services_max_memory.into(made.max_memory),
      keys::services_max_connections.into(made.max_connections),
      keys::services_max_requests.into(made.max_requests),
      keys::services_proxy_allow.into(made.proxy_allow),
      keys::services_cors_origins.into(made.cors_origins),
      keys::services_prefix.into(made.prefix),
      keys::services_header_names.into(made.header_names),
      keys::services_utf8_headers.into(made.utf8_headers),
      keys::services_route_prereleases.into(made.route_prereleases),
      keys::services_keep_cookie_paths.into(made.keep_cookie_paths),
      keys::services_keep_redirect_urls.into(made.keep_redirect_urls),
      keys::services_no_via.into(made.no_via),
      keys::max_control_line.into(made.max_control_line),
  };
  protocol::plane::read_settings(json, wanted);
  made.timeout_ns = std::min<std::uint64_t>(made.timeout_ns, INT64_MAX / 2);  // the time is added
  return made;
}

}  // namespace wirebird::control
