#include "dataplane/port/route_option.hh"

#include <string>

namespace wirebird::port {

result<> read_route(std::string_view text, std::vector<static_route>& routes) {
  const std::size_t at = text.find('@');
  const auto network = parse_interface_address(text.substr(0, at));
  const auto gateway = parse_ip(at == std::string_view::npos ? "" : text.substr(at + 1));
  const std::string name = "route=" + std::string(text);
  if (!network || !gateway)
    return std::unexpected(name +
                           " is not NETWORK/LENGTH@GATEWAY, as in route=10.1.0.0/16@10.0.0.1");
  if (network->address.is_v4() != gateway->is_v4())
    return std::unexpected(name + " mixes IPv4 and IPv6");
  if (const ip_address first = network_address(*network); first != network->address)
    return std::unexpected(name + " has host bits; its network is " + to_string(first));
  for (const static_route& other : routes)
    if (other.network.address == network->address &&
        other.network.prefix_length == network->prefix_length)
      return std::unexpected(name + " repeats the network of another route");
  if (routes.size() == static_routes_max)
    return std::unexpected("a device has at most " + std::to_string(static_routes_max) + " routes");
  routes.push_back({*network, *gateway});
  return {};
}

}  // namespace wirebird::port
