#include "control/registry/cluster_types.hh"

#include "protocol/plane/settings.hh"

#include <algorithm>

namespace wirebird::control {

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
      keys::peer_name.into(made.server_name),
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
      keys::cluster_leaf_origins.into(made.has_leaf_origins),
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
      keys::gateway_url.into(made.gateway_url),
      keys::leafnode_urls.into(made.leafnode_urls),
  };
  protocol::plane::read_settings(json, wanted);
  made.listen.port = static_cast<std::uint16_t>(std::min<std::uint64_t>(port, UINT16_MAX));
  made.max_payload = static_cast<std::int64_t>(max_payload);
  made.backoff_max = std::chrono::nanoseconds(backoff_max_ns);
  for (const std::string& each : routes) made.routes.push_back(host_port::parse(each));
  return made;
}

}  // namespace wirebird::control
