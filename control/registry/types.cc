#include "control/registry/types.hh"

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
  using protocol::plane::read_settings;
  auto made = read_settings<discovery_settings>(json);
  const auto server = read_settings<protocol::plane::server_settings>(json);
  const auto cluster = read_settings<protocol::plane::cluster_settings>(json);
  const auto own = read_settings<protocol::plane::discovery_addresses>(json);
  made.self = {.id = server.server_id,
               .name = server.server_name,
               .version = server.wirebird,
               .tags = server.server_tags};
  made.etcd_tls = {made.etcd_ca_file, made.etcd_cert_file, made.etcd_key_file};
  made.consul_tls = {made.consul_ca_file, made.consul_cert_file, made.consul_key_file};
  made.own_hosts = own.hosts;
  for (const std::string& each : made.etcd_urls) made.etcd.push_back(http_endpoint::parse(each));
  for (const std::string& each : made.consul_urls)
    made.consul.push_back(http_endpoint::parse(each));
  made.ttl = std::chrono::floor<std::chrono::seconds>(made.lease_time);
  made.server_pid = static_cast<int>(server.pid);
  made.self.route = address_text(cluster.host, cluster.port);
  if (const host_port said = host_port::parse(cluster.advertise); said.port != 0)
    made.self.route = said.text();
  else if (!cluster.advertise.empty())
    made.self.route = address_text(cluster.advertise, cluster.port);
  made.self.client = address_text(own.client_host, own.client_port);
  made.self.monitor = address_text(server.http_host, server.http_port);
  return made;
}

}  // namespace wirebird::control
