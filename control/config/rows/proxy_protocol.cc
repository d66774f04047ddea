#include "control/config/rows/proxy_protocol.hh"

#include "control/config/rows/address.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

bool is_every_address(const std::string& network) {
  const auto parsed = parse_interface_address(network);
  return parsed && parsed->prefix_length == 0;
}

}  // namespace

void read_trusted_senders(reading& to, const entry& one) {
  to.into.proxy_protocol_trusted =
      read_networks(to, one, "proxy_protocol_trusted", "send PROXY headers to the client port");
}

result<> check_proxy_protocol(const options& run) {
  for (const auto& [name, is_on] :
       {std::pair{"monitor_proxy_protocol", run.monitor.proxy_protocol},
        std::pair{"websocket proxy_protocol", run.websocket.proxy_protocol},
        std::pair{"mqtt proxy_protocol", run.mqtt.proxy_protocol},
        std::pair{"services proxy_protocol", run.services.proxy_protocol}})
    if (is_on && run.proxy_protocol_trusted.empty())
      return std::unexpected(
          std::string(name) +
          " needs proxy_protocol_trusted, the networks of the load balancers: otherwise every "
          "client could choose its own address");
  if (run.monitor.proxy_protocol && !std::ranges::all_of(run.control.allow, is_every_address) &&
      std::ranges::any_of(run.proxy_protocol_trusted, is_every_address))
    return std::unexpected(
        "proxy_protocol_trusted contains every address, so with monitor_proxy_protocol any "
        "client could claim an address of monitor_allow: list only the load balancers");
  return {};
}

}  // namespace wirebird::config
