#include "dataplane/broker/client/client_state.hh"

#include "dataplane/broker/client/client_session.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

protocol::limits limits_of_strangers(protocol::limits limits) noexcept {
  limits.max_payload = std::min(limits.max_payload, payload_before_connect_max);
  return limits;
}

}  // namespace

client_state::client_state(const options& rules_, const protocol::server_info& identity_,
                           arena& memory_, timer_wheel& timers_, stream::scheduler& tasks_,
                           random& choices_, const siphash_key& secret_, id_source& ids_,
                           event_sink& events_, const crossing::peer_workers& place)
    : broker_state(rules_, identity_, memory_, timers_, tasks_, choices_, secret_, ids_, events_,
                   place),
      identity(&identity_),
      limits_before_connect(limits_of_strangers(limits)),
      logins(rules, by_id, counts, timers_, tasks_, secret_),
      shadows(interest, peers.charged_copies()),
      mapped(messages) {}

void client_state::apply(const options& next, const protocol::server_info& next_identity) {
  flow_state::apply(next);
  identity = &next_identity;
  traces.set_identity(next_identity);
  names.server = next_identity.server_name;
  if (names.is_standalone) names.cluster = next_identity.cluster;  // otherwise routes set it
  limits_before_connect = limits_of_strangers(limits);
}

const login_rules& client_state::login_of(const client_session& client) const noexcept {
  if (client.terms().is_local) return rules.local_login;
  const bool has_websocket_login = client.terms().is_websocket && rules.websocket_login.required;
  if (client.terms().is_mqtt && (rules.mqtt_login.required || !has_websocket_login))
    return rules.mqtt_login;
  return client.terms().is_websocket ? rules.websocket_login : rules.login;
}

std::string client_state::info_line(const client_session& client, info_purpose purpose) {
  counts.info_lines.add();
  const login_rules& login = login_of(client);
  protocol::server_info info = *identity;
  info.ldm = info.ldm || purpose == info_purpose::leave;
  info.has_handover = info.ldm && client.identity().lang == "wirebird";
  if (purpose == info_purpose::connected) {
    info.connect_info = true;
    info.remote_account = client.account().name;
    info.acc_is_sys = tenants.table().system() == client.account().id;
  }
  info.headers = rules.headers;
  info.max_payload = client.limits().max_payload;
  info.auth_required = login.required && (!login.without_connect || login.is_announced);
  if (login.challenges) info.nonce = logins.nonce_of(client.id());
  info.client_id = client.id();
  info.client_ip = to_string(client.remote().address);
  if (client.terms().is_local) info.tls_required = info.tls_available = info.tls_verify = false;
  if (client.terms().is_websocket) {
    const protocol::websocket_info& listener = identity->websocket;
    info.host = listener.host;
    info.port = listener.port;
    info.connect_urls = listener.connect_urls;
    info.tls_required = info.tls_available = listener.is_secure;
    info.tls_verify = false;
  }
  return protocol::info_line(info);
}

client_session* client_state::find_client(std::uint64_t id) const noexcept {
  publisher* const found = find_publisher(id);
  const bool is_client = found != nullptr && found->kind() == subscriber_kind::client;
  return is_client ? static_cast<client_session*>(found) : nullptr;
}

}  // namespace wirebird::broker
