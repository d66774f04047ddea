#include "control/discovery/types.hh"

#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

namespace wirebird::control {

namespace {

/// `host:port`; an empty host stands for every address. Empty text: no port.
std::string address_text(const std::string& host, std::uint64_t port) {
  if (port == 0 || port > UINT16_MAX) return "";
  const host_port made{host, static_cast<std::uint16_t>(port)};
  return made.is_unspecified() ? host_port{"", made.port}.text() : made.text();
}

}  // namespace

std::string server_entry::to_json() const {
  protocol::json_object_writer text;
  text.add("id", std::string_view(id));
  text.add("name", std::string_view(name));
  text.add_if_set("route", route);
  text.add_if_set("client", client);
  text.add_if_set("monitor", monitor);
  text.add("version", std::string_view(version));
  text.add_if_set("tags", tags);
  text.add_if_set("http", http);
  return std::move(text).finish();
}

server_entry server_entry::parse(const std::string& json) {
  server_entry made;
  const std::array<protocol::json_member, 8> members{{{"id", &made.id},
                                                      {"name", &made.name},
                                                      {"route", &made.route},
                                                      {"client", &made.client},
                                                      {"monitor", &made.monitor},
                                                      {"version", &made.version},
                                                      {"tags", &made.tags},
                                                      {"http", &made.http}}};
  return protocol::read_json_object(json, members) ? made : server_entry();
}

discovery_settings discovery_settings::parse(const std::string& json) {
  discovery_settings made;
  std::uint64_t pid = 0, ttl_ns = 0, route_port = 0, client_port = 0, http_port = 0;
  std::string route_host, route_advertise, client_host, http_host;
  std::vector<std::string> etcd, consul, client_urls;
  const std::array<protocol::json_member, 22> members{{
      {"discovery_dns", &made.dns},
      {"discovery_dns_server", &made.dns_server},
      {"discovery_etcd", &etcd},
      {"discovery_etcd_user", &made.etcd_user},
      {"discovery_etcd_password_file", &made.etcd_password_file},
      {"discovery_consul", &consul},
      {"discovery_consul_token_file", &made.consul_token_file},
      {"discovery_service", &made.service},
      {"discovery_ttl", &ttl_ns},
      {"pid", &pid},
      {"server_id", &made.self.id},
      {"server_name", &made.self.name},
      {"wirebird", &made.self.version},
      {"tags", &made.self.tags},
      {"cluster_host", &route_host},
      {"cluster_port", &route_port},
      {"cluster_advertise", &route_advertise},
      {"discovery_client_host", &client_host},
      {"discovery_client_port", &client_port},
      {"http_host", &http_host},
      {"http_port", &http_port},
      {"client_urls", &client_urls},
  }};
  static_cast<void>(protocol::read_json_object(json, members));
  for (const std::string& each : etcd) made.etcd.push_back(host_port::parse(each));
  for (const std::string& each : consul) made.consul.push_back(host_port::parse(each));
  for (const std::string& each : client_urls) made.own_hosts.push_back(host_port::parse(each).host);
  made.ttl = std::chrono::seconds(ttl_ns / 1'000'000'000);
  made.server_pid = static_cast<int>(pid);
  made.self.route = address_text(route_host, route_port);
  if (const host_port said = host_port::parse(route_advertise); said.port != 0)
    made.self.route = said.text();
  else if (!route_advertise.empty())
    made.self.route = address_text(route_advertise, route_port);
  made.self.client = address_text(client_host, client_port);
  made.self.monitor = address_text(http_host, http_port);
  return made;
}

}  // namespace wirebird::control
