#include "control/cluster/types.hh"

#include "protocol/plane/settings.hh"

#include <algorithm>
#include <array>
#include <charconv>

#include <arpa/inet.h>

namespace wirebird::control {

host_port host_port::parse(std::string_view text) {
  if (const std::size_t scheme = text.find("://"); scheme != text.npos)
    text.remove_prefix(scheme + 3);
  text = text.substr(0, text.find('/'));
  if (const std::size_t user = text.rfind('@'); user != text.npos) text.remove_prefix(user + 1);
  const std::size_t colon = text.rfind(':');
  if (colon == text.npos) return {};
  std::string_view host = text.substr(0, colon);
  const std::string_view digits = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  host_port made{.host = std::string(host)};
  const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), made.port);
  if (parsed.ec != std::errc{} || parsed.ptr != digits.data() + digits.size()) return {};
  return made;
}

std::string host_port::text() const {
  const bool is_v6 = host.find(':') != host.npos;
  return (is_v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

bool host_port::is_address() const {
  std::array<unsigned char, sizeof(in6_addr)> octets{};
  return inet_pton(AF_INET, host.c_str(), octets.data()) == 1 ||
         inet_pton(AF_INET6, host.c_str(), octets.data()) == 1;
}

bool host_port::is_unspecified() const {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

cluster_settings cluster_settings::parse(const std::string& json) {
  cluster_settings made;
  std::uint64_t port = 0;
  std::uint64_t max_payload = 0;
  std::uint64_t backoff_max_ns = 0;
  std::vector<std::string> routes;
  namespace keys = protocol::plane::keys;
  const auto wanted = {
      keys::server_id.into(made.server_id),
      keys::server_name.into(made.server_name),
      keys::version.into(made.version),
      keys::go.into(made.go),
      keys::wirebird.into(made.wirebird),
      keys::max_payload.into(max_payload),
      keys::cluster_name.into(made.name),
      keys::cluster_dynamic.into(made.is_dynamic),
      keys::cluster_host.into(made.listen.host),
      keys::cluster_port.into(port),
      keys::cluster_advertise.into(made.advertise),
      keys::cluster_routes.into(routes),
      keys::cluster_auth_required.into(made.auth_required),
      keys::cluster_tls.into(made.has_tls),
      keys::cluster_no_advertise.into(made.no_advertise),
      keys::cluster_connect_retries.into(made.connect_retries),
      keys::cluster_connect_reports.into(made.connect_reports),
      keys::cluster_reconnect_reports.into(made.reconnect_reports),
      keys::cluster_backoff_max.into(backoff_max_ns),
      keys::cluster_import_allow.into(made.import_allow),
      keys::cluster_import_deny.into(made.import_deny),
      keys::cluster_export_allow.into(made.export_allow),
      keys::cluster_export_deny.into(made.export_deny),
      keys::client_urls.into(made.client_urls),
      keys::websocket_urls.into(made.websocket_urls),
  };
  protocol::plane::read_settings(json, wanted);
  made.listen.port = static_cast<std::uint16_t>(std::min<std::uint64_t>(port, UINT16_MAX));
  made.max_payload = static_cast<std::int64_t>(max_payload);
  made.backoff_max = std::chrono::nanoseconds(backoff_max_ns);
  for (const std::string& each : routes) made.routes.push_back(host_port::parse(each));
  return made;
}

}  // namespace wirebird::control
