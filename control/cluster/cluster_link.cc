#include "control/cluster/cluster_link.hh"

#include <chrono>
#include <set>
#include <utility>
#include <variant>

namespace wirebird::control {

namespace {

namespace plane = protocol::plane;

instant now() {
  return std::chrono::steady_clock::now();
}

/// Greater than the numbers of an earlier control, and different in every process.
std::uint64_t start_number() {
  return static_cast<std::uint64_t>(now().time_since_epoch().count());
}

std::string lines(const std::vector<std::string>& texts) {
  std::string joined;
  for (const std::string& each : texts) joined.append(each).append("\n");
  return joined;
}

host_port address_of(std::string_view address, std::uint16_t port) {
  return {std::string(address), port};
}

}  // namespace

cluster_link::cluster_link(boost::asio::io_context& loop, link& to,
                           const cluster_settings& settings, std::function<void()> on_broken)
    : link_(to),
      settings_(settings),
      send_timer_(loop),
      timer_(loop),
      resolver_(
          loop,
          [this](const std::string& host, const std::vector<std::string>& addresses) {
            cluster_.on_resolved(host, addresses, now());
            resume();
          },
          std::move(on_broken)),
      cluster_(*this, settings, start_number(), start_number()) {}

void cluster_link::start() {
  cluster_.start(now());
  send(plane::encode(plane::follow_routes{}));
}

void cluster_link::configure(const cluster_settings& settings) {
  if (settings == settings_) return;
  settings_ = settings;
  cluster_.configure(settings, now());
  resume();
}

void cluster_link::on_message(const plane::from_wirebird& message) {
  const instant at = now();
  const auto on_info = [&](const plane::route_info& one) {
    protocol::route_info info;
    if (protocol::read_info(one.info, info))
      cluster_.on_info(one.route, std::move(info), at);
    else
      cluster_.on_malformed(one.route, "INFO", at);
  };
  const auto on_connect = [&](const plane::route_connect& one) {
    protocol::route_connect connect;
    if (protocol::read_connect(one.connect, connect))
      cluster_.on_connect(one.route, std::move(connect), at);
    else
      cluster_.on_malformed(one.route, "CONNECT", at);
  };
  std::visit(
      plane::overloaded{
          [&](const plane::route_opened& one) {
            cluster_.on_opened(one.route, one.dial, address_of(one.address, one.port),
                               one.is_registered, one.configured_route != 0, at);
          },
          on_info,
          on_connect,
          [&](const plane::route_closed& one) { cluster_.on_closed(one.route, one.dial, at); },
          [&](const plane::dial_failed& one) { cluster_.on_dial_failed(one.dial, one.reason, at); },
          [&](const plane::route_state_begin&) { cluster_.on_state_begin(); },
          [&](const plane::route_state_end&) { cluster_.on_state_end(at); },
          [&](const plane::leaving&) { cluster_.on_leaving(); },
          [](const auto&) {},
      },
      message);
  resume();
}

void cluster_link::on_found(const std::map<host_port, std::string>& routes) {
  found_ = routes;
  std::set<host_port> addresses;
  for (const auto& [where, name] : routes) addresses.insert(where);
  cluster_.on_found(addresses, now());
  resume();
}

void cluster_link::resume() {
  cluster_.on_time(now());
  const instant next = cluster_.next_time();
  if (next == instant::max()) {
    timer_.cancel();
    return;
  }
  timer_.expires_at(next);
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) resume();
  });
}

void cluster_link::send(std::string packet) {
  if (waiting_.size() == waiting_max) {
    log_.write("wirebird does not read orders about routes");
    waiting_.erase(waiting_.begin() + 1, waiting_.end());
    waiting_.push_back(plane::encode(plane::follow_routes{}));
    return;
  }
  waiting_.push_back(std::move(packet));
  if (waiting_.size() == 1) send_waiting();
}

void cluster_link::send_waiting() {
  while (!waiting_.empty() && link_.send(waiting_.front())) waiting_.pop_front();
  if (waiting_.empty()) return;
  constexpr auto pause = std::chrono::milliseconds(2);
  send_timer_.expires_after(pause);
  send_timer_.async_wait([this](boost::system::error_code error) {
    if (!error) send_waiting();
  });
}

void cluster_link::set_info(const protocol::route_info& info) {
  send(plane::encode(plane::route_texts{protocol::to_json(info)}));
}

void cluster_link::dial(const dial_attempt& attempt) {
  const std::string connect = protocol::to_json(attempt.connect);
  const auto found = found_.find(attempt.address);
  const bool is_found = attempt.name.empty() && found != found_.end();
  const std::string_view name = is_found ? found->second : attempt.name;
  send(plane::encode(plane::dial_route{.dial = attempt.dial,
                                       .address = attempt.address.host,
                                       .port = attempt.address.port,
                                       .configured_route = attempt.configured_route,
                                       .needs_login = attempt.needs_login,
                                       .connect = connect,
                                       .server_name = name.substr(0, plane::reason_bytes_max),
                                       .is_by_address = is_found}));
}

void cluster_link::resolve(const std::string& host, bool is_configured) {
  resolver_.resolve(host, is_configured);
}

void cluster_link::register_route(std::uint64_t route, const protocol::route_info& peer,
                                  const protocol::route_connect* connect) {
  const std::string_view id = peer.server_id;
  const std::string_view name = peer.server_name;
  send(plane::encode(plane::register_route{.route = route,
                                           .peer_id = id.substr(0, plane::reason_bytes_max),
                                           .peer_name = name.substr(0, plane::reason_bytes_max),
                                           .has_headers = peer.headers,
                                           .takes_back = connect == nullptr || connect->echo}));
}

void cluster_link::send_info(std::uint64_t route, const protocol::route_info& info,
                             bool is_gossip) {
  const std::string text = is_gossip ? protocol::gossip_line(info) : protocol::info_line(info);
  // Half a line would end the peer's route.
  if (text.size() > plane::route_text_bytes_max) return;
  send(plane::encode(plane::send_to_route{route, text}));
}

void cluster_link::close_route(std::uint64_t route, std::string_view error,
                               std::string_view reason) {
  // The error may quote the peer, and wirebird ignores an order with a text that is too long.
  send(plane::encode(plane::close_route{route, error.substr(0, plane::reason_bytes_max), reason}));
}

void cluster_link::log(std::string_view text) {
  send(plane::encode(plane::log_line{text.substr(0, plane::log_line_bytes_max)}));
}

void cluster_link::set_client_urls(const std::string& cluster, const url_lists& plain,
                                   const url_lists& websocket) {
  send(plane::encode(plane::client_urls{lines(plain.own), lines(plain.others), cluster,
                                        lines(websocket.own), lines(websocket.others)}));
}

}  // namespace wirebird::control
