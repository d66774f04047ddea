#include "control/server/cluster/route_registry.hh"

#include "dataplane/auth/password.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/json_reader.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <variant>

namespace wirebird::agent {

namespace {

namespace plane = protocol::plane;

using worker_event = std::variant<plane::malformed, plane::unknown, plane::route_opened,
                                  plane::route_connect, plane::route_info, plane::route_confirmed,
                                  plane::route_closed, plane::dial_failed>;

/// After the last failed login of a route. nats-server repeats such a login every second.
constexpr duration greeting_withholding_time = std::chrono::seconds(30);

/// What the log calls the links of one kind, in the words of nats-server.
struct link_words {
  std::string_view id, name, closed;
};
constexpr std::array<link_words, protocol::link_kinds> words_by_kind{
    link_words{"rid", "Route", "Router connection closed: "},
    link_words{"lid", "Leafnode", "Leafnode connection closed: "},
    link_words{"gid", "Gateway", "Gateway connection closed: "}};

const link_words& words_of(const route_registry::link& one) {
  return words_by_kind[index_of(one.kind)];
}

/// The log line for a link that has been registered.
std::string created_line(const route_registry::link& one) {
  std::string line = std::string(words_of(one).name) + " connection created";
  if (one.kind != protocol::link_kind::gateway) return line;
  if (one.dial != 0) return line + " to cluster \"" + one.remote + "\"";
  std::string cluster;  // wirebird-control has checked it
  const std::array<protocol::json_member, 1> wanted{{{"gateway", &cluster}}};
  static_cast<void>(protocol::read_json_object(one.connect, wanted));
  return line + " from cluster \"" + cluster + "\"";
}

plane::route_opened opened_event(std::uint64_t id, const route_registry::link& one) {
  return {.route = id,
          .dial = one.dial,
          .address = one.address,
          .port = one.port,
          .configured_route = one.configured,
          .is_registered = one.is_registered,
          .kind = one.kind,
          .remote = one.remote};
}

/// Ends of an unregistered route that need no line from here. Probes of balancers and second
/// connections of a peer hang up, and control reports a dial that ends so. The worker logs an -ERR
/// and bytes that are not the route protocol.
bool is_quiet_end(std::string_view reason) {
  constexpr std::array<std::string_view, 5> quiet{"Client Closed", "Read Error", "Write Error",
                                                  "Server Shutdown", "Protocol Violation"};
  return std::ranges::find(quiet, reason) != quiet.end();
}

}  // namespace

void route_registry::open(std::vector<worker::worker*> workers, std::span<const nic_group> nics,
                          worker_loads* loads) {
  loads_ = loads;
  nics_ = nics;
  workers_ = std::move(workers);
  late_orders_.resize(workers_.size());
}

void route_registry::serve(protocol::link_kind kind, const link_policy& policy) {
  policies_[index_of(kind)] = &policy;
  for (worker::worker* const each : workers_)
    each->broker.report_links_to(kind, each->routes ? *each->routes : each->routes.emplace());
}

std::set<std::string_view> route_registry::connected_remotes() const {
  std::set<std::string_view> keys;
  for (const auto& [id, one] : routes_)
    if (one.kind == protocol::link_kind::leaf && one.is_registered) keys.insert(one.remote);
  return keys;
}

std::size_t route_registry::registered_routes() const {
  std::size_t count = 0;
  for (const auto& [id, one] : routes_)
    if (one.kind == protocol::link_kind::route && one.is_registered && one.data_of == 0) ++count;
  return count;
}

bool route_registry::has_link(protocol::link_kind kind) const {
  return std::ranges::any_of(routes_, [kind](const auto& each) {
    return each.second.is_registered && each.second.kind == kind;
  });
}

void route_registry::close_if(protocol::link_kind kind,
                              const std::function<bool(const link&)>& is_affected,
                              std::string_view error, std::string_view reason) {
  if (is_leaving_) return;
  for (const auto& [id, one] : routes_)
    if (one.kind == kind && one.data_of == 0 && is_affected(one)) refuse(id, error, reason);
}

void route_registry::close_accepted(protocol::link_kind kind) {
  close_if(
      kind, [](const link& one) { return one.dial == 0; }, "Authorization Violation",
      "Authentication Failure");
}

bool route_registry::give(std::size_t worker, std::string packet) {
  worker::worker& one = *workers_[worker];
  waiting_messages& late = late_orders_[worker];
  const bool is_given = late.empty() && one.routes->give(packet);
  one.wake();
  if (is_given || late.add(std::move(packet))) return true;
  if (follows_ && !std::exchange(repeats_, true))
    log_.error("The route command queue of worker " + std::to_string(worker) + " is full");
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
    workers_[i]->wake();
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

void route_registry::refuse_login(std::uint64_t id, const link& refused) {
  if (refused.kind == protocol::link_kind::route)
    for (worker::worker* const each : workers_)
      each->routes->withhold_greetings(worker::read_clock() + greeting_withholding_time);
  refuse(id, "Authorization Violation", "Authentication Failure");
}

void route_registry::obey(const plane::follow_routes&) {
  follows_ = repeats_ = true;
}

void route_registry::obey(const plane::route_texts& order) {
  for (std::size_t i = 0; i < workers_.size(); ++i) give(i, plane::encode(order));
}

void route_registry::obey(const plane::dial_route& order) {
  const link_policy* const policy = policies_[index_of(order.kind)];
  if (policy == nullptr) return;
  const dial_terms terms = policy->dial(order);
  plane::dial_route complete = order;
  complete.connect = terms.connect;
  complete.server_name = terms.server_names;
  complete.is_by_address = terms.is_by_address;
  const std::size_t worker = dialling_worker(order, terms);
  std::string command = plane::encode(complete);
  if (!give(worker, command)) return;
  if (order.kind != protocol::link_kind::route) command.clear();
  dials_[order.dial] = {order.configured_route, std::string(order.remote), std::move(command)};
  dials_[order.dial].kind = order.kind;
  if (terms.worker) dials_[order.dial].shared_worker = worker;
}

void route_registry::obey(const plane::register_route& order) {
  const auto found = routes_.find(order.route);
  if (found == routes_.end() || found->second.data_of != 0) return;
  const std::string terms = policy_of(found->second).terms(order);
  plane::register_route complete = order;
  complete.terms = terms;
  complete.data_of = 0;
  if (!pass_on(complete)) return;
  if (std::exchange(found->second.is_registered, true)) return;
  plan_data_connections(found->second);
  note(found->first, found->second, created_line(found->second));
}

void route_registry::obey(const plane::send_to_route& order) {
  pass_on(order);
}

void route_registry::obey(const plane::close_route& order) {
  if (const auto found = routes_.find(order.route); found != routes_.end())
    found->second.is_explained = true;
  pass_on(order);
}

void route_registry::note(std::uint64_t id, const link& one, std::string_view text) {
  log_.info(protocol::join_host_port(one.address, one.port) + " - " +
            std::string(words_of(one).id) + ":" + std::to_string(id) + " - " + std::string(text));
}

void route_registry::explain(link& one, std::string_view reason) {
  if (std::exchange(one.is_explained, true)) return;
  // The port of a peer that dials differs at every attempt.
  const std::string peer = one.dial == 0 ? "from " + one.address
                                         : "to " + protocol::join_host_port(one.address, one.port);
  const std::string text =
      std::string(words_of(one).name) + " " + peer + " failed: " + std::string(reason);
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

void route_registry::tell(const link& about, std::string packet) {
  if (about.data_of == 0) tell(std::move(packet));
}

void route_registry::repeat_state() {
  const auto say = [this](std::string packet) { events_.add_always(std::move(packet)); };
  say(plane::encode(plane::route_state_begin{}));
  for (const auto& [id, each] : routes_) {
    if (each.data_of != 0) continue;
    say(plane::encode(opened_event(id, each)));
    if (!each.is_authorized) continue;
    if (!each.connect.empty()) say(plane::encode(plane::route_connect{id, each.connect}));
    for (const std::string* const info : {&each.info, &each.last_info})
      if (!info->empty()) say(plane::encode(plane::route_info{id, *info}));
  }
  if (is_leaving_) say(plane::encode(plane::leaving{}));
  say(plane::encode(plane::route_state_end{}));
  repeats_ = false;
}

std::vector<int> route_registry::descriptors() const {
  std::vector<int> all{logins_.descriptor()};
  for (const worker::worker* const each : workers_) all.push_back(each->routes->descriptor());
  return all;
}

struct route_registry::event_visitor {
  route_registry& self;
  std::size_t worker;

  void operator()(const plane::route_opened& event) const {
    link& made = self.routes_[event.route];
    made = {.kind = event.kind,
            .worker = worker,
            .dial = event.dial,
            .address = std::string(event.address),
            .port = event.port,
            .is_registered = event.is_registered};
    if (auto dial = self.dials_.extract(event.dial)) {
      made.configured = dial.mapped().configured;
      made.remote = std::move(dial.mapped().remote);
      made.dial_command = std::move(dial.mapped().command);
      made.data_of = dial.mapped().data_of;
    }
    made.is_authorized = event.dial != 0 || !self.policy_of(made).login();
    if (++self.counts_[index_of(made.kind)] > self.policy_of(made).links_max())
      return self.refuse(event.route, "", "Too Many " + std::string(words_of(made).name) + "s");
    if (made.is_registered) self.note(event.route, made, created_line(made));
    self.tell(made, plane::encode(opened_event(event.route, made)));
  }
  void operator()(const plane::route_connect& event) const {
    const auto found = self.routes_.find(event.route);
    if (found != self.routes_.end()) self.judge(event.route, found->second, event.connect);
  }
  void operator()(const plane::route_info& event) const {
    const auto found = self.routes_.find(event.route);
    if (found == self.routes_.end()) return;
    link& from = found->second;
    if (from.info.empty())
      from.info = event.info;
    else if (self.policy_of(from).keeps_info(event.info))
      from.last_info = event.info;
    if (from.is_authorized) self.tell(from, plane::encode(event));
    self.admit_data_connection(event.route, from);
  }
  void operator()(const plane::route_confirmed& event) const { self.on_confirmed(event.route); }
  void operator()(const plane::route_closed& event) const {
    self.logins_.forget(event.route);
    auto gone = self.routes_.extract(event.route);
    if (!gone) return;
    link& closed = gone.mapped();
    if (closed.data_of != 0) return self.on_data_connection_closed(closed);
    --self.counts_[index_of(closed.kind)];
    if (closed.is_registered)
      self.note(event.route, closed, std::string(words_of(closed).closed).append(event.reason));
    else if (!is_quiet_end(event.reason))
      self.explain(closed, event.reason);
    self.tell(closed, plane::encode(event));
  }
  void operator()(const plane::dial_failed& event) const {
    const auto failed = self.dials_.extract(event.dial);
    if (failed && self.loads_ != nullptr)
      self.loads_->withdraw_link(role_of(worker::listener_of(failed.mapped().kind)),
                                 static_cast<unsigned>(worker));
    if (failed && failed.mapped().data_of != 0)
      self.dial_data_connection(failed.mapped().data_of);
    else
      self.tell(plane::encode(event));
  }
  void operator()(const auto&) const {}
};

void route_registry::take_events() {
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    workers_[i]->routes->take_events([&](const plane::message_view& packet) {
      std::visit(event_visitor{*this, i}, plane::decode<worker_event>(packet));
    });
    if (workers_[i]->routes->has_backlog()) workers_[i]->wake();
  }
  take_verdicts();
  give_late_orders();
}

void route_registry::judge(std::uint64_t id, link& from, std::string_view json) {
  std::optional<std::string> connect = policy_of(from).public_connect(json);
  if (!connect) return refuse(id, "", "Malformed CONNECT");
  from.connect = std::move(*connect);
  notice_data_connection(id, from);
  if (from.is_authorized) return tell(from, plane::encode(plane::route_connect{id, from.connect}));
  std::string user;
  std::string password;
  const std::array<protocol::json_member, 2> wanted{{{"user", &user}, {"pass", &password}}};
  const std::optional<link_login> login = policy_of(from).login();
  if (!login || !protocol::read_json_object(json, wanted) || user != login->user)
    return refuse_login(id, from);
  auth::secret said(password);
  const bool is_hashed = auth::is_bcrypt(login->password);
  if (is_hashed ? logins_.is_proven(login->password, said)
                : auth::is_password(login->password, said))
    admit(id, from);
  else if (is_hashed)
    logins_.ask(id, from.address, login->password, std::move(said));
  else
    refuse_login(id, from);
}

void route_registry::admit(std::uint64_t id, link& judged) {
  judged.is_authorized = true;
  // The worker sends the greeting, if it has withheld it.
  if (judged.kind == protocol::link_kind::route) pass_on(plane::send_to_route{.route = id});
  tell(judged, plane::encode(plane::route_connect{id, judged.connect}));
  if (!judged.info.empty()) tell(judged, plane::encode(plane::route_info{id, judged.info}));
  admit_data_connection(id, judged);
}

void route_registry::take_verdicts() {
  while (const auto verdict = logins_.next_answer()) {
    const auto found = routes_.find(verdict->first);
    if (found == routes_.end()) continue;
    if (verdict->second)
      admit(verdict->first, found->second);
    else
      refuse_login(verdict->first, found->second);
  }
}

}  // namespace wirebird::agent
