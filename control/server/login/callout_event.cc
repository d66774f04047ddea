#include "control/server/login/callout_event.hh"

#include "protocol/json_writer.hh"
#include "protocol/rfc3339.hh"

#include <utility>

namespace wirebird::agent {

std::string callout_error_event(const jwt::callout_server& server,
                                const auth::login_question& asked,
                                const auth::token_login* sentinel, std::string_view account,
                                std::string_view reason, duration now) {
  const std::string time = protocol::rfc3339_time(now);
  const bool is_leaf = (asked.kind & (auth::leafnode | auth::leafnode_websocket)) != 0;
  protocol::json_object_writer out;
  out.add("type", "io.nats.server.advisory.v1.client_disconnect");
  out.add("id", jwt::random_user_key().substr(8, 22));
  out.add("timestamp", time);
  out.add_json("server", protocol::server_object(server, time));
  out.begin_object("client");
  out.add("host", to_string(asked.from));
  out.add("id", asked.client);
  out.add("acc", account);
  out.add_unless_empty("user", jwt::claimed_user(asked, sentinel));
  out.add_unless_empty("name", asked.details.name);
  out.add_unless_empty("lang", asked.details.lang);
  out.add_unless_empty("ver", asked.details.version);
  out.add("stop", time);
  out.add("kind", is_leaf ? "Leafnode" : "Client");
  if (!is_leaf) out.add("client_type", auth::client_type_of(asked.kind));
  out.add_unless_empty("client_id", asked.mqtt_id);
  out.end_object();
  for (const char* const direction : {"sent", "received"})
    out.add_json(direction, R"({"msgs":0,"bytes":0})");
  out.add("reason", reason);
  return std::move(out).finish();
}

}  // namespace wirebird::agent
