#include "dataplane/broker/client/client_host.hh"

#include "dataplane/broker/client/client_session.hh"

#include <algorithm>

namespace wirebird::broker {

void client_host::apply(const protocol::limits& enforced) noexcept {
  limits_before_connect = enforced;
  limits_before_connect.max_payload = std::min(enforced.max_payload, payload_before_connect_max);
}

const login_rules& client_host::login_of(const client_session& client) const noexcept {
  const options& rules = with_.rules;
  if (client.terms().is_local) return rules.local_login;
  const bool has_websocket_login = client.terms().is_websocket && rules.websocket_login.required;
  if (client.terms().is_mqtt && (rules.mqtt_login.required || !has_websocket_login))
    return rules.mqtt_login;
  return client.terms().is_websocket ? rules.websocket_login : rules.login;
}

std::string client_host::info_line(const client_session& client, info_purpose purpose) {
  with_.counts.info_lines.add();
  const login_rules& login = login_of(client);
  protocol::server_info info = *with_.identity;
  info.ldm = info.ldm || purpose == info_purpose::leave;
  info.has_handover = info.ldm && client.identity().lang == "wirebird";
  if (purpose == info_purpose::connected) {
    info.connect_info = true;
    info.remote_account = client.account().name;
    info.acc_is_sys = with_.tenants.table().system() == client.account().id;
  }
  info.headers = with_.rules.headers;
  info.max_payload = client.limits().max_payload;
  info.auth_required = login.required && (!login.without_connect || login.is_announced);
  if (login.challenges) info.nonce = with_.logins.nonce_of(client.id());
  info.client_id = client.id();
  info.client_ip = to_string(client.remote().address);
  if (client.terms().is_local) info.tls_required = info.tls_available = info.tls_verify = false;
  if (client.terms().is_websocket) {
    const protocol::websocket_info& listener = with_.identity->websocket;
    info.host = listener.host;
    info.port = listener.port;
    info.connect_urls = listener.connect_urls;
    info.tls_required = info.tls_available = listener.is_secure;
    info.tls_verify = false;
  }
  return protocol::info_line(info);
}

client_session* find_client(const connection_index& by_id, std::uint64_t id) noexcept {
  publisher* const found = by_id.find(id);
  const bool is_client = found != nullptr && found->kind() == subscriber_kind::client;
  return is_client ? static_cast<client_session*>(found) : nullptr;
}

}  // namespace wirebird::broker
