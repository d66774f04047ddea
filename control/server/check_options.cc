#include "control/server/check_options.hh"

#include "control/server/engine/engine_check.hh"
#include "control/server/network/identity.hh"
#include "control/server/network/nic_specs.hh"
#include "control/server/placement/budget.hh"
#include "control/server/process/listen_address.hh"
#include "control/server/topology.hh"
#include "dataplane/net/address_plan.hh"
#include "dataplane/worker/limits.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::agent {

namespace {

#ifdef WIREBIRD_HAVE_PORT
std::string address_fault(const config::nic_options& options, const port::nic_spec& spec) {
  if (!options.interface) return "";  // the interface tells its address at the start
  if (!spec.host.empty() && !options.interface->address.is_v4())
    return "the host shares the first address of --ip, which must be one of IPv4";
  net::link_options link;
  link.address = *options.interface;
  link.gateway = options.gateway;
  link.mtu = spec.mtu.value_or(port::mtu_default);
  link.more_addresses = options.more_addresses;
  link.other_gateway = options.other_gateway;
  link.virtual_addresses = options.virtual_addresses;
  link.routes = spec.routes;
  const char* const fault = net::fault_of(link);
  return fault != nullptr ? fault : "";
}

bool may_have_address(const config::nic_options& nic, const ip_address& address) {
  return !nic.interface || nic.interface->address == address ||
         std::ranges::count(nic.more_addresses, address, &interface_address::address) > 0 ||
         std::ranges::count(nic.virtual_addresses, address) > 0;
}
#endif

std::string nic_fault(const config::options& options) {
  if (options.nics.empty()) return "";
#ifdef WIREBIRD_HAVE_PORT
  const auto specs = parse_nic_specs(options.nics);
  if (!specs) return specs.error();
  for (std::size_t i = 0; i < specs->size(); ++i)
    if (const std::string fault = address_fault(options.nics[i], (*specs)[i]); !fault.empty())
      return (specs->size() > 1 ? shown((*specs)[i]) + ": " : "") + fault;
  const std::optional<ip_address> host = parse_ip(options.host);
  if (!host || means_any(options.host) || is_kernel_address(*host)) return "";
  std::string ours;
  for (const config::nic_options& nic : options.nics) {
    if (may_have_address(nic, *host)) return "";
    ours += (ours.empty() ? "" : " or ") + to_string(nic.interface->address);
  }
  return "cannot listen on " + options.host + ": the port's address is " + ours;
#else
  return "--nic: this build has no DPDK; leave --nic out to use kernel sockets";
#endif
}

std::string workers_fault(const config::options& options) {
  if (const unsigned count = options.workers.value_or(0); count > worker::workers_max)
    return std::to_string(count) + " workers asked for, at most " +
           std::to_string(worker::workers_max) + " are supported";
  for (const unsigned cpu : options.cores)
    if (std::ranges::count(options.cores, cpu) > 1)
      return "--cores: CPU " + std::to_string(cpu) + " is listed twice";
  return "";
}

std::string advertised_fault(const std::string& option, const std::string& wanted) {
  std::string host;
  std::uint16_t number = 0;
  const std::string fault = use_advertised(wanted, host, number);
  return fault.empty() ? "" : option + " " + wanted + ": " + fault;
}

std::string syslog_fault(const config::logging& settings) {
  const std::string& url = settings.remote_syslog;
  const protocol::url_parts parts = protocol::split_url(url);
  if (url.empty() || !settings.file.empty() || parts.scheme == "unix") return "";
  if ((parts.scheme == "udp" || parts.scheme == "tcp") &&
      protocol::split_authority(parts.authority).error.empty())
    return "";
  return "invalid remote syslog address: use udp://HOST:PORT, tcp://HOST:PORT or unix://PATH";
}

std::string shared_port_fault(const config::options& options) {
  struct wanted_port {
    std::string name;
    std::string host;
    std::uint16_t number = 0;  ///< 0: none, or any free one
  };
  std::vector<wanted_port> all{
      {"clients", options.host, options.port},
      {"monitoring", options.monitor.host.empty() ? options.host : options.monitor.host,
       options.monitor.http_port.value_or(0)},
      {"gateways", options.gateways.host, options.gateways.port.value_or(0)},
      {"leaf nodes", options.leaf.host, options.leaf.port.value_or(0)},
      {"routes", options.cluster.host, options.cluster.port.value_or(0)},
      {"mqtt", options.mqtt.host, options.mqtt.port.value_or(0)},
      {"websocket", options.websocket.host, options.websocket.port.value_or(0)}};
  const auto add_on_kernel = [&](const char* name, const std::optional<endpoint>& at) {
    if (at && options.nic.empty()) all.push_back({name, to_string(at->address), at->port});
  };
  add_on_kernel("control_listen", options.control.listen);
  add_on_kernel("the HTTP gateway", options.services.gateway);
  for (auto one = all.begin(); one != all.end(); ++one)
    for (auto other = all.begin(); other != one; ++other)
      if (one->number != 0 && one->number == other->number &&
          (one->host == other->host || means_any(one->host) || means_any(other->host)))
        return "port " + std::to_string(one->number) + " is used for both " + other->name +
               " and " + one->name;
  return "";
}

std::optional<std::string> memory_limit_warning(const config::options& options) {
  if (options.memory_limit == 0) return std::nullopt;
  // The plan is empty if the options are meant for a larger machine.
  const auto workers = std::max<std::size_t>(
      {plan_for(options, machine_for(options)).workers.size(), options.workers.value_or(1)});
  const std::uint64_t least = budget_of(options, workers, 0, {}).memory.least;
  if (options.memory_limit >= least) return std::nullopt;
  return "memory_limit of " + std::to_string(options.memory_limit) +
         " bytes is too small: " + std::to_string(workers) + " worker(s) need " +
         std::to_string(((least - 1) >> 20U) + 1) + " MiB";
}

}  // namespace

result<std::vector<std::string>> check_options(const config::options& options) {
  const std::string for_websocket = options.websocket.port ? options.websocket.advertise : "";
  for (const std::string& fault :
       {nic_fault(options), workers_fault(options), syslog_fault(options.log),
        advertised_fault("client_advertise", options.client_advertise),
        advertised_fault("websocket advertise", for_websocket), shared_port_fault(options)})
    if (!fault.empty()) return std::unexpected(fault);
  result<std::vector<std::string>> warnings = check_engine(options);
  if (const auto memory = memory_limit_warning(options); warnings && memory)
    warnings->push_back(*memory);
  return warnings;
}

}  // namespace wirebird::agent
