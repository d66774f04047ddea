#include "control/registry/types.hh"

#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"
#include "protocol/plane/settings.hh"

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
  const std::vector<std::string> absent{""};
  made.own_hosts = absent;
  namespace keys = protocol::plane::keys;
  const auto wanted = {
      keys::discovery_dns.into(made.dns),
      keys::discovery_dns_server.into(made.dns_server),
      keys::discovery_etcd.into(etcd),
      keys::discovery_etcd_user.into(made.etcd_user),
      keys::discovery_etcd_password_file.into(made.etcd_password_file),
      keys::discovery_consul.into(consul),
      keys::discovery_consul_token_file.into(made.consul_token_file),
      keys::discovery_service.into(made.service),
      keys::discovery_ttl.into(ttl_ns),
      keys::pid.into(pid),
      keys::server_id.into(made.self.id),
      keys::server_name.into(made.self.name),
      keys::wirebird.into(made.self.version),
      keys::tags.into(made.self.tags),
      keys::cluster_host.into(route_host),
      keys::cluster_port.into(route_port),
      keys::cluster_advertise.into(route_advertise),
      keys::discovery_client_host.into(client_host),
      keys::discovery_client_port.into(client_port),
      keys::http_host.into(http_host),
      keys::http_port.into(http_port),
      keys::client_urls.into(client_urls),
      keys::discovery_hosts.into(made.own_hosts),
      keys::discovery_etcd_ca_file.into(made.etcd_tls.ca_file),
      keys::discovery_etcd_cert_file.into(made.etcd_tls.cert_file),
      keys::discovery_etcd_key_file.into(made.etcd_tls.key_file),
      keys::discovery_consul_ca_file.into(made.consul_tls.ca_file),
      keys::discovery_consul_cert_file.into(made.consul_tls.cert_file),
      keys::discovery_consul_key_file.into(made.consul_tls.key_file),
  };
  protocol::plane::read_settings(json, wanted);
  for (const std::string& each : etcd) made.etcd.push_back(http_endpoint::parse(each));
  for (const std::string& each : consul) made.consul.push_back(http_endpoint::parse(each));
  if (made.own_hosts == absent) {  // an older wirebird has its addresses only in these URLs
    made.own_hosts.clear();
    for (const std::string& each : client_urls)
      made.own_hosts.push_back(host_port::parse(each).host);
  }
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
