#include "dataplane/broker/tenants/client_info.hh"

#include "protocol/json_writer.hh"
#include "protocol/rfc3339.hh"

#include <cstdint>

namespace wirebird::broker {

namespace {

/// Each member ends with a comma. Empty values are left out.
void append_member(std::string& out, std::string_view key, std::string_view value) {
  if (value.empty()) return;
  out.append("\"").append(key).append("\":");
  protocol::append_json_string(out, value);
  out.push_back(',');
}

void append_member(std::string& out, std::string_view key, std::uint64_t value) {
  if (value != 0)
    out.append("\"").append(key).append("\":").append(std::to_string(value)).push_back(',');
}

void append_list_member(std::string& out, std::string_view key, const auto& values) {
  if (values.empty()) return;
  out.append("\"").append(key).append("\":[");
  for (const std::string_view value : values) {
    protocol::append_json_string(out, value);
    out.push_back(',');
  }
  out.back() = ']';
  out.push_back(',');
}

void append_user_token(std::string& out, const session_summary& client) {
  const auth::token_login& token = *client.token;
  // A bearer token is a complete login, and a callout's token is not the client's.
  if (!token.is_bearer && !token.is_from_callout) append_member(out, "jwt", client.jwt);
  append_member(out, "issuer_key",
                token.signer.key.empty() ? client.account : std::string_view(token.signer.key));
  append_member(out, "name_tag", token.name);
  append_list_member(out, "tags", token.tags);
}

}  // namespace

void append_json(std::string& out, const client_info& info) {
  const session_summary& client = info.client;
  out.push_back('{');
  if (info.is_detailed) {
    append_member(out, "start",
                  protocol::rfc3339_time(client.start.time_since_epoch() + info.wall_clock_offset));
    append_member(out, "host", to_string(client.remote.address));
    append_member(out, "id", client.id);
  }
  append_member(out, "acc", client.account);
  append_member(out, "svc", info.service);
  if (info.is_detailed) {
    append_member(out, "user", client.user);
    if (!client.is_mqtt) append_member(out, "name", client.name);
    append_member(out, "lang", client.lang);
    append_member(out, "ver", client.version);
  }
  append_member(out, "rtt", static_cast<std::uint64_t>(client.round_trip.count()));
  if (info.is_detailed || info.names_server) {
    append_member(out, "server", info.names.server);
    append_member(out, "cluster", info.names.cluster);
    append_list_member(out, "alts", info.other_clusters);
  }
  if (info.is_detailed) {
    if (client.token != nullptr) append_user_token(out, client);
    const bool is_client = client.link == link_class::none;
    append_member(out, "kind", is_client ? "Client" : "Leafnode");
    if (is_client)
      append_member(out, "client_type",
                    client.is_mqtt        ? "mqtt"
                    : client.is_websocket ? "websocket"
                                          : "nats");
    if (client.is_mqtt) append_member(out, "client_id", client.name);
  }
  append_member(out, "reply", info.reply);
  if (out.back() == ',') out.pop_back();
  out.push_back('}');
}

}  // namespace wirebird::broker
