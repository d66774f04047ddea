#include "control/daemon/plane/gateway_view.hh"

namespace wirebird::control {

gateway_settings gateway_settings::parse(const std::string& json) {
  auto parsed = protocol::plane::read_settings<gateway_settings>(json);
  const std::vector<std::string>& pairs = parsed.remote_urls;
  // All clusters can share one list, so it may name this one.
  for (std::size_t i = 0; i + 1 < pairs.size(); i += 2)
    if (pairs[i] != parsed.name) parsed.remotes[pairs[i]].push_back(host_port::parse(pairs[i + 1]));
  return parsed;
}

}  // namespace wirebird::control
