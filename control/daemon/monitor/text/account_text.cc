#include "control/daemon/monitor/text/account_text.hh"

namespace wirebird::control {

void add_traffic(json_text& out, std::string_view key, std::uint64_t messages,
                 std::uint64_t bytes) {
  out.begin_object(key);
  out.add("msgs", messages);
  out.add("bytes", bytes);
  out.end_object();
}

void add_account(json_text& out, std::string_view name, const account_statistics& of) {
  const auto add_direction = [&](std::string_view key, auto messages, auto bytes) {
    out.begin_object(key);
    out.add("msgs", of.traffic.*messages);
    out.add("bytes", of.traffic.*bytes);
    add_traffic(out, "gateways", of.gateway_traffic.*messages, of.gateway_traffic.*bytes);
    add_traffic(out, "routes", of.route_traffic.*messages, of.route_traffic.*bytes);
    add_traffic(out, "leafs", of.leaf_traffic.*messages, of.leaf_traffic.*bytes);
    out.end_object();
  };
  using traffic = protocol::plane::traffic_record;
  out.add("acc", name);
  out.add("name", name);
  out.add("conns", of.clients);
  out.add("leafnodes", of.leaf_nodes);
  out.add("total_conns", of.clients + of.leaf_nodes);
  out.add("num_subscriptions", of.subscriptions);
  add_direction("sent", &traffic::out_msgs, &traffic::out_bytes);
  add_direction("received", &traffic::in_msgs, &traffic::in_bytes);
  out.add("slow_consumers", of.slow_consumers);
}

}  // namespace wirebird::control
