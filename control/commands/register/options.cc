#include "control/commands/register/options.hh"

#include "control/commands/connect/options.hh"
#include "control/commands/registry_options.hh"
#include "control/registry/registry.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

namespace wirebird::commands {

namespace {

void require_usage(bool is_fine, const char* otherwise) {
  if (!is_fine) throw failure(otherwise, exit_usage);
}

/// The address from which this machine reaches `host`; IPv4 if there is a choice. Sends nothing.
/// Empty: there is no way.
std::string own_address_towards(const std::string& host) {
  using boost::asio::ip::udp;
  boost::asio::io_context loop;
  boost::system::error_code error;
  for (const udp family : {udp::v4(), udp::v6()})
    for (const auto& each : udp::resolver(loop).resolve(family, host, "9", {}, error)) {
      udp::socket probe(loop);
      probe.connect(each.endpoint(), error);
      if (!error) return probe.local_endpoint().address().to_string();
    }
  return "";
}

/// The address of the default route, or else of the first interface. Empty: there is only loopback.
std::string outer_address() {
  const std::string usual = own_address_towards("198.51.100.1");  // no network has it: RFC 5737
  ifaddrs* first = nullptr;
  if (!usual.empty() || getifaddrs(&first) != 0) return usual;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, &freeifaddrs);
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    const in_addr number = reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr;
    if ((one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP)
      return boost::asio::ip::address_v4(ntohl(number.s_addr)).to_string();
  }
  return "";
}

/// A tier that this machine reaches by loopback may have nodes elsewhere, which need another
/// address.
std::vector<control::host_port> own_places(const std::string& tier_host, std::uint16_t port) {
  const std::string near = own_address_towards(tier_host);
  if (near.empty()) throw failure("there is no way to " + tier_host + ", so --address is needed");
  std::vector<control::host_port> places{control::host_port{near, port}};
  if (boost::asio::ip::make_address(near).is_loopback())
    if (const std::string outer = outer_address(); !outer.empty()) places.push_back({outer, port});
  return places;
}

std::string first_host(const register_options& of) {
  if (!of.registries.etcd.empty()) return of.registries.etcd.front().host;
  if (of.tier.servers.empty()) return of.registries.consul.front().host;
  const server_url& first = of.tier.servers.front();
  return first.is_local() ? "127.0.0.1" : first.host;
}

void add_supervision(command_line& line, register_options& into) {
  line.add("check", value_of(into.check, "PATH"),
           "healthy means status 200 to 399 for this within 2 s (default: /)");
  line.add_duration("interval", into.interval, "between checks (default: 1s)");
  line.add("failures", value_of(into.failures, "N"),
           "withdraw after so many failed checks in a row (default: 2)");
  line.add_duration("drain", into.drain,
                    "from the withdrawal to SIGTERM for COMMAND (default: 3s)");
  line.add_duration("grace", into.grace, "from there to SIGKILL (default: 10s)");
  line.add("json", into.as_json, "print a JSON object for each event");
}

}  // namespace

register_options register_options::parse(const std::vector<std::string>& arguments) {
  register_options made;
  control::server_entry self{.id = new_id(), .version = "1.0.0"};
  registry_options registry;
  connect_options tier;
  control::host_port http;
  int port = 0, ttl = 10;
  command_line line(
      "register NAME --port PORT [OPTION...] [-- COMMAND...]",
      "Announces an HTTP server as an instance of the service NAME while it passes its check.\n"
      "Starts COMMAND with $PORT set, passes SIGHUP on, and ends with its exit code.\n"
      "SIGINT, SIGTERM and SIGUSR2 withdraw the instance first and stop COMMAND later.\n"
      "With a registry, it also connects to the tier only if a server or a context is named.");
  line.add("port,p", value_of(port, "PORT"), "of the HTTP server");
  line.add("address", value_of(http.host, "IP"),
           "where others reach it (default: an address of this machine)");
  line.add("version", value_of(self.version, "X.Y.Z"), "of the service (default: 1.0.0)");
  add_supervision(line, made);
  line.add("prefix", value_of(made.prefix, "SUBJECT"), "of the discovery subjects (default: $SRV)");
  registry.add_to(line);
  line.add("tag", value_of(self.tags, "TEXT")->composing(), "tag in etcd and Consul");
  line.add_whole_seconds(
      "ttl", [&ttl](int seconds) { ttl = seconds; },
      "time to live in etcd and Consul (default: 10s)");
  tier.add_to(line);

  const auto dashes = std::ranges::find(arguments, "--");
  if (dashes != arguments.end()) made.program.assign(dashes + 1, arguments.end());
  self.name = line.parse({arguments.begin(), dashes}, 1, 1).front();
  made.registries = registry.settings();
  require_usage(control::is_service_name(self.name),
                "NAME takes up to 64 letters, digits, - and _");
  require_usage(self.name != made.registries.service, "NAME is that of the tier's servers");
  require_usage(control::is_service_prefix(made.prefix),
                "--prefix takes a subject without wildcards");
  require_usage(port > 0 && port <= UINT16_MAX, "--port takes 1 to 65535");
  require_usage(ttl >= 3 && ttl <= 3600, "--ttl takes 3 to 3600");
  require_usage(
      made.check.starts_with('/') && made.check.find_first_of(" \r\n") == std::string::npos,
      "--check takes a path that begins with /");
  require_usage(made.interval > 0 && made.failures > 0,
                "--interval and --failures must be above 0");

  if (!made.registries.is_on() || tier.names_server()) made.tier = tier.settings();
  require_usage(http.host.empty() || (http.is_address() && !http.is_unspecified()),
                "--address takes one IP address");
  http.port = static_cast<std::uint16_t>(port);
  made.places = http.host.empty() ? own_places(first_host(made), http.port) : std::vector{http};
  made.registries.self = self;
  made.registries.ttl = std::chrono::seconds(ttl);
  return made;
}

}  // namespace wirebird::commands
