#include "control/daemon/plane/gateway_view.hh"

#include "protocol/plane/settings.hh"

namespace wirebird::control {

gateway_settings gateway_settings::parse(const std::string& json) {
  namespace names = protocol::plane::keys;
  gateway_settings made;
  std::vector<std::string> pairs;
  const auto wanted = {
      names::gateway_name.into(made.name),
      names::gateway_host.into(made.host),
      names::gateway_port.into(made.port),
      names::gateway_advertise.into(made.advertise),
      names::gateway_url.into(made.url),
      names::gateway_remotes.into(pairs),
      names::gateway_auth_required.into(made.auth_required),
      names::gateway_tls.into(made.has_tls),
      names::gateway_rejects_unknown.into(made.rejects_unknown),
      names::gateway_auth_timeout.into(made.auth_timeout),
      names::gateway_tls_timeout.into(made.tls_timeout),
      names::gateway_connect_retries.into(made.connect_retries),
      names::gateway_backoff_max.into(made.backoff_max),
  };
  protocol::plane::read_settings(json, wanted);
  // All clusters can share one list, so it may name this one.
  for (std::size_t i = 0; i + 1 < pairs.size(); i += 2)
    if (pairs[i] != made.name) made.remotes[pairs[i]].push_back(host_port::parse(pairs[i + 1]));
  return made;
}

}  // namespace wirebird::control
