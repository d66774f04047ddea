#include "control/server/control_link/control_link.hh"

#include "control/config/host_port.hh"
#include "control/server/process/listen_address.hh"
#include "control/server/process/other_programs.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <utility>

namespace wirebird::agent {

namespace {

/// The words are Go's; tools and operators search for them.
std::string cannot_listen(const std::string& where, const std::string& cause) {
  return "Can't start monitoring: can't listen to the monitor port: listen tcp " + where +
         ": bind: " + cause;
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

}  // namespace

std::string control_link::listen(const config::options& options, transport& connections) {
  host_ = options.monitor.host.empty() ? options.host : options.monitor.host;
  const std::uint16_t wanted = *options.monitor.http_port;
  const std::string where = config::join_host_port(host_, wanted);
  const auto address = listen_address(host_);
  if (!address) return cannot_listen(where, "no such host");
  const auto bound = connections.bind(worker::listener_kind::monitoring, {*address, wanted});
  const int error =
      bound.error != 0 ? bound.error : connections.listen(worker::listener_kind::monitoring);
  if (error != 0) return cannot_listen(where, cause_of(error));
  port_ = bound.port;
  const std::string scheme = options.monitor.tls ? "https" : "http";
  log_.info("Starting " + scheme + " monitor on " + config::join_host_port(host_, port_));
  return "";
}

/// Whether the configuration has something for wirebird-control to do.
bool control_link::needs_control(const config::options& options) const {
  return options.monitor.http_port || options.has_links() || has_system_users(options) ||
         !options.control.socket.empty() || options.control.listen || options.services.is_on();
}

std::string control_link::open(const config::options& options,
                               const protocol::server_info& identity, const broker::options& rules,
                               surroundings around) {
  link_ports_ = around.link_ports;
  engine_ = around.engine;
  const bool can_reload = !options.config_file.empty();  // and then need it
  if (!can_reload && !needs_control(options)) return "";
  workers_ = around.workers;
  prepare_captures(options);
  prepare_process(options, around);
  if (std::string why_not = process_->open(); !why_not.empty()) return why_not;
  if (std::string why_not = listeners_.open(options); !why_not.empty()) return why_not;
  if (options.services.gateway)
    log_.info("Starting http gateway on " + to_string(*options.services.gateway));
  open_relays();
  if (options.monitor.http_port)
    if (std::string why_not = listen(options, around.connections); !why_not.empty()) return why_not;
  if (std::string why_not = make_memory(around.list_bytes, options.limits.max_closed_clients);
      !why_not.empty())
    return why_not;
  const auto now = static_cast<std::uint64_t>(worker::read_clock().time_since_epoch().count());
  times_ = {.start_ns = now, .start_wall_ns = wall_clock_ns(), .load_ns = now};
  if (std::string why_not = describe(options, identity, rules, times_); !why_not.empty())
    return why_not;
  publish(options);
  process_->share(memory_->descriptor(), listeners_.descriptors());
  if (needs_control(options)) process_->begin(worker::read_clock());
  return "";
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
  around.orders.connect_client = [this] {
    if (has_catalogue_) address_.clients_wanted.fetch_add(1, std::memory_order_relaxed);
  };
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
  process_.emplace(log_, events_, around.routes, std::move(wanted));
}

void control_link::open_relays() {
  for (worker::worker* const each : workers_) {
    each->http.emplace(address_, *each->sockets, each->timers);
    each->listeners.open(worker::listener_kind::monitoring, each->http->acceptor());
    each->tls.put_in_front(each->listeners, worker::listener_kind::monitoring);
    each->proxies.put_in_front(each->listeners, worker::listener_kind::monitoring);
  }
  workers_.front()->http->connect_to(workers_.front()->broker);
}

std::string control_link::make_memory(std::size_t list_bytes, std::size_t closed_rows) {
  const std::string names = worker::counter_names(*workers_.front());
  status_memory::shape wanted{
      .workers = workers_.size(), .counter_names = names, .list_bytes = list_bytes};
  // Never fewer, because readers also learn from these rows which open connections have ended.
  wanted.closed = std::max(wanted.closed, closed_rows);
  memory_.emplace(wanted);
  if (memory_->error() != 0)
    return std::string("cannot make the memory for wirebird-control: ") +
           std::strerror(memory_->error());
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    workers_[i]->status.emplace(memory_->share(i));
    workers_[i]->broker.keep_closed(*workers_[i]->status);
  }
  return "";
}

void control_link::wait_for_pages(int interrupt) {
  constexpr duration wait_max = std::chrono::seconds(2);
  const instant deadline = worker::read_clock() + wait_max;
  while (process_ && process_->is_expected() && !address_.up) {
    const duration left = deadline - worker::read_clock();
    if (left <= duration::zero()) {
      log_.warning("wirebird-control is not ready: monitoring pages are missing until it is");
      return;
    }
    std::array<pollfd, 2> waited{watched(), {interrupt, POLLIN, 0}};
    const auto longest = std::chrono::ceil<std::chrono::milliseconds>(left).count();
    poll(waited.data(), waited.size(), patience_ms(static_cast<int>(longest)));
    if (waited[1].revents != 0) return;
    serve();
  }
}

std::optional<served_port> control_link::monitoring() const {
  if (port_ == 0) return std::nullopt;
  return served_port{host_, port_};
}

std::string control_link::prepare(const config::options& options,
                                  const protocol::server_info& identity,
                                  const broker::options& rules) {
  if (!memory_) return "";
  prepared_times_ = times_;
  prepared_times_.load_ns =
      static_cast<std::uint64_t>(worker::read_clock().time_since_epoch().count());
  return describe(options, identity, rules, prepared_times_);
}

/// returns: as prepare().
std::string control_link::describe(const config::options& options,
                                   const protocol::server_info& identity,
                                   const broker::options& rules, const server_times& times) {
  settings_ = settings_text(options, identity, rules,
                            {host_, port_, link_ports_, cluster_name_, *engine_, ocsp_cache_},
                            times, workers_.size());
  if (settings_.size() <= status_memory::settings_bytes_max) return "";
  return "monitoring pages cannot take this configuration: what they read of it has " +
         std::to_string(settings_.size()) + " bytes, more than " +
         std::to_string(status_memory::settings_bytes_max) +
         ": shorten monitor_allow, server_tags or server_metadata";
}

void control_link::update(const config::options& options) {
  if (!memory_) return;
  times_ = prepared_times_;
  has_catalogue_ = options.services.is_on();
  captures_->write_to(options.control.capture_dir);
  publish(options);
  process_->on_reload(worker::read_clock());
  if (needs_control(options)) process_->begin(worker::read_clock());
}

void control_link::show_accounts() {
  if (memory_) memory_->write_directory(directory_.describe(account_table_()));
}

void control_link::publish(const config::options& options) {
  show_accounts();
  memory_->write_settings(settings_);
  events_.show_global_account(has_system_users(options));
}

void control_link::on_engine(const config::options& options, const protocol::server_info& identity,
                             const broker::options& rules) {
  if (memory_ && describe(options, identity, rules, times_).empty())
    memory_->write_settings(settings_);
}

void control_link::on_ocsp_cache(const std::string& statistics, const config::options& options,
                                 const protocol::server_info& identity,
                                 const broker::options& rules) {
  ocsp_cache_ = statistics;
  if (memory_ && describe(options, identity, rules, times_).empty())
    memory_->write_settings(settings_);
}

void control_link::on_lame_duck(const config::options& options,
                                const protocol::server_info& identity,
                                const broker::options& rules) {
  if (memory_ && describe(options, identity, rules, times_).empty())
    memory_->write_settings(settings_);
  events_.on_lame_duck();
}

pollfd control_link::watched() const noexcept {
  if (!process_) return {-1, 0, 0};
  const int also = process_->has_waiting() ? POLLOUT : 0;
  return {process_->descriptor(), static_cast<short>(POLLIN | also), 0};
}

void control_link::tell() {
  if (process_) process_->send(worker::read_clock());
}

void control_link::tell_end() {
  constexpr duration wait_max = std::chrono::seconds(2);
  const instant deadline = worker::read_clock() + wait_max;
  if (!process_ || !process_->announce_end()) return;
  while (process_->tells_end() && worker::read_clock() < deadline) {
    pollfd waited = watched();
    constexpr int look_ms = 100;
    poll(&waited, 1, look_ms);
    process_->receive(worker::read_clock());
    tell();
  }
}

int control_link::patience_ms(int longest) const {
  const instant next = process_ ? std::min(process_->next_tick(), captures_->next_tick()) : never;
  if (next == never) return longest;
  const duration left = next - worker::read_clock();
  const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(left).count();
  constexpr std::int64_t patience_max_ms = 60'000;
  return static_cast<int>(
      std::clamp<std::int64_t>(milliseconds, 0, longest < 0 ? patience_max_ms : longest));
}

void control_link::serve() {
  if (!process_) return;
  const instant now = worker::read_clock();
  process_->receive(now);
  process_->tick(now);
  captures_->tick(now);
}

}  // namespace wirebird::agent
