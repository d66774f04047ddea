#include "control/daemon/system/client_events.hh"

#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/text/account_text.hh"
#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/text/token_text.hh"
#include "control/daemon/system/server_text.hh"

#include <string_view>
#include <utility>

namespace wirebird::control {

namespace {

/// What each event begins with. `kind`: the last part of its type.
void begin_event(json_text& out, std::string_view kind, const snapshot& from,
                 message_context& context) {
  out.begin_object();
  out.add("type", "io.nats.server.advisory.v1." + std::string(kind));
  out.add("id", context.ids.next());
  out.add("timestamp", go_time(from.now_ns));
  add_server(out, from, ++context.number);
}

void add_client(json_text& out, const client_report& client, const snapshot& from) {
  const connection_names names(client, client.token);
  out.begin_object("client");
  out.add("start", go_time(from.wall_ns(client.start_ns)));
  out.add("host", address_text(client.address));
  out.add("id", client.cid);
  out.add("acc", from.account_of(client));
  out.add_unless_empty("user", names.user);
  out.add_unless_empty(is_mqtt(client) ? "client_id" : "name", names.name);
  out.add_unless_empty("lang", names.lang);
  out.add_unless_empty("ver", names.version);
  out.add_unless_zero("rtt", client.stop_ns == 0 ? 0 : client.rtt_ns);
  if (client.stop_ns != 0) out.add("stop", go_time(from.wall_ns(client.stop_ns)));
  add_user_token(out, client.token, from.accounts->name_tag_of(from.account_of(client)));
  const bool is_leaf = client.leaf != protocol::plane::leaf_role::none;
  out.add("kind", is_leaf ? "Leafnode" : "Client");
  if (!is_leaf) out.add("client_type", client_type(client));
  out.end_object();
}

bool has_failed(const protocol::plane::connection_row& client) {
  const std::string_view reason = client.reason.view();
  return reason == "Authentication Failure" || reason == "Proxy Not Trusted" ||
         reason == "Proxy Required";
}

std::string client_event(const client_report& client, const snapshot& from,
                         message_context& context) {
  const bool has_gone = client.stop_ns != 0;
  json_text out(0);
  begin_event(out, has_gone ? "client_disconnect" : "client_connect", from, context);
  add_client(out, client, from);
  if (has_gone) {  // as the client sees it
    add_traffic(out, "sent", client.in_msgs, client.in_bytes);
    add_traffic(out, "received", client.out_msgs, client.out_bytes);
    out.add("reason", client.reason.view());
  }
  out.end_object();
  return std::move(out).take();
}

}  // namespace

std::string connections_event(const std::string& account, const snapshot& from,
                              message_context& context) {
  json_text out(0);
  begin_event(out, "account_connections", from, context);
  add_account(out, account, from.statistics_of(account));
  out.end_object();
  return std::move(out).take();
}

bool changes_account(const client_report& client) {
  return client.was_announced || !has_failed(client);
}

std::vector<system_message> events_of(const client_report& client, const snapshot& from,
                                      message_context& context) {
  std::vector<system_message> events;
  if (has_failed(client))
    events.push_back({"$SYS.SERVER." + from.server.server_id + ".CLIENT.AUTH.ERR",
                      client_event(client, from, context)});
  if (changes_account(client))
    events.push_back({"$SYS.ACCOUNT." + std::string(from.account_of(client)) +
                          (client.stop_ns == 0 ? ".CONNECT" : ".DISCONNECT"),
                      client_event(client, from, context)});
  return events;
}

}  // namespace wirebird::control
