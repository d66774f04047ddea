// What a running server does: reloads, lame duck mode, signals and the main loop.
#include "control/server/broker_rules.hh"
#include "control/server/log/server_lines.hh"
#include "control/server/network/identity.hh"
#include "control/server/nic_check.hh"
#include "control/server/server_class.hh"
#include "dataplane/broker/mqtt/mqtt_rules.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/worker.hh"

#include <array>
#include <chrono>
#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include <poll.h>

namespace wirebird::agent {

namespace {

constexpr int quiet_time_ms = 500;
constexpr int leaving_look_ms = 50;  ///< how often a lame duck checks whether all clients have left
/// A worker counts a grace period from the beginning of the iteration in which the order arrives.
constexpr duration iteration_time_max = std::chrono::milliseconds(10);
constexpr const char* partial_reload = "; all other changes are in effect";

void set_mqtt_replicas(broker::options& rules, std::size_t replicas) {
  if (rules.mqtt == nullptr) return;
  const auto changed = std::make_shared<broker::mqtt_rules>(*rules.mqtt);
  changed->stream_replicas = replicas;
  rules.mqtt = changed;
}

}  // namespace

server_orders server::orders() {
  const auto leave = [this] {
    if (is_leaving()) return order_outcome{.error = "it is leaving already"};
    enter_lame_duck();
    return order_outcome{};
  };
  const auto set_urls = [this](const protocol::plane::client_urls& urls) {
    cluster_.set_client_urls(urls);
    tell_client_urls();
  };
  const auto table = [this]() -> const auto& { return *snapshots_.now().rules.account_table; };
  return {leave, [this] { return reload(); }, set_urls, table, [this] { engine_.examine(); }};
}

void server::tell_client_urls() {
  auto made = snapshots_.copy();
  if (!cluster_.describe(made->identity)) return;
  snapshots_.publish(std::move(made), workers_, {.tells_clients = true});
  // A cluster without a configured name may have got another one.
  auth_service_.describe_server(snapshots_.now().identity);
  accounts_.describe_server();
}

void server::show_engine() {
  snapshots_.publish(snapshots_.copy(), workers_, {.engine_listener = engine_.take_listener()});
  control_.on_engine(options_, snapshots_.now().identity, snapshots_.now().rules);
}

void server::serve_accounts_and_engine() {
  // The heartbeats of wirebird-control end the main thread's wait often enough for this.
  const route_registry* const links =
      options_.leaf.migrates_leaders() ? cluster_.routes() : nullptr;
  engine_.follow_remotes(links != nullptr ? links->connected_remotes()
                                          : std::set<std::string_view>());
  if (engine_.serve()) show_engine();
  accounts_.serve();
}

void server::follow_route_addresses() {
  const route_registry* const links = options_.mqtt.port ? cluster_.routes() : nullptr;
  if (links == nullptr ||
      !route_addresses_.serve(options_, links->registered_routes(), worker::read_clock()))
    return;
  auto made = snapshots_.copy();
  set_mqtt_replicas(made->rules, mqtt_stream_replicas(options_, route_addresses_.counts()));
  snapshots_.publish(std::move(made), workers_, {});
}

result<> server::reload_engine(bool was_on) {
  if (was_on != options_.jetstream.is_on) {
    auto made = snapshots_.copy();
    result<> switched = engine_.switch_over(made->identity);
    snapshots_.publish(std::move(made), workers_, {.tells_clients = true});
    accounts_.describe_server();
    show_engine();
    if (!switched) {
      options_.jetstream.is_on = false;  // so that the next reload tries again
      return switched;
    }
  }
  engine_.reload();
  return {};
}

std::optional<order_outcome> server::reload() {
  manager_.on_reload_begin(worker::read_clock());
  std::string why_not = try_reload();
  if (!why_not.empty() || !engine_.progress().has_engine) return report_reload(std::move(why_not));
  reloads_.add(engine_.progress(), worker::read_clock());
  return std::nullopt;
}

void server::finish_reloads() {
  const auto outcome = reloads_.outcome(accounts_.is_reloading() || engine_.is_changing(),
                                        engine_.progress(), worker::read_clock());
  if (!outcome) return;
  for (std::size_t left = reloads_.take(); left > 0; --left) {
    if (*outcome) log_.info("Reloaded the storage engine");
    control_.answer_reloads(report_reload(*outcome ? "" : outcome->error + partial_reload));
  }
}

order_outcome server::report_reload(std::string error) {
  while (error.ends_with('\n')) error.pop_back();
  if (error.empty())
    log_.info("Reloaded server configuration");
  else
    log_.error("Failed to reload server configuration: " + error);
  manager_.on_reload_end(error);
  return {.error = std::move(error)};
}

std::string server::try_reload() {
  if (options_.config_file.empty())
    return "can only reload config when a file is provided using -c or --config";
  config::command read = read_again_();
  if (!read.run) return read.fault;
  config::options& next = *read.run;
  next.generation = options_.generation + 1;
  dhcp_.apply_to(next);
  const config::reload_plan plan = config::plan_reload(options_, next);
  if (!plan.refusal.empty()) return plan.refusal;
  if (std::string why_not = engine_.refusal_of(next); !why_not.empty()) return why_not;
  auto made = snapshots_.copy();
  made->rules = rules_of(next, &made->rules);
  set_mqtt_replicas(made->rules, mqtt_stream_replicas(next, route_addresses_.counts()));
  for (const std::string& note : fit(budget_, made->rules)) log_.warning(note);
  update_identity(next, made->identity);
  add_tls(next, *made);
  if (const result<> prepared = ocsp_.prepare(next); !prepared) return prepared.error;
  if (std::string why_not = advertise(next, transport_.port(), made->identity); !why_not.empty())
    return why_not;
  if (std::string why_not = control_.prepare(next, made->identity, made->rules); !why_not.empty())
    return why_not;
  if (next.pid_file != options_.pid_file)
    if (std::string why_not = write_pid_file(next.pid_file); !why_not.empty()) return why_not;
  if (std::string why_not = log_.change(next.log); !why_not.empty()) return why_not;
  const bool had_jetstream = options_.jetstream.is_on;
  take_over(std::move(next), std::move(made), plan);
  const result<> followed = reload_engine(had_jetstream);
  announce_readiness();
  return followed ? "" : followed.error + partial_reload;
}

void server::take_over(config::options next, std::unique_ptr<worker::snapshot> made,
                       const config::reload_plan& plan) {
  workers_.show_debug(next.log.debug);
  ocsp_.commit();
  tls_service_.prepare_for(*made);
  accounts_.reload(next);
  made->successors = auth_service_.judge_by(next, made->identity);
  const bool tells_clients = says_else(snapshots_.now(), *made);
  snapshots_.publish(std::move(made), workers_, {.tells_clients = tells_clients});
  accounts_.describe_server();
  for (const std::string& change : plan.changes) log_.info(change);
  for (const std::string& warning : plan.warnings) log_.warning(warning);
  if (next.ports_file_dir != options_.ports_file_dir) {
    ports_file_.emplace(next.ports_file_dir);
    if (is_ready_) write_ports_file();
  }
  options_ = std::move(next);
  cluster_.use(options_);
  control_.update(options_);
  if (plan.logins_change) log_access();
  std::string lines;
  for (const std::string& change : plan.changes) lines += change + "\n";
  control_.events().on_configured(lines, worker::read_clock());
}

bool server::serve_ocsp() {
  const worker::snapshot& now = snapshots_.now();
  const ocsp_service::changes found = ocsp_.serve(now.identity);
  if (found.cache_statistics)
    control_.on_ocsp_cache(*found.cache_statistics, options_, now.identity, now.rules);
  return !found.must_stop;
}

void server::enter_lame_duck() {
  if (is_leaving()) return;
  socket_file_.remove();
  log_.info("Entering lame duck mode, stop accepting new clients");
  manager_.on_lame_duck(options_.leave.length);
  auto made = snapshots_.copy();
  made->identity.ldm = true;
  cluster_.describe(made->identity);
  const duration grace = options_.leave.grace;
  const instant begin = worker::read_clock() - iteration_time_max;
  snapshots_.publish(std::move(made), workers_,
                     {.tells_clients = true,
                      .leaves = true,
                      .grace = grace,
                      .length = options_.leave.length - grace});
  control_.on_lame_duck(options_, snapshots_.now().identity, snapshots_.now().rules);
  if (route_registry* const routes = cluster_.routes()) routes->on_leaving();
  closing_at_ = workers_.clients_left() == 0 ? never : begin + grace;
}

bool server::is_alone() {
  // Check the time first: workers may have closed their last clients since the previous call.
  if (worker::read_clock() >= closing_at_) {
    log_.info("Closing existing clients");
    closing_at_ = never;
  }
  return workers_.clients_left() == 0;
}

std::optional<int> server::obey(int signal) {
  log_.debug("Trapped \"" + std::string(text_of_signal(signal)) + "\" signal");
  switch (signal) {
    case SIGINT: return exit_after_sigint;
    case SIGTERM:
      if (is_leaving()) break;  // lame duck ends the server
      return exit_after_sigterm;
    case SIGHUP: reload(); break;
    case SIGUSR1: reopen_log(log_); break;
    case SIGUSR2: enter_lame_duck(); break;
    default: break;
  }
  return std::nullopt;
}

int server::wait_for_the_end() {
  // Control may have asked for the state of the routes during the start. Nothing would end the
  // first poll() for that answer.
  control_.tell();
  for (;;) {
    follow_route_addresses();
    std::vector<pollfd> waited{control_.watched(),
                               {signals_.descriptor(), POLLIN, 0},
                               transport_.watched(),
                               accounts_.watched(),
                               engine_.watched()};
    workers_.watch(waited);
    ocsp_.watch(waited);
    if (route_registry* const routes = cluster_.routes()) routes->watch(waited);
    const bool returns = options_.log.debug || transport_.may_have_news() ||
                         workers_.has_more_to_tell() || cluster_.has_late_orders() ||
                         !reloads_.empty();
    const bool returns_soon = is_leaving() || route_addresses_.is_resolving();
    const int patience_ms = returns_soon ? leaving_look_ms : returns ? quiet_time_ms : -1;
    int ready =
        manager_.poll(waited, control_.patience_ms(engine_.timeout_ms(patience_ms)), workers_);
    control_.serve();
    serve_accounts_and_engine();
    announce_readiness();
    if (ready > 0 && waited.front().revents != 0) --ready;
    if (ready != 0)
      resources_.on_busy();
    else if (options_.log.debug)
      resources_.on_quiet();
    // Read first, so that the log gets what the driver has reported up to the fault.
    const std::array faults{transport_.fault(), dhcp_.check()};
    check_nic(transport_, workers_, control_, log_);
    for (const std::string& fault : faults) {
      if (fault.empty()) continue;
      log_.fatal(fault);
      return exit_after_lost_device;
    }
    for (const std::string& news : transport_.news(workers_.all(), worker::read_clock()))
      log_.warning(news);
    if (!serve_ocsp()) return exit_after_revocation;
    workers_.write_events();
    if (route_registry* const routes = cluster_.routes()) routes->take_events();
    while (const auto signal = signals_.next()) {
      if (const auto exit_code = obey(*signal)) return *exit_code;
    }
    finish_reloads();
    control_.tell();
    if (is_leaving() && is_alone()) return exit_after_lame_duck;
  }
}

}  // namespace wirebird::agent
