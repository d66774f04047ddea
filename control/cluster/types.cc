#include "control/cluster/types.hh"

#include "protocol/json_reader.hh"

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
  std::uint64_t backoff_max_ns = 0;
  std::vector<std::string> routes;
  const std::array<protocol::json_member, 25> members{{
      {"server_id", &made.server_id},
      {"server_name", &made.server_name},
      {"version", &made.version},
      {"go", &made.go},
      {"wirebird", &made.wirebird},
      {"max_payload", &made.max_payload},
      {"cluster_name", &made.name},
      {"cluster_dynamic", &made.is_dynamic},
      {"cluster_host", &made.listen.host},
      {"cluster_port", &port},
      {"cluster_advertise", &made.advertise},
      {"cluster_routes", &routes},
      {"cluster_auth_required", &made.auth_required},
      {"cluster_tls", &made.has_tls},
      {"cluster_no_advertise", &made.no_advertise},
      {"cluster_connect_retries", &made.connect_retries},
      {"cluster_connect_reports", &made.connect_reports},
      {"cluster_reconnect_reports", &made.reconnect_reports},
      {"cluster_backoff_max", &backoff_max_ns},
      {"cluster_import_allow", &made.import_allow},
      {"cluster_import_deny", &made.import_deny},
      {"cluster_export_allow", &made.export_allow},
      {"cluster_export_deny", &made.export_deny},
      {"client_urls", &made.client_urls},
      {"websocket_urls", &made.websocket_urls},
  }};
  static_cast<void>(protocol::read_json_object(json, members));
  made.listen.port = static_cast<std::uint16_t>(std::min<std::uint64_t>(port, UINT16_MAX));
  made.backoff_max = std::chrono::nanoseconds(backoff_max_ns);
  for (const std::string& each : routes) made.routes.push_back(host_port::parse(each));
  return made;
}

}  // namespace wirebird::control
