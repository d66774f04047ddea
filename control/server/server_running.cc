// What a running server does: lame duck mode, signals and the main loop.
#include "control/server/log/server_lines.hh"
#include "control/server/nic_check.hh"
#include "control/server/server_class.hh"
#include "dataplane/mqtt/mqtt.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/worker.hh"

#include <array>
#include <chrono>
#include <csignal>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::agent {

namespace {

constexpr duration quiet_time = std::chrono::milliseconds(500);
/// How often a lame duck checks whether all clients have left.
constexpr duration leaving_check_interval = std::chrono::milliseconds(50);
/// A worker counts a grace period from the beginning of the iteration in which the order arrives.
constexpr duration iteration_time_max = std::chrono::milliseconds(10);
constexpr duration probe_check_interval = std::chrono::milliseconds(10);
constexpr duration first_progress_line_delay = std::chrono::seconds(1);
constexpr duration progress_line_interval = std::chrono::seconds(5);
constexpr duration wall_clock_check_interval = std::chrono::seconds(2);
/// Gradual corrections apply to both clocks, so only a step changes their difference.
constexpr duration wall_clock_step_min = std::chrono::milliseconds(10);

}  // namespace

server_orders server::orders() {
  const auto leave = [this] {
    if (is_leaving()) return order_outcome{.error = "it is leaving already"};
    enter_lame_duck();
    return order_outcome{};
  };
  const auto set_urls = [this](const protocol::plane::client_urls& urls) {
    cluster_.set_client_urls(urls);
    auto next_snapshot = snapshots_.copy();
    if (cluster_.describe(next_snapshot->identity))
      publish(std::move(next_snapshot), {.tells_clients = true});
  };
  const auto table = [this]() -> const auto& { return *snapshots_.now().rules.account_table; };
  return {leave, [this] { is_reload_wanted_ = true; }, set_urls, table,
          [this] { engine_.examine(); }};
}

void server::publish(std::unique_ptr<worker::snapshot> next_snapshot, worker::order order) {
  snapshots_.publish(std::move(next_snapshot), workers_, order);
  auth_service_.describe_server(snapshots_.now().identity);
  accounts_.describe_server();
  show_settings();
}

void server::show_settings() {
  if (!is_committing_) control_.show(options_, snapshots_.now());
}

void server::serve_accounts_and_engine() {
  const route_registry* const links =
      options_.leaf.migrates_leaders() ? cluster_.routes() : nullptr;
  engine_.follow_remotes(links != nullptr ? links->connected_remotes()
                                          : std::set<std::string_view>());
  const auto has_link = [this](protocol::link_kind kind) {
    return cluster_.routes() != nullptr && cluster_.routes()->has_link(kind);
  };
  if (workers_.is_confirmed() && engine_.serve(has_link))
    publish(snapshots_.copy(), {.engine_listener = engine_.take_listener(),
                                .keeper_socket = engine_.take_keeper_socket()});
  accounts_.follow_engine();
}

void server::set_mqtt_replicas(const config::options& run, broker::options& rules) const {
  if (rules.mqtt == nullptr) return;
  const auto changed = std::make_shared<mqtt::mqtt_rules>(*rules.mqtt);
  changed->stream_replicas = mqtt_stream_replicas(run, route_addresses_.counts());
  rules.mqtt = changed;
}

void server::follow_route_addresses() {
  const route_registry* const links = options_.mqtt.port ? cluster_.routes() : nullptr;
  if (links == nullptr || is_committing_ ||
      !route_addresses_.serve(options_, links->registered_routes(), worker::read_clock()))
    return;
  auto next_snapshot = snapshots_.copy();
  set_mqtt_replicas(options_, next_snapshot->rules);
  publish(std::move(next_snapshot));
}

void server::follow_wall_clock() {
  loop_.wake_in(wall_clock_check_interval);
  const duration offset = read_wall_clock_offset();
  if (is_committing_ || !workers_.is_confirmed() ||
      std::chrono::abs(offset - snapshots_.now().rules.wall_clock_offset) < wall_clock_step_min)
    return;
  auto next_snapshot = snapshots_.copy();
  next_snapshot->rules.wall_clock_offset = offset;
  publish(std::move(next_snapshot));
}

bool server::serve_ocsp() {
  const ocsp_service::changes found = ocsp_.serve(snapshots_.now().identity);
  if (found.cache_statistics) {
    control_.set_ocsp_cache(*found.cache_statistics);
    show_settings();
  }
  return !found.must_stop;
}

void server::enter_lame_duck() {
  if (is_leaving()) return;
  socket_file_.remove();
  log_.info("Entering lame duck mode, stop accepting new clients");
  manager_.on_lame_duck(options_.leave.length);
  auto next_snapshot = snapshots_.copy();
  next_snapshot->identity.ldm = true;
  cluster_.describe(next_snapshot->identity);
  const duration grace = options_.leave.grace;
  const instant begin = worker::read_clock() - iteration_time_max;
  publish(std::move(next_snapshot), {.tells_clients = true,
                                     .leaves = true,
                                     .grace = grace,
                                     .length = options_.leave.length - grace});
  control_.events().on_lame_duck();
  engine_.on_lame_duck();
  next_progress_line_ = begin + first_progress_line_delay;
  workers_.when_confirmed([this, begin, grace] {
    if (route_registry* const routes = cluster_.routes()) routes->on_leaving();
    closing_at_ = workers_.leave_progress().clients == 0 ? never : begin + grace;
  });
}

bool server::is_alone() {
  loop_.wake_in(leaving_check_interval);
  if (!workers_.is_confirmed()) return false;
  // Check the time first: workers may have closed their last clients since the previous call.
  if (worker::read_clock() >= closing_at_) {
    log_.info("Closing existing clients");
    closing_at_ = never;
  }
  const lame_duck::worker_progress left = workers_.leave_progress();
  if (left.is_finished && left.timeouts > 0)
    log_.warning("Lame duck mode: connections closed before they were quiet: " +
                 std::to_string(left.timeouts));
  if (!left.is_finished && worker::read_clock() >= next_progress_line_) {
    next_progress_line_ = worker::read_clock() + progress_line_interval;
    log_.info("Lame duck mode: clients left: " + std::to_string(left.clients) +
              ", queue members on standby: " + std::to_string(left.standby_members) +
              ", links with unconfirmed messages: " + std::to_string(left.links));
  }
  return left.is_finished;
}

void server::show_state() {
  using phase = protocol::plane::server_phase;
  const phase serving = is_ready_ && engine_.is_ready() ? phase::ready : phase::not_ready;
  state_.set_phase(is_leaving() ? phase::lame_duck : serving);
  // The second round can begin only after every worker has carried out the first one.
  if (probe_rounds_left_ == 0 && std::exchange(signals_.is_probed, false)) probe_rounds_left_ = 2;
  if (probe_rounds_left_ > 0 && workers_.probe() && --probe_rounds_left_ == 0)
    state_.answer_probe();
  if (probe_rounds_left_ > 0 || signals_.is_probed) loop_.wake_in(probe_check_interval);
}

std::optional<int> server::obey(int signal) {
  log_.debug("Trapped \"" + std::string(text_of_signal(signal)) + "\" signal");
  switch (signal) {
    case SIGINT: return exit_after_signal;
    case SIGTERM:
      if (is_leaving()) break;  // lame duck ends the server
      return exit_after_signal;
    case SIGHUP: is_reload_wanted_ = true; break;
    case SIGUSR1:
      reopen_log(log_);
      // A waiting reload may have opened the next log file before it was rotated.
      if (!reload_steps_.empty()) reload_steps_.then([this] { reopen_log(log_); });
      break;
    case SIGUSR2: enter_lame_duck(); break;
    default: break;
  }
  return std::nullopt;
}

std::optional<int> server::run_turn() {
  control_.serve();
  workers_.serve();
  loop_.wake_at(manager_.feed_watchdog(workers_, event_loop::now()));
  serve_accounts_and_engine();
  if (options_.log.debug) resources_.on_turn();
  // Read first, so that the log gets what the driver has reported up to the fault.
  const std::array faults{transport_.fault(), dhcp_.check()};
  check_nic(transport_, workers_, control_, log_);
  for (const std::string& fault : faults) {
    if (fault.empty()) continue;
    log_.fatal(fault);
    return exit_after_lost_device;
  }
  for (const std::string& notice : transport_.news(worker::read_clock())) log_.warning(notice);
  // follow_wall_clock() lets a turn come every two seconds.
  for (const std::string& line : refused_sources_.take_warnings(worker::read_clock()))
    log_.warning(line);
  if (!serve_ocsp()) return exit_after_revocation;
  loop_.wake_at(workers_.write_events());
  if (route_registry* const routes = cluster_.routes()) routes->take_events();
  for (const int signal : std::exchange(signals_.received, {}))
    if (const auto exit_code = obey(signal)) return exit_code;
  serve_reloads();
  follow_route_addresses();
  follow_wall_clock();
  control_.tell();
  if (workers_.is_confirmed()) announce_readiness();
  show_state();
  if (is_leaving() && is_alone()) return exit_after_lame_duck;
  if (options_.log.debug || transport_.may_have_news() || workers_.has_more_to_tell() ||
      cluster_.has_late_orders())
    loop_.wake_in(quiet_time);
  return std::nullopt;
}

int server::wait_for_the_end() {
  std::vector<descriptor_watch> watches;
  const route_registry* const routes = cluster_.routes();
  for (const std::vector<int>& group :
       {workers_.descriptors(), transport_.descriptors(),
        routes != nullptr ? routes->descriptors() : std::vector<int>()})
    for (const int each : group)
      watches.emplace_back(loop_, each, [this] { resources_.on_busy(); });
  std::optional<int> exit_code;
  loop_.run_until([&] { return (exit_code = run_turn()).has_value(); });
  return *exit_code;
}

}  // namespace wirebird::agent
