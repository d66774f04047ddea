#include "control/daemon/cluster/route_decider.hh"

#include <set>
#include <utility>

namespace wirebird::control {

namespace {

std::string one_per_line(const std::vector<std::string>& texts) {
  std::string joined;
  for (const std::string& each : texts) joined.append(each).append("\n");
  return joined;
}

}  // namespace

route_decider::route_decider(link_actions& actions, const cluster_settings& settings,
                             std::uint64_t seed, std::uint64_t first_dial)
    : actions_(actions), settings_(settings), cluster_(*this, settings, seed, first_dial) {}

void route_decider::configure(const std::string& settings, instant now) {
  if (!std::exchange(has_started_, true)) cluster_.start(now);
  cluster_settings next = cluster_settings::parse(settings);
  if (next == settings_) return;
  settings_ = std::move(next);
  cluster_.configure(settings_, now);
}

void route_decider::on_found(const std::map<host_port, std::string>& routes, instant now) {
  found_ = routes;
  std::set<host_port> addresses;
  for (const auto& [where, name] : routes) addresses.insert(where);
  cluster_.on_found(addresses, now);
}

void route_decider::on_opened(const opened_link& one, instant now) {
  cluster_.on_opened(one.id, one.dial, one.address, one.is_registered, one.is_configured, now);
}

void route_decider::on_connect(std::uint64_t id, std::string_view json, instant now) {
  if (protocol::route_connect connect; protocol::read_connect(json, connect))
    cluster_.on_connect(id, std::move(connect), now);
  else
    cluster_.on_malformed(id, "CONNECT", now);
}

void route_decider::on_info(std::uint64_t id, std::string_view json, instant now) {
  if (protocol::route_info info; protocol::read_info(json, info))
    cluster_.on_info(id, std::move(info), now);
  else
    cluster_.on_malformed(id, "INFO", now);
}

void route_decider::set_info(const protocol::route_info& info) {
  actions_.set_info(protocol::link_kind::route, protocol::to_json(info));
}

void route_decider::dial(const dial_attempt& attempt) {
  const std::string connect = protocol::to_json(attempt.connect);
  const auto found = found_.find(attempt.address);
  const bool is_found = attempt.name.empty() && found != found_.end();
  actions_.dial({.dial = attempt.dial,
                 .address = attempt.address.host,
                 .port = attempt.address.port,
                 .configured_route = attempt.configured_route,
                 .needs_login = attempt.needs_login,
                 .connect = connect,
                 .server_name = is_found ? found->second : attempt.name,
                 .is_by_address = is_found});
}

void route_decider::register_route(std::uint64_t route, const protocol::route_info& peer,
                                   const protocol::route_connect* connect) {
  actions_.register_link({.route = route,
                          .peer_id = peer.server_id,
                          .peer_name = peer.server_name,
                          .has_headers = peer.headers,
                          .takes_back = connect == nullptr || connect->echo});
}

void route_decider::send_info(std::uint64_t route, const protocol::route_info& info,
                              bool is_gossip) {
  actions_.send_lines(route, is_gossip ? protocol::gossip_line(info) : protocol::info_line(info));
}

void route_decider::set_client_urls(const std::string& name, const url_lists& plain,
                                    const url_lists& websocket) {
  actions_.set_client_urls({one_per_line(plain.own), one_per_line(plain.others), name,
                            one_per_line(websocket.own), one_per_line(websocket.others)});
}

}  // namespace wirebird::control
