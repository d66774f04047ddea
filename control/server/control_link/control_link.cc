#include "control/server/control_link/control_link.hh"

#include "control/server/process/listen_address.hh"
#include "control/server/process/other_programs.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include <sys/resource.h>
#include <sys/stat.h>

namespace wirebird::agent {

namespace {

constexpr duration control_wait_max = std::chrono::seconds(2);
/// About two million events, if the heap is large enough.
constexpr std::size_t client_event_bytes_max = std::size_t{512} << 20U;

/// Whether the limits of the process refuse this memory, or it takes address space that the arenas
/// and the heap need.
bool exceeds_process_limits(const status_memory& memory) noexcept {
  if (memory.error() != 0) return memory.error() == EFBIG || memory.error() == ENOMEM;
  rlimit space{};
  struct stat file {};
  return getrlimit(RLIMIT_AS, &space) == 0 && fstat(memory.descriptor(), &file) == 0 &&
         static_cast<rlim_t>(file.st_size) > space.rlim_cur / 4;
}

/// Reduces the lists by a quarter, first those above their default size. returns: false if no list
/// can be reduced; that includes the default sizes unless `is_required`.
bool shrink_lists(status_memory::shape& lists, bool is_required) noexcept {
  const auto shrink_to = [&lists](std::size_t rows_min, std::size_t bytes_min) {
    bool has_shrunk = false;
    for (const auto& [size, least] :
         {std::pair(&lists.connections, rows_min), std::pair(&lists.accounts, rows_min),
          std::pair(&lists.token_bytes, bytes_min)}) {
      if (*size <= least) continue;
      *size = std::max(least, *size / 32 * 24);
      has_shrunk = true;
    }
    return has_shrunk;
  };
  const status_memory::shape usual{};
  return shrink_to(usual.connections, usual.token_bytes) ||
         (is_required && shrink_to(1024, std::size_t{1} << 19U));
}

std::uint64_t wall_clock_ns() {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::nanoseconds>(since_epoch).count());
}

bool has_system_users(const config::options& options) {
  if (options.operators.is_on()) return options.system_account.starts_with('A');
  // A callout service may place users in any account.
  if (options.authorization.callout) return !options.system_account.empty();
  return !options.system_account.empty() &&
         std::ranges::count(options.authorization.users, options.system_account,
                            &auth::user::account) > 0;
}

/// returns: the URL without its scheme. The loopback stands for a listener on every address.
std::string dashboard_address(const served_port& listener, std::string_view base_path) {
  while (base_path.starts_with('/')) base_path.remove_prefix(1);
  while (base_path.ends_with('/')) base_path.remove_suffix(1);
  const std::string host = means_any(listener.host) ? "127.0.0.1" : listener.host;
  return protocol::join_host_port(host, listener.port) + "/" + std::string(base_path);
}

}  // namespace

result<> control_link::listen(const config::options& options, transport& connections) {
  host_ = options.monitor.host.empty() ? options.host : options.monitor.host;
  constexpr auto kind = worker::listener_kind::monitoring;
  if (auto done = connections.bind(kind, host_, *options.monitor.http_port); !done) return done;
  if (auto done = connections.listen(kind); !done) return done;
  port_ = connections.bound(kind).port;
  const std::string scheme = options.monitor.tls ? "https" : "http";
  log_.info("Starting " + scheme + " monitor on " + protocol::join_host_port(host_, port_));
  log_.info("The dashboard is at " + scheme + "://" +
            dashboard_address(connections.bound(kind), options.monitor.base_path));
  return {};
}

/// Whether the configuration has something for wirebird-control to do.
bool control_link::needs_control(const config::options& options) const {
  return options.monitor.http_port || options.has_links() || has_system_users(options) ||
         !options.control.socket.empty() || options.control.listen || options.services.is_on();
}

result<> control_link::open(const config::options& options, const worker::snapshot& first,
                            surroundings around) {
  link_ports_ = around.link_ports;
  engine_ = around.engine;
  const bool can_reload = !options.config_file.empty();  // and then need it
  if (!can_reload && !needs_control(options)) return {};
  workers_ = around.workers;
  events_.clients.set_budget(std::min(around.memory.heap / 4, client_event_bytes_max));
  prepare_captures(options);
  prepare_process(options, around);
  if (auto error = process_->open(); !error.empty()) return std::unexpected(error);
  if (auto error = listeners_.open(options); !error.empty()) return std::unexpected(error);
  if (options.services.gateway)
    log_.info("Starting http gateway on " + to_string(*options.services.gateway));
  open_relays();
  if (options.monitor.http_port)
    if (result<> bound = listen(options, around.connections); !bound) return bound;
  if (result<> made = make_memory(around.memory, options.limits.max_closed_clients); !made)
    return made;
  const auto now = static_cast<std::uint64_t>(worker::read_clock().time_since_epoch().count());
  times_ = {.start_ns = now, .start_wall_ns = wall_clock_ns(), .load_ns = now};
  const result<std::string> settings = describe(options, first);
  if (!settings) return std::unexpected(settings.error());
  show_accounts();
  memory_->write_settings(*settings);
  events_.show_global_account(has_system_users(options));
  process_->share(memory_->descriptor(), listeners_.descriptors());
  if (needs_control(options)) process_->begin(worker::read_clock());
  return {};
}

void control_link::prepare_captures(const config::options& options) {
  std::vector<worker::capture_queue*> queues;
  for (worker::worker* const each : workers_)
    if (each->capture_of) queues.push_back(&*each->capture_of);
  captures_.emplace(log_, options.control.capture_dir);
  captures_->look_into(std::move(queues));
}

void control_link::prepare_process(const config::options& options, surroundings& around) {
  has_catalogue_ = options.services.is_on();
  account_table_ = around.orders.account_table;
  around.orders.log_warning = [this](std::string_view text) { log_.warning(text); };
  around.orders.connect_client = [this] {
    if (!has_catalogue_) return;
    address_.clients_wanted.fetch_add(1, std::memory_order_relaxed);
    workers_.front()->wake();
  };
  around.orders.has_catalogue = [this] { return has_catalogue_; };
  around.orders.pass_gateway = [this] { listeners_.pass_gateway(address_.handover); };
  around.orders.describe_accounts = [this](std::string_view keys) {
    if (memory_)
      memory_->write_account_details(
          account_details_text(account_table_(), keys, status_memory::directory_bytes_max));
  };
  orders_.emplace(workers_, *captures_, events_, around.routes, std::move(around.orders));
  control_supervisor::settings wanted{.program = find_program("wirebird-control"),
                                      .external_link = options.control.link,
                                      .address = &address_};
  wanted.on_order = [this](const auto& order) { return orders_->obey(order); };
  wanted.on_serving = [this] { workers_.front()->wake(); };
  process_.emplace(loop_, log_, events_, around.routes, std::move(wanted));
}

void control_link::open_relays() {
  for (worker::worker* const each : workers_) {
    each->http.emplace(address_, *each->sockets, each->timers, each->tasks);
    each->listeners.open(worker::listener_kind::monitoring, each->http->acceptor());
    each->tls.put_in_front(each->listeners, worker::listener_kind::monitoring);
    each->proxies.put_in_front(each->listeners, worker::listener_kind::monitoring);
  }
  workers_.front()->http->connect_to(workers_.front()->broker);
}

result<> control_link::make_memory(const memory_budget& budget, std::size_t closed_rows) {
  const std::string names = worker::counter_names(*workers_.front());
  status_memory::shape wanted{.workers = workers_.size(),
                              .counter_names = names,
                              .token_bytes = budget.token_bytes(workers_.size())};
  resident_budget_ = budget.total - budget.kernel;
  // A worker may have four times its share of the clients and leaf nodes. Unused rows take only
  // address space.
  const std::size_t all = std::size_t{budget.connections_max()} * 5 / 4 + 1024;
  wanted.connections = std::min(all, std::max(wanted.connections, 4 * all / workers_.size()));
  wanted.accounts = std::max(wanted.accounts, wanted.connections);
  // Readers also learn from these rows which connections have ended while they listed open ones.
  constexpr std::size_t spare_closed_rows = 256;
  wanted.closed = closed_rows + spare_closed_rows;
  bool is_reduced = false;
  while (exceeds_process_limits(memory_.emplace(wanted)) &&
         shrink_lists(wanted, memory_->error() != 0))
    is_reduced = true;
  if (memory_->error() != 0)
    return std::unexpected(std::string("cannot make the memory for wirebird-control: ") +
                           std::strerror(memory_->error()));
  if (is_reduced)
    log_.warning("Monitoring lists at most " + std::to_string(wanted.connections) +
                 " connections and " + std::to_string(wanted.token_bytes >> 10U) +
                 " KiB of user tokens for each worker: raise ulimit -f and ulimit -v for more");
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    workers_[i]->status.emplace(memory_->share(i));
    workers_[i]->broker.keep_closed(*workers_[i]->status);
  }
  return {};
}

void control_link::wait_for_pages(const std::function<bool()>& is_interrupted) {
  const auto is_over = [&] {
    serve();
    return !process_ || !process_->is_expected() || is_up() || is_interrupted();
  };
  if (!loop_.run_until(is_over, event_loop::now() + control_wait_max))
    log_.warning("wirebird-control is not ready: monitoring endpoints return 503 until it is");
}

result<std::string> control_link::describe(const config::options& options,
                                           const worker::snapshot& shown) const {
  if (!memory_) return "";
  std::string text = settings_text(options, shown.identity, shown.rules,
                                   {host_, port_, link_ports_, cluster_name_, *engine_, ocsp_cache_,
                                    has_reload_failed_, resident_budget_},
                                   times_, workers_.size());
  if (text.size() <= status_memory::settings_bytes_max) return text;
  return std::unexpected(
      "the settings for wirebird-control are too large (" + std::to_string(text.size()) +
      " bytes, the limit is " + std::to_string(status_memory::settings_bytes_max) +
      "): shorten monitor_allow, monitor_authorization, server_tags or server_metadata");
}

void control_link::show(const config::options& options, const worker::snapshot& now) {
  const result<std::string> settings = describe(options, now);
  if (!settings) return log_.error(settings.error());
  if (memory_) memory_->write_settings(*settings);
}

void control_link::update(const config::options& options, const worker::snapshot& now) {
  if (!memory_) return;
  times_.load_ns = static_cast<std::uint64_t>(worker::read_clock().time_since_epoch().count());
  has_catalogue_ = options.services.is_on();
  captures_->write_to(options.control.capture_dir);
  show(options, now);
  events_.show_global_account(has_system_users(options));
  process_->on_reload(worker::read_clock());
  if (needs_control(options)) process_->begin(worker::read_clock());
}

void control_link::show_accounts() {
  if (!memory_) return;
  const accounts::account_table& table = account_table_();
  memory_->write_directory(directory_.describe(table));
  bool has_limits = false;
  for (accounts::account_id id = 0; id < table.size() && !has_limits; ++id)
    if (const accounts::account* const defined = table.find(id).get())
      has_limits = defined->limits.connections || defined->limits.leaf_nodes;
  events_.set_account_limits(has_limits);
}

void control_link::report_dropped_events() {
  const std::uint64_t dropped = events_.clients.dropped();
  if (dropped == reported_drops_) return;
  memory_->write_client_events_dropped(dropped);
  if (event_loop::now() < next_drop_report_) return loop_.wake_at(next_drop_report_);
  next_drop_report_ = event_loop::now() + std::chrono::seconds(1);
  const std::uint64_t count = dropped - std::exchange(reported_drops_, dropped);
  log_.warning("Dropped " + std::to_string(count) +
               " client events for $SYS: too many are waiting for wirebird-control");
  events_.on_lost(count);
}

void control_link::tell() {
  if (!process_) return;
  events_.clients.collect();
  report_dropped_events();
  process_->send(worker::read_clock());
}

void control_link::tell_end() {
  if (!process_) return;
  // Waiting client events precede the SHUTDOWN event, as long as their number falls.
  instant deadline{};
  std::size_t fewest = SIZE_MAX;
  loop_.run_until([&] {
    tell();
    if (events_.clients.size() < fewest) deadline = event_loop::now() + control_wait_max;
    fewest = std::min(fewest, events_.clients.size());
    loop_.wake_in(std::chrono::milliseconds(1));
    return fewest == 0 || !is_up() || event_loop::now() >= deadline;
  });
  if (fewest > 0)
    log_.warning(std::to_string(events_.clients.size()) +
                 " client events for $SYS are still waiting for wirebird-control");
  if (!process_->announce_end()) return;
  const auto is_told = [this] {
    tell();
    return !process_->tells_end();
  };
  loop_.run_until(is_told, std::max(deadline, event_loop::now() + control_wait_max / 4));
}

void control_link::serve() {
  if (!process_) return;
  const instant now = worker::read_clock();
  process_->tick(now);
  captures_->tick(now);
  loop_.wake_at(captures_->next_tick());
}

}  // namespace wirebird::agent
