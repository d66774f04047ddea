#include "control/server/server.hh"

#include "control/config/source_lists.hh"
#include "control/keeper/will_secret.hh"
#include "control/server/access_summary.hh"
#include "control/server/broker_rules.hh"
#include "control/server/engine/engine_memory.hh"
#include "control/server/log/server_lines.hh"
#include "control/server/network/identity.hh"
#include "control/server/network/mqtt_listener.hh"
#include "control/server/network/websocket_listener.hh"
#include "control/server/nic_check.hh"
#include "control/server/placement/machine.hh"
#include "control/server/placement/on_node.hh"
#include "control/server/placement/open_files.hh"
#include "control/server/placement/real_time.hh"
#include "control/server/process/io_uring_probe.hh"
#include "control/server/process/thread_failure.hh"
#include "control/server/server_class.hh"
#include "control/server/topology.hh"
#include "control/server/workers/allocator.hh"
#include "control/server/workers/prefault.hh"
#include "dataplane/worker/worker.hh"

#include <algorithm>
#include <cstdint>
#include <string>
#include <system_error>
#include <utility>

namespace wirebird::agent {

namespace {

/// The device that needs the most capabilities; they include those of the others.
std::string most_privileged_nic(const config::options& options) {
  std::string most = options.nic;
  for (const config::nic_options& each : options.nics)
    if (each.is_hardware() || most.starts_with("tap:")) most = each.nic;
  return most;
}

/// Call it after the privileges are gone: a kernel may reserve io_uring for administrators.
void open_send_rings(const worker_pool& workers) {
  for (worker::worker* const each : workers.all()) each->sockets->ring_for_sends().open();
}

void warn_of_small_window(const budget& resources, log& sink) {
  if (const auto warning = jetstream_window_warning(resources)) sink.warning(*warning);
}

void add_will_secret(const broker::options& rules, const std::string& store_dir, log& sink) {
  if (rules.mqtt == nullptr) return;
  const loaded_will_secret loaded = load_will_secret(store_dir);
  if (!loaded.warning.empty()) sink.warning(loaded.warning);
  rules.mqtt->wills->secret = loaded.secret;
  rules.mqtt->wills->is_kept = loaded.is_kept;
  rules.mqtt->wills->is_old = loaded.is_old;
}

placement place_workers(const config::options& options, const std::string& idle_notice, log& sink) {
  const machine here = machine_for(options);
  placement placed = plan_for(options, here);
  if (!placed.error.empty()) return placed;
  on_node::use(here);
  if (!idle_notice.empty()) sink.info(idle_notice);
  sink.info(in_short(placed, options.idle));
  if (const std::string warning = isolation_warning(options); !warning.empty())
    sink.warning(warning);
  if (has_workers_on_all_cpus(placed, here.size())) {
    const std::string warning = avoid_starvation(
        options.idle,
        "its workers would spin on every CPU that it may use, and starve its other threads: allow "
        "it one CPU more than it has workers, or set `idle: sleep`");
    if (!warning.empty()) sink.warning(warning);
  }
  // Drivers start threads at any time, on the CPUs that DPDK's start has seen. A failure is
  // reported when the call is repeated.
  if (std::ranges::any_of(options.nics, &config::nic_options::is_hardware))
    static_cast<void>(leave_to_workers(placed));
  return placed;
}

}  // namespace

int server::run(bool tries_io_uring, const std::string& idle_notice) {
  const std::string nic = most_privileged_nic(options_);
  if (const std::string why_not = privileges_.prepare(options_.user, nic); !why_not.empty())
    return fail(why_not);
  if (const std::string why_not = open_log(); !why_not.empty()) return fail(why_not);
  const std::size_t open_files = raise_limit_of_open_files();
  worker::snapshot& first = snapshots_.first();
  add_tls(options_, first);
  log_start(log_, first.identity, options_.commit);
  for (const std::string& note : options_.notes) log_.warning(note);
  if (!options_.config_file.empty()) log_.info("Using configuration file: " + options_.config_file);
  if (const std::string why_not = write_pid_file(options_.pid_file); !why_not.empty())
    return fail(why_not);
  const placement placed = place_workers(options_, idle_notice, log_);
  if (!placed.error.empty()) return fail(placed.error);
  budget_ = budget_of(options_, placed.workers.size(), open_files, read_free_memory());
  log_.info(text_of(budget_));
  warn_of_budget(fit(budget_, first.rules));
  if (options_.jetstream.is_on) warn_of_small_window(budget_, log_);
  make_room_for_open_files(first.rules.max_connections, open_files);
  if (const std::string why_not = open(placed); !why_not.empty()) return fail(why_not);
  if (const std::string why_not = privileges_.become_user(nic, options_.config_file);
      !why_not.empty())
    return fail(why_not);
  if (const result<> opened = accounts_.open(options_); !opened) return fail(opened.error());
  const auto has_signal = [this] { return !signals_.received.empty(); };
  if (const result<> up = engine_.start(first.identity, has_signal); !up) return fail(up.error());
  add_will_secret(first.rules, engine_.store_dir(), log_);
  if (!privileges_.notice().empty()) log_.warning(privileges_.notice());
  for (const std::string& notice : transport_.notices()) log_.warning(notice);
  for (const std::string& path : transport_.paths()) log_.info("Packets come through " + path);
  if (const std::string fault = leave_to_workers(placed); !fault.empty()) log_.warning(fault);
  const std::string unadvertised = advertise(options_, transport_.port(), first.identity);
  if (const result<> opened = open_control(); !opened) return fail(opened.error());
  for (worker::worker* const each : workers_.all())
    if (each->http) each->http->limit(budget_.files.pages);
  if (const std::string why_not = privileges_.drop(nic); !why_not.empty()) return fail(why_not);
  if (const std::string why_not = log_.renew(); !why_not.empty()) return fail(why_not);
  if (const auto ready = ocsp_.start(options_, *workers_.all()[0]); !ready)
    return fail(ready.error());
  check_nic(transport_, workers_, control_, log_);
  control_.wait_for_pages(has_signal);
  if (auto fault = listen_for_websocket(first.identity.websocket, transport_, log_); !fault.empty())
    return fail(fault);
  // With `ignore_unsupported`, the engine may have failed.
  if (first.identity.jetstream || !options_.jetstream.is_on)
    if (const auto done = listen_for_mqtt(options_, first.identity, transport_, log_); !done)
      return fail(done.error());
  if (const auto up = transport_.listen(worker::listener_kind::client); !up)
    return fail(up.error());
  log_.info("Listening for client connections on " + transport_.listens_on());
  if (options_.tls)
    log_.info(options_.tls->rules.allows_plain ? "TLS available for client connections"
                                               : "TLS required for client connections");
  if (!unadvertised.empty()) return fail(unadvertised);
  if (const std::string why_not = cluster_.listen(transport_); !why_not.empty())
    return fail(why_not);
  log_access();
  static_cast<void>(auth_service_.judge_by(options_, first.identity));
  tls_service_.open(workers_.all(), first);
  if (tries_io_uring) open_send_rings(workers_);
  workers_.start(options_.prefault, budget_.memory, first.rules.heap_bytes_max, placed);
  accounts_.start();
  announce_readiness();
  if (options_.has_links() && !control_.is_up()) cluster_.log_lack_of_control();
  const int exit_code = wait_for_the_end();
  shut_down();
  return exit_code;
}

void server::shut_down() {
  log_.info("Initiating Shutdown...");
  state_.set_phase(protocol::plane::server_phase::stopping);
  socket_file_.remove();
  cancel_reloads();
  // Logins may wait for an account. The second round covers what the workers have passed to each
  // other in the first one.
  for (int round = 0; round < 2; ++round)
    workers_.finish_input([this] { serve_accounts_and_engine(); });
  engine_.stop([this] { manager_.on_engine_stop(); });
  control_.tell_end();
  workers_.finish_input([] {});  // what has arrived since, while logins can still be checked
  stop_threads();
  workers_.write_last_events();
  resources_.on_end(transport_);
  log_.info("Server Exiting..");
}

void server::stop_threads() {
  accounts_.stop();
  auth_service_.stop();
  tls_service_.stop();
  ocsp_.stop();
  workers_.stop();
}

int server::fail(const std::string& why) {
  engine_.stop([] {});
  stop_threads();
  log_.fatal(why);
  return exit_after_failed_start;
}

std::string server::open_log() {
  const privileges::as_user from_the_first_line_on(privileges_);
  return log_.open();
}

std::string server::open(const placement& placed) {
  if (std::string why_not = workers_.make(placed, snapshots_.now(), options_, budget_.memory.arena);
      !why_not.empty())
    return why_not;
  auth_service_.open(workers_.all());
  snapshots_.first().sources = allowed_sources_of(options_);
  for (worker::worker* const each : workers_.all()) {
    each->sources.use(snapshots_.now().sources.get());
    refused_sources_.watch(each->sources);
  }
  const std::uint32_t clients = snapshots_.now().rules.max_connections;
  if (std::string why_not = transport_.open(options_, limits_of_sockets(budget_, clients),
                                            workers_.all(), placed.workers_by_nic, dhcp_);
      !why_not.empty())
    return why_not;
  dhcp_.apply_to(options_);
  if (const result<> opened = open_unix_socket(); !opened)
    return "unix_socket: cannot listen at " + options_.unix_socket.path + ": " + opened.error();
  auto& told = snapshots_.first().identity.websocket;
  if (auto fault = open_websocket(options_, transport_, workers_.all(), told); !fault.empty())
    return fault;
  if (auto done = open_mqtt(options_, transport_, workers_.all(), snapshots_.first().identity);
      !done) {
    if (!options_.ignore_unsupported) return done.error();
    log_.warning(done.error() + "; mqtt is ignored");
  }
  if (auto fault = cluster_.open(options_, transport_, workers_.all()); !fault.empty())
    return fault;
  return engine_.open(transport_, workers_.all(), placed.others).error_or("");
}

result<> server::open_unix_socket() {
  const config::unix_socket_options& wanted = options_.unix_socket;
  if (wanted.path.empty()) return {};
  auto listener = socket_file_.listen(wanted, privileges_.next_uid(), privileges_.next_gid());
  if (!listener) return std::unexpected(listener.error());
  std::string line = "Listening for local clients on " + wanted.path;
  std::unique_ptr<sockets::ring_budget> rings;
  if (wanted.offers_rings()) {
    rings = std::make_unique<sockets::ring_budget>(wanted.ring_size, budget_.memory.rings);
    line += ", with shared memory for " + std::to_string(rings->available());
  }
  if (const int error = transport_.adopt_unix_socket(listener->release(), std::move(rings)))
    return std::unexpected(cause_of(error));
  log_.info(line);
  return {};
}

result<> server::open_control() {
  return control_.open(options_, snapshots_.now(),
                       {.workers = workers_.all(),
                        .connections = transport_,
                        .routes = cluster_.routes(),
                        .link_ports = cluster_.ports(),
                        .orders = orders(),
                        .memory = budget_.memory,
                        .engine = &engine_.status()});
}

void server::announce_readiness() {
  if (is_ready_ || !engine_.is_ready() || (options_.has_links() && !control_.is_up())) return;
  is_ready_ = true;
  log_.info("Server is ready");
  if (const std::string error = ports_file_writer()(); !error.empty()) log_.error(error);
  manager_.on_ready(transport_.listens_on());
}

void server::log_access() {
  for (const std::string& warning : password_warnings(options_)) log_.warning(warning);
  log_.info(access_summary(options_, transport_.listens_on()));
  if (const std::string line = config::source_summary(options_); !line.empty()) log_.info(line);
}

std::function<std::string()> server::ports_file_writer() {
  using kind = worker::listener_kind;
  const auto served = [this](kind which, const auto& block) {
    return served_port{transport_.bound(which).host, transport_.bound(which).port,
                       block.has_value()};
  };
  return std::bind_front(&ports_file::write, ports_file_, served(kind::client, options_.tls),
                         served(kind::monitoring, options_.monitor.tls),
                         served(kind::route, options_.cluster.tls),
                         snapshots_.now().identity.websocket);
}

int run_server(config::options options, const std::string& idle_notice,
               std::function<config::command()> read_again) {
  // Reading a large configuration takes several times the memory that stays in use.
  allocator::return_free_pages();
  if (options.prefault > 0) prefault::prepare_process();
  // This thread allocates the tables of the workers.
  if (const auto mode = free_pages_of(options); mode == allocator::free_pages::kept)
    allocator::use_own_heap(mode);
  const std::int64_t memory_store = container_memory_store();
  limit_engine_heap(options);
  const bool tries_io_uring = !options.no_io_uring && may_try_io_uring();
  server made(std::move(options), std::move(read_again));
  made.set_default_memory_store(memory_store);
  try {
    return made.run(tries_io_uring, idle_notice);
  } catch (const std::system_error& lack) {  // of threads
    return made.fail(thread_failure(lack));
  }
}

}  // namespace wirebird::agent
