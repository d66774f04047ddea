#include "control/daemon/service.hh"

#include "control/process/sandbox.hh"
#include "control/process/shortage.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <memory>
#include <utility>
#include <variant>

#include <boost/asio/post.hpp>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {

namespace {

namespace plane = protocol::plane;
/// A sixth of the time after which wirebird replaces a silent control.
constexpr auto heartbeat_interval = std::chrono::milliseconds(500);
/// Pages are short work, and more threads would compete with the workers for cores.
constexpr int page_threads = 2;

}  // namespace

service::service(int link_descriptor)
    : threads_(tbb::global_control::max_allowed_parallelism, page_threads + 1),
      arena_(page_threads),
      link_(
          loop_, link_descriptor,
          {.on_hello = [this](const link::greeting& from) { on_hello(from); },
           .on_answer = [this](std::uint32_t id, bool is_accepted,
                               std::string_view text) { orders_.on_answer(id, is_accepted, text); },
           .on_unsupported = [this](std::uint32_t id) { orders_.on_unsupported(id); },
           .on_event = [this](plane_event event) { on_event(std::move(event)); },
           .on_account_client =
               [this](client_report client) {
                 if (system_) system_->on_client(std::move(client));
               },
           .on_lame_duck =
               [this] {
                 if (system_) system_->tell_lame_duck();
               },
           .on_ending = [this] { tell_end(); },
           .on_route_event = [this](const plane::from_wirebird& event) { on_route_event(event); },
           .on_end = [this] { end("wirebird has ended", 0); },
           .on_other_version =
               [this](std::uint64_t version) {
                 end("wirebird speaks version " + std::to_string(version) + " of the link, not " +
                         std::to_string(plane::link_version),
                     1);
               }}),
      orders_(loop_, link_),
      heartbeat_(loop_) {}

int service::run() {
  link_.start();
  loop_.run();
  return exit_code_;
}

void service::end(const std::string& reason, int exit_code) {
  if (exit_code != 0) log_.write(reason);
  exit_code_ = exit_code;
  loop_.stop();
}

void service::on_hello(const link::greeting& from) {
  constexpr unsigned text_wait_ms = 10'000;  // the writer may lose its CPU halfway
  memory_ = std::make_unique<memory_view>(from.memory, text_wait_ms);
  if (!memory_->error().empty()) {
    end(memory_->error(), 1);
    return;
  }
  const settings server = settings::parse(memory_->settings());
  load_ns_ = server.load_ns;
  configured_cluster_ = cluster_settings::parse(memory_->settings()).name;
  refresher_.emplace(loop_, link_, *memory_);
  operators_.emplace(orders_, *refresher_, *memory_);
  usage_.emplace(loop_, server.pid, *memory_);
  usage_->start();
  lists_.emplace(list_queue::surroundings{loop_, link_, *memory_, *refresher_, *usage_, arena_,
                                          std::bind_front(&service::take_snapshot, this),
                                          std::bind_front(&service::make_page, this)});
  if (cluster_link::is_wanted(memory_->settings()))
    cluster_.emplace(loop_, link_, memory_->settings(), [this] { end("cannot look up names", 1); });
  start_discovery();
  start_services();
  router_.emplace(server.http_base_path);
  router_->restore(from.state);
  start_admission();
  const std::size_t most =
      connections_each(1 + from.listeners.size(), http_server::connections_max);
  if (!server.system_account.empty())
    system_.emplace(loop_, server.server_id, orders_, access(),
                    std::bind_front(&service::show, this));
  start_observer(server.server_id);
  start_stream_watch();
  start_findings();
  serve(
      relayed_connections(loop_, from.relayed,
                          [this](auto purpose, auto made) { on_socket(purpose, std::move(made)); }),
      listener_kind::relay, most);
  for (const int each : from.listeners) serve_at(each, most);
  enter_sandbox();
  link_.send(plane::encode(plane::ready{}));
  if (system_) link_.send(plane::encode(plane::serve_requests{}));
  link_.send(plane::encode(plane::watch{.follows_clients = system_.has_value()}));
  if (cluster_) cluster_->start(memory_->settings());
  send_heartbeat();
}

void service::start_admission() {
  const auto offload = [this](std::function<void()> work, std::function<void()> done) {
    arena_.enqueue([this, work = std::move(work), done = std::move(done)] {
      work();
      boost::asio::post(loop_, done);
    });
  };
  allowed_.emplace(*memory_, offload, [this](std::string_view warning) {
    link_.send(plane::encode(plane::log_line{warning.substr(0, plane::log_line_bytes_max)}));
  });
}

server_access service::access() {
  server_access made{.accounts = [this] { return memory_->directory(); },
                     .peers = {},
                     .send = [this](std::string_view packet) { return link_.send(packet); }};
  made.recent = [this]() -> const snapshot& {
    constexpr std::int64_t age_ns_max = 200'000'000;
    const std::int64_t now_ns = std::chrono::steady_clock::now().time_since_epoch().count();
    if (!recent_ || now_ns - recent_->monotonic_now_ns > age_ns_max) recent_ = take_snapshot({});
    return *recent_;
  };
  // A reload may add an engine.
  made.engine = [this] { return settings::parse(memory_->settings()).engine; };
  if (cluster_)
    made.peers = [this] {
      std::vector<std::string> ids;
      const cluster_view links = cluster_->view();
      for (const cluster_view::route& each : links.routes) ids.push_back(each.peer_id);
      for (const gateway_view::link& each : links.gateways.links)
        if (each.is_outbound) ids.push_back(each.peer_id);
      return ids;
    };
  made.has_gateways = !gateway_settings::parse(memory_->settings()).name.empty();
  return made;
}

void service::on_event(plane_event event) {
  if (system_ && event.what == plane::message_type::resync) system_->on_lost_events();
  // A reload may be among events that were lost.
  const bool is_reload =
      event.what == plane::message_type::configured || event.what == plane::message_type::resync;
  if (is_reload) on_reload();
  events_.add(std::move(event));
}

void service::on_reload() {
  configured_cluster_ = cluster_settings::parse(memory_->settings()).name;
  // The sandbox allows no other child, so the next control starts it.
  const services_settings wanted = services_settings::parse(memory_->settings());
  if (services_ ? wanted != services_->settings() : wanted.is_on)
    return end("services have other options", 1);
  if (leaf_settings::parse(memory_->settings()).is_on &&
      !(cluster_ && cluster_->serves_leaf_nodes()))
    return end("leafnodes has its first remote", 1);
  // Each restarted control gets a resync. A services process that has not logged in yet answers a
  // reload by restarting control, so it must hear only of real ones.
  const std::uint64_t load_ns = settings::parse(memory_->settings()).load_ns;
  if (std::exchange(load_ns_, load_ns) != load_ns && services_) services_->on_reload();
  if (!cluster_) return;
  cluster_->configure(memory_->settings());
  const discovery_settings next = discovery_settings::parse(memory_->settings());
  if (finder_ ? next != finder_->settings() : next.is_on()) end("discovery has other options", 1);
}

void service::start_discovery() {
  const discovery_settings options = discovery_settings::parse(memory_->settings());
  if (!cluster_ || !options.is_on()) return;
  finder_.emplace(
      loop_, options,
      finder::callbacks{
          .on_found = [this](const found_routes& routes) { cluster_->on_found(routes); },
          .on_log = [this](std::string_view line) { cluster_->log(line); },
          .on_end = [this] { end("discovery has ended", 1); }});
}

void service::start_observer(const std::string& server_id) {
  const auto nowhere = [](std::string_view, std::string_view, std::string_view) { return false; };
  observer_.emplace(
      loop_, server_id,
      tier::observer::surroundings{
          .cluster = [this] { return cluster_ ? cluster_->view() : cluster_view(); },
          .publish = system_ ? system_->publisher() : system_publisher(nowhere),
          .show = std::bind_front(&service::show, this, ""),
          .own_users = [this] { return settings::parse(memory_->settings()).user_names; },
          .has_engine = [this] { return settings::parse(memory_->settings()).engine.is_on(); }});
  if (system_)
    system_->observe(observer_->inbox(), std::bind_front(&tier::observer::on_message, &*observer_));
}

void service::on_socket(std::string_view purpose, connection_source::socket given) {
  if (!purpose.starts_with(plane::connection_to_broker)) {
    if (services_) services_->pass(purpose, given.native_handle());
  } else if (system_) {
    system_->connect(std::move(given));
    link_.follow_clients();
  }
}

void service::on_route_event(const plane::from_wirebird& event) {
  // The workers tell of their routes, so they run.
  if (finder_ && std::holds_alternative<plane::route_state_end>(event)) finder_->announce();
  if (finder_ && std::holds_alternative<plane::leaving>(event)) finder_->withdraw();
  if (cluster_) cluster_->on_message(event);
}

void service::tell_end() {
  // The withdrawal and the system account's event run side by side; the later one confirms.
  const auto confirm = [this, open = std::make_shared<int>(finder_ ? 2 : 1)] {
    if (--*open == 0) link_.send(plane::encode(plane::end_is_told{}));
  };
  if (finder_) finder_->withdraw_for_end(confirm);
  if (system_)
    system_->tell_end(confirm);
  else
    confirm();
}

/// Comes before the first byte from an HTTP client.
void service::enter_sandbox() {
  // Libraries open files when the arena is set up and when the first date is written. The arena's
  // threads start later and inherit the filter.
  tzset();
  arena_.initialize();
  if (const std::string error = restrict_system_calls(); !error.empty()) log_.write(error);
}

void service::send_heartbeat() {
  link_.send(plane::encode(plane::heartbeat{}));
  if (finder_) {
    std::uint64_t oldest_ns = UINT64_MAX;
    for (std::size_t i = 0; i < memory_->workers(); ++i)
      oldest_ns = std::min(oldest_ns, memory_->worker(i).heartbeat_ns);
    finder_->on_heartbeat(oldest_ns);
  }
  heartbeat_.expires_after(heartbeat_interval);
  heartbeat_.async_wait([this](boost::system::error_code error) {
    if (!error) send_heartbeat();
  });
}

void service::serve(std::unique_ptr<connection_source> from, listener_kind through,
                    std::size_t connections_max) {
  const auto answer = [this](const request& asked, http_server::respond respond) {
    on_request(asked, std::move(respond));
  };
  servers_.push_back(
      std::make_unique<http_server>(std::move(from), through, connections_max, *allowed_, answer));
  servers_.back()->start();
}

void service::serve_at(int listener, std::size_t connections_max) {
  int family = 0;
  socklen_t size = sizeof family;
  if (getsockopt(listener, SOL_SOCKET, SO_DOMAIN, &family, &size) != 0) {
    close(listener);  // a newer wirebird may pass other kinds of descriptors
    return;
  }
  serve(accepted_connections(loop_, listener, family),
        family == AF_UNIX ? listener_kind::operators : listener_kind::network, connections_max);
}

void service::on_request(const request& asked, http_server::respond respond) {
  if (names_order(asked.target)) {
    operators_->on_request(asked, std::move(respond));
    return;
  }
  auto routed = router_->route(asked.target, asked.login);
  if (page* const ready = std::get_if<page>(&routed)) {
    respond(std::move(*ready));
    return;
  }
  if (const tier_request* const of_tier = std::get_if<tier_request>(&routed)) {
    const tier::viewer asking{std::string(asked.address), asked.through == listener_kind::operators,
                              asked.login == login_state::accepted};
    if (of_tier->is_for_findings) return tier_findings_->on_request(asking, std::move(respond));
    return observer_->on_request(of_tier->parameters, asking, std::move(respond));
  }
  // The query comes before the queue, so that a hung engine delays no other endpoint.
  query_engine(std::move(std::get<page_plan>(routed)), [this, respond](page_plan plan) {
    if (plan.is_short) return refresh_and_render("", std::move(plan), respond);
    rendering_.submit(std::bind_front(&service::refresh_and_render, this, "", plan), respond);
  });
}

void service::query_engine(page_plan plan, std::function<void(page_plan)> next) {
  if (plan.engine && system_ && system_->engine())
    system_->engine()->ask(plan.engine, [plan, next] { next(plan); });
  else
    next(std::move(plan));
}

void service::show(const std::string& series, page_plan plan, http_server::respond respond) {
  query_engine(std::move(plan), [this, series, respond](page_plan ready) {
    refresh_and_render(series, std::move(ready), respond);
  });
}

void service::refresh_and_render(const std::string& series, page_plan plan,
                                 http_server::respond respond) {
  if (plan.lists) return lists_->submit(series, std::move(plan), std::move(respond));
  // Workers write the rows of leaf connections only together with those of all clients.
  if (plan.rows.only_leaves && !(cluster_ && cluster_->serves_leaf_nodes())) plan.rows.open = false;
  const rows_wanted wanted = plan.rows;
  const auto take = [this](const rows_wanted& rows) { return take_snapshot(rows); };
  refresher_->refresh(wanted, [this, series, take, plan = std::move(plan),
                               respond = std::move(respond)](batch& together) {
    make_page(series, plan, together.get(plan.rows, take), respond);
    // A stalled worker makes each refresh take seconds, so all requests share the next one.
    if (!refresher_->is_done()) rendering_.start_all();
  });
}

std::shared_ptr<snapshot> service::take_snapshot(const rows_wanted& wanted) {
  // wirebird gets the counts before the client does, so that no count that a page showed is lost.
  const std::string counts = router_->state();
  link_.send(plane::encode(plane::keep_state{counts}));
  const auto on_progress = [this] {
    const bool is_late = heartbeat_.expiry() <= std::chrono::steady_clock::now();
    if (is_late) link_.send(plane::encode(plane::heartbeat{}));
  };
  const bool is_lookup_late = wanted.lookup && !refresher_->has_looked_up();
  auto made =
      std::make_shared<snapshot>(snapshot::take(*memory_, wanted, on_progress, refresher_->keys()));
  made->is_lookup_late = is_lookup_late;
  made->requests = router_->requests();
  made->login_refusals = router_->login_refusals();
  if (wanted.events) made->events = wanted.only_abnormal ? events_.abnormal() : events_.kept();
  closes_.follow(*memory_);
  if (wanted.closed) closes_.restore(made->closed, made->server.max_closed_clients);
  made->closed_slow = closes_.slow_consumers(made->monotonic_now_ns - findings::recent_ns);
  if (own_findings_) made->findings = own_findings_->latest();
  made->stalls = events_.stalls(made->monotonic_now_ns);
  made->events_total = events_.total();
  made->events_lost = events_.lost();
  if (cluster_) made->cluster = cluster_->view();
  if (made->cluster.name.empty()) made->cluster.name = configured_cluster_;
  if (finder_) made->discovery = finder_->sources();
  if (services_) made->services = services_->report();
  if (streams_) made->stored = streams_->latest();
  if (const engine_requests* const engine = system_ ? system_->engine() : nullptr) {
    made->is_engine_silent = engine->is_silent();
    if (made->server.engine.is_on()) made->engine_feature_flags = engine->feature_flags();
  }
  made->cpu_percent = usage_->cpu_percent();
  made->busy = usage_->busy();
  made->latency_periods =
      usage_->latencies().of_last(wanted.history_seconds, made->monotonic_now_ns);
  made->memory_bytes = usage_->memory_bytes();
  made->cpu_seconds = usage_->cpu_seconds();
  return made;
}

void service::make_page(const std::string& series, page_plan plan,
                        std::shared_ptr<const snapshot> from, http_server::respond respond) {
  if (plan.is_short) {
    respond(render(plan, *from));
    return;
  }
  // `respond` owns the connection, which only the event loop may destroy.
  const auto owner = std::make_shared<http_server::respond>(std::move(respond));
  arena_.enqueue(series, [this, plan = std::move(plan), owner, from = std::move(from)] {
    auto made = std::make_shared<page>(render(plan, *from));
    boost::asio::post(loop_, [owner, made] { std::exchange(*owner, nullptr)(std::move(*made)); });
  });
}

}  // namespace wirebird::control
