#include "control/server/cluster/client_urls.hh"

#include "control/server/network/identity.hh"
#include "control/server/process/files.hh"
#include "control/server/process/listen_address.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace wirebird::agent {

namespace {

/// Neither of this machine alone nor of one link.
bool is_global(const ip_address& address) {
  if (address.is_v4()) {
    const std::uint32_t bits = address.v4();
    return bits >> 24 != 127 && bits >> 16 != 0xa9fe && bits != 0;
  }
  const bool is_link_local = address.octets[0] == 0xfe && (address.octets[1] & 0xc0) == 0x80;
  return !is_link_local && address != *parse_ip("::1");
}

std::vector<std::string> urls_at(const config::options& options, bool is_any,
                                 const std::string& host, std::uint16_t port) {
  if (!is_any) return {protocol::join_host_port(host, port)};
  std::vector<std::string> urls;
  bool uses_kernel_addresses = options.nics.empty();
  for (const config::nic_options& nic : options.nics) {
    if (!nic.interface) {
      uses_kernel_addresses = true;
      continue;
    }
    urls.push_back(protocol::join_host_port(to_string(nic.interface->address), port));
    for (const interface_address& one : nic.more_addresses)
      if (is_global(one.address))
        urls.push_back(protocol::join_host_port(to_string(one.address), port));
  }
  if (!uses_kernel_addresses) return urls;
  for (const std::string& text : own_addresses())
    if (const auto address = parse_ip(text); address && is_global(*address))
      urls.push_back(protocol::join_host_port(text, port));
  return urls;
}

std::string own_link_url(const config::options& options, const std::string& advertised,
                         std::string host, std::uint16_t port) {
  static_cast<void>(use_advertised(advertised, host, port));
  const std::vector<std::string> urls = urls_at(options, means_any(host), host, port);
  return urls.empty() ? protocol::join_host_port(host, port) : urls.front();
}

}  // namespace

std::vector<std::string> own_client_urls(const config::options& options,
                                         const protocol::server_info& identity) {
  const bool is_any = options.client_advertise.empty() && means_any(options.host);
  return urls_at(options, is_any, identity.host, identity.port);
}

std::vector<std::string> own_websocket_urls(const config::options& options,
                                            const protocol::websocket_info& told) {
  return urls_at(options, means_any(told.host), told.host, told.port);
}

std::string own_gateway_url(const config::options& options, std::uint16_t port) {
  return own_link_url(options, options.gateways.advertise, options.gateways.host, port);
}

std::string own_leaf_url(const config::options& options, std::uint16_t port) {
  return own_link_url(options, options.leaf.advertise, options.leaf.host, port);
}

std::vector<std::string> registered_hosts(const config::options& options,
                                          const protocol::server_info& identity) {
  if (!options.discovery.advertise.empty()) return {options.discovery.advertise};
  const auto host_of = [](const std::string& url) {
    const auto parts = protocol::split_authority(url);
    return parts.error.empty() ? std::string(parts.host) : url;
  };
  std::vector<std::string> hosts;
  for (const std::string& each : urls_at(options, means_any(options.host), options.host, 0))
    hosts.push_back(host_of(each));
  const bool is_own = identity.host == host_of(options.cluster.advertise) ||
                      std::ranges::find(hosts, identity.host) != hosts.end();
  if (!options.client_advertise.empty() && is_own) return {identity.host};
  return hosts;
}

std::string new_cluster_name() {
  constexpr std::string_view letters =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  constexpr std::size_t length = 22;
  std::string name;
  while (name.size() < length) {
    const siphash_key random = new_secret();
    std::uint64_t word = 0;
    std::memcpy(&word, &random, sizeof word);
    name += letters[word % letters.size()];
  }
  return name;
}

}  // namespace wirebird::agent
