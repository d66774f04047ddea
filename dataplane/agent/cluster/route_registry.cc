#include "dataplane/agent/cluster/route_registry.hh"

#include "dataplane/auth/password.hh"
#include "dataplane/config/host_port.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/json_writer.hh"
#include "protocol/route/connect.hh"

#include <algorithm>
#include <array>
#include <utility>
#include <variant>

namespace wirebird::agent {

namespace {

namespace plane = protocol::plane;

/// CONNECT with the user and password that a peer wants. `json`: an object.
std::string with_login(std::string_view json, const std::string& user,
                       const auth::secret& password) {
  protocol::route_connect connect;
  if (user.empty() || !protocol::read_connect(json, connect)) return std::string(json);
  connect.user = user;
  connect.pass = password.reveal();
  return to_json(connect);
}

/// What wirebird-control gets of a peer's CONNECT: no password, but the fields of clients and
/// gateways, which show that the peer wants another port.
std::string without_password(const protocol::route_connect& connect) {
  protocol::route_connect kept = connect;
  kept.pass.clear();
  std::string text = to_json(kept);
  protocol::json_object_writer foreign;
  if (!connect.lang.empty()) foreign.add("lang", std::string_view(connect.lang));
  if (!connect.gateway.empty()) foreign.add("gateway", std::string_view(connect.gateway));
  if (!connect.account.empty()) foreign.add("account", std::string_view(connect.account));
  const std::string more = std::move(foreign).finish();
  if (more == "{}") return text;
  return more.substr(0, more.size() - 1) + "," + text.substr(1);
}

/// Where the certificate names the peer, TLS has judged it.
bool needs_password(const config::cluster_options& cluster) {
  return !cluster.user.empty() && !(cluster.tls && cluster.tls->rules.checks_peer_name);
}

/// A peer that is dialled by name must have that name. One that is dialled by address may instead
/// have the first name among the configured routes, as with nats-server. `url`: null for gossip.
void set_server_name(plane::dial_route& order, const config::route_url* url,
                     const config::cluster_options& cluster) {
  const auto has_name = [](const config::route_url& one) { return !parse_ip(one.host); };
  order.is_by_address = url == nullptr ? order.server_name.empty() : !has_name(*url);
  if (url == nullptr && !order.is_by_address) return;
  order.server_name = {};
  if (!order.is_by_address)
    order.server_name = url->host;
  else if (const auto first = std::ranges::find_if(cluster.routes, has_name);
           first != cluster.routes.end())
    order.server_name = first->host;
  order.server_name = order.server_name.substr(0, plane::reason_bytes_max);
}

/// Ends of an unregistered route that need no line from here. Probes of balancers and second
/// connections of a peer hang up, and control reports a dial that ends so. The worker logs an -ERR
/// and bytes that are not the route protocol.
bool is_quiet_end(std::string_view reason) {
  constexpr std::array<std::string_view, 5> quiet{"Client Closed", "Read Error", "Write Error",
                                                  "Server Shutdown", "Protocol Violation"};
  return std::ranges::find(quiet, reason) != quiet.end();
}

void wake_for_orders(worker::worker& one) {
  if (one.sockets) one.sockets->wake();
  if (one.port) one.port->queue.wake();
}

}  // namespace

void route_registry::open(std::vector<worker::worker*> workers,
                          const config::cluster_options& cluster) {
  workers_ = std::move(workers);
  late_orders_.resize(workers_.size());
  for (worker::worker* const each : workers_)
    each->broker.cluster_routes().tell(each->routes.emplace());
  use(cluster);
}

void route_registry::use(const config::cluster_options& next) {
  take_events();  // a peer that came in before TLS checked names still needs its password
  const config::cluster_options last = std::exchange(cluster_, next);
  if (is_leaving_) return;  // closed routes would not come back
  const bool is_other_login =
      needs_password(next) && (!needs_password(last) || next.user != last.user ||
                               next.password.reveal() != last.password.reveal());
  const bool are_other_permissions = next.imports != last.imports || next.exports != last.exports;
  for (const auto& [id, one] : routes_) {
    if (is_other_login && one.dial == 0)
      refuse(id, "Authorization Violation", "Authentication Failure");
    else if (are_other_permissions)
      refuse(id, "", "Permissions Changed");
  }
}

bool route_registry::give(std::size_t worker, std::string packet) {
  worker::worker& one = *workers_[worker];
  waiting_messages& late = late_orders_[worker];
  const bool is_given = late.empty() && one.routes->give(packet);
  wake_for_orders(one);
  if (is_given || late.add(std::move(packet))) return true;
  if (follows_ && !std::exchange(repeats_, true))
    log_.error("a worker takes no orders about routes");
  return false;
}

bool route_registry::has_late_orders() const noexcept {
  return !std::ranges::all_of(late_orders_, &waiting_messages::empty);
}

void route_registry::give_late_orders() {
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    if (late_orders_[i].empty()) continue;
    late_orders_[i].flush(
        [&](std::string_view packet) { return workers_[i]->routes->give(packet); });
    wake_for_orders(*workers_[i]);
  }
}

template <typename Order>
bool route_registry::pass_on(const Order& order) {
  const auto found = routes_.find(order.route);
  // It may have ended while the order was on its way.
  return found == routes_.end() || give(found->second.worker, plane::encode(order));
}

void route_registry::refuse(std::uint64_t id, std::string_view error, std::string_view reason) {
  // Now and not at its end: the peer may hang up first.
  if (const auto found = routes_.find(id); found != routes_.end() && !found->second.is_registered)
    explain(found->second, reason);
  pass_on(plane::close_route{.route = id, .error = error, .reason = reason});
}

void route_registry::obey(const plane::follow_routes&) {
  follows_ = repeats_ = true;
}

void route_registry::obey(const plane::route_texts& order) {
  for (std::size_t i = 0; i < workers_.size(); ++i) give(i, plane::encode(order));
}

void route_registry::obey(const plane::dial_route& order) {
  plane::dial_route complete = order;
  const bool is_configured =
      order.configured_route > 0 && order.configured_route <= cluster_.routes.size();
  std::string connect(order.connect);
  const config::route_url* const url =
      is_configured ? &cluster_.routes[order.configured_route - 1] : nullptr;
  if (url != nullptr)
    connect = with_login(connect, url->user, url->password);
  else if (order.needs_login)
    connect = with_login(connect, cluster_.user, cluster_.password);
  // The name by which discovery found an address is accepted besides those for any address.
  std::string names(order.is_by_address && url == nullptr ? order.server_name : "");
  if (!names.empty()) complete.server_name = {};
  set_server_name(complete, url, cluster_);
  if (!names.empty()) {
    if (names.size() + complete.server_name.size() < plane::reason_bytes_max)
      names.append(" ").append(complete.server_name);
    complete.server_name = names;
  }
  complete.connect = connect;
  const std::size_t worker = next_worker_++ % workers_.size();
  if (give(worker, plane::encode(complete))) dials_[order.dial] = order.configured_route;
}

void route_registry::obey(const plane::register_route& order) {
  const auto found = routes_.find(order.route);
  if (found == routes_.end() || !pass_on(order)) return;
  if (!std::exchange(found->second.is_registered, true))
    note(found->first, found->second, "Route connection created");
}

void route_registry::obey(const plane::send_to_route& order) {
  pass_on(order);
}

void route_registry::obey(const plane::close_route& order) {
  if (const auto found = routes_.find(order.route); found != routes_.end())
    found->second.is_explained = true;
  pass_on(order);
}

void route_registry::obey(const plane::log_line& order) {
  log_.warning(order.text);
}

/// In the words of nats-server.
void route_registry::note(std::uint64_t id, const route& one, std::string_view text) {
  log_.info(config::join_host_port(one.address, one.port) + " - rid:" + std::to_string(id) + " - " +
            std::string(text));
}

void route_registry::explain(route& one, std::string_view reason) {
  if (std::exchange(one.is_explained, true)) return;
  // The port of a peer that dials differs at every attempt.
  const std::string peer =
      one.dial == 0 ? "from " + one.address : "to " + config::join_host_port(one.address, one.port);
  const std::string text = "Route " + peer + " failed: " + std::string(reason);
  if (const auto line = failures_.admit(text, worker::read_clock().time_since_epoch()))
    log_.warning(*line);
}

void route_registry::on_control_gone() {
  follows_ = repeats_ = false;
  events_.clear();
}

void route_registry::on_leaving() {
  is_leaving_ = true;
  tell(plane::encode(plane::leaving{}));
}

void route_registry::tell(std::string packet) {
  if (follows_ && !repeats_) repeats_ = !events_.add(std::move(packet));
}

void route_registry::repeat_state() {
  const auto say = [this](std::string packet) { events_.add_always(std::move(packet)); };
  say(plane::encode(plane::route_state_begin{}));
  for (const auto& [id, each] : routes_) {
    say(plane::encode(plane::route_opened{.route = id,
                                          .dial = each.dial,
                                          .address = each.address,
                                          .port = each.port,
                                          .configured_route = each.configured,
                                          .is_registered = each.is_registered}));
    if (!each.is_authorized) continue;
    if (!each.connect.empty()) say(plane::encode(plane::route_connect{id, each.connect}));
    for (const std::string* const info : {&each.info, &each.leaving})
      if (!info->empty()) say(plane::encode(plane::route_info{id, *info}));
  }
  if (is_leaving_) say(plane::encode(plane::leaving{}));
  say(plane::encode(plane::route_state_end{}));
  repeats_ = false;
}

void route_registry::watch(std::vector<pollfd>& into) const {
  for (const worker::worker* const each : workers_)
    into.push_back({each->routes->descriptor(), POLLIN, 0});
  into.push_back({logins_.descriptor(), POLLIN, 0});
}

struct route_registry::event_visitor {
  route_registry& self;
  std::size_t worker;

  void operator()(const plane::route_opened& event) const {
    const bool needs_login = event.dial == 0 && needs_password(self.cluster_);
    const bool has_room = self.routes_.size() < routes_max;
    plane::route_opened complete = event;
    if (const auto dial = self.dials_.extract(event.dial))
      complete.configured_route = dial.mapped();
    self.routes_[event.route] = {.worker = worker,
                                 .dial = event.dial,
                                 .address = std::string(event.address),
                                 .port = event.port,
                                 .configured = complete.configured_route,
                                 .is_authorized = !needs_login};
    if (has_room)
      self.tell(plane::encode(complete));
    else
      self.refuse(event.route, "", "Too Many Routes");
  }
  void operator()(const plane::route_connect& event) const {
    const auto found = self.routes_.find(event.route);
    if (found != self.routes_.end()) self.judge(event.route, found->second, event.connect);
  }
  void operator()(const plane::route_info& event) const {
    const auto found = self.routes_.find(event.route);
    if (found == self.routes_.end()) return;
    route& from = found->second;
    if (from.info.empty())
      from.info = event.info;
    else if (event.info.find("\"ldm\":true") != std::string_view::npos)
      from.leaving = event.info;
    if (found->second.is_authorized) self.tell(plane::encode(event));
  }
  void operator()(const plane::route_closed& event) const {
    self.logins_.forget(event.route);
    auto gone = self.routes_.extract(event.route);
    if (!gone) return;
    if (gone.mapped().is_registered)
      self.note(event.route, gone.mapped(),
                "Router connection closed: " + std::string(event.reason));
    else if (!is_quiet_end(event.reason))
      self.explain(gone.mapped(), event.reason);
    self.tell(plane::encode(event));
  }
  void operator()(const plane::dial_failed& event) const {
    self.dials_.erase(event.dial);
    self.tell(plane::encode(event));
  }
  void operator()(const auto&) const {}
};

void route_registry::take_events() {
  for (std::size_t i = 0; i < workers_.size(); ++i)
    workers_[i]->routes->take_events([&](const plane::message_view& packet) {
      std::visit(event_visitor{*this, i}, plane::decode<plane::from_wirebird>(packet));
    });
  take_verdicts();
  give_late_orders();
}

void route_registry::judge(std::uint64_t id, route& from, std::string_view json) {
  protocol::route_connect connect;
  if (!protocol::read_connect(json, connect)) {
    refuse(id, "", "Malformed CONNECT");
    return;
  }
  from.connect = without_password(connect);
  if (from.is_authorized) {
    tell(plane::encode(plane::route_connect{id, from.connect}));
    return;
  }
  auth::secret said(connect.pass);
  const bool is_user = connect.user == cluster_.user;
  const bool is_hashed = auth::is_bcrypt(cluster_.password);
  if (is_user && (is_hashed ? logins_.is_proven(cluster_.password, said)
                            : auth::is_password(cluster_.password, said)))
    admit(id, from);
  else if (is_user && is_hashed)
    logins_.ask(id, from.address, cluster_.password, std::move(said));
  else
    refuse(id, "Authorization Violation", "Authentication Failure");
}

void route_registry::admit(std::uint64_t id, route& judged) {
  judged.is_authorized = true;
  tell(plane::encode(plane::route_connect{id, judged.connect}));
  if (!judged.info.empty()) tell(plane::encode(plane::route_info{id, judged.info}));
}

void route_registry::take_verdicts() {
  while (const auto verdict = logins_.next_answer()) {
    const auto found = routes_.find(verdict->first);
    if (found == routes_.end()) continue;
    if (verdict->second)
      admit(verdict->first, found->second);
    else
      refuse(verdict->first, "Authorization Violation", "Authentication Failure");
  }
}

}  // namespace wirebird::agent
