#include "control/daemon/plane/gateway_view.hh"

namespace wirebird::control {

gateway_settings gateway_settings::parse(const std::string& json) {
  auto parsed = protocol::plane::read_settings<gateway_settings>(json);
  // All clusters can share one list, so it may name this one.
  for (const auto& [cluster, address] : parsed.remote_urls)
    if (cluster != parsed.name) parsed.remotes[cluster].push_back(host_port::parse(address));
  return parsed;
}

}  // namespace wirebird::control
