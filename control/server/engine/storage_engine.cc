#include "control/server/engine/storage_engine.hh"

#include "control/config/host_port.hh"
#include "control/config/rows/jetstream.hh"
#include "control/config/version.hh"
#include "control/keeper/keeper.hh"
#include "control/server/engine/engine_check.hh"
#include "control/server/engine/reservations.hh"
#include "control/server/network/identity.hh"
#include "control/server/process/files.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <sstream>

namespace wirebird::agent {

namespace {

/// The keeper's checks read one file of each stream.
constexpr duration store_check_time_max = std::chrono::minutes(10);
constexpr duration store_check_warning_time = std::chrono::seconds(8);
/// After that the server serves core traffic, but is not ready before the engine is.
constexpr duration recovery_wait_max = std::chrono::seconds(10);
/// Longer than the keeper waits for the engine.
constexpr duration engine_stop_time_max = std::chrono::seconds(25);
constexpr duration keeper_restart_pause = std::chrono::seconds(1);
/// How often the main thread looks whether the links of a new engine are up.
constexpr int link_look_ms = 1;
constexpr duration client_hold_max = std::chrono::seconds(5);

std::string new_link_secret() {
  std::ostringstream text;
  for (const auto part : new_secret()) text << std::hex << std::uint64_t{part} << 'x';
  return text.str();
}

bool opens_stored_tiers(const engine_plan& plan) {
  return std::ranges::any_of(plan.setup().accounts, [&plan](const auto& each) {
    return each.second.extra.present != 0 && plan.stored_accounts.contains(each.first);
  });
}

}  // namespace

template <typename Condition>
void storage_engine::wait_until(Condition holds, duration longest, int interrupt) {
  const instant deadline = worker::read_clock() + longest;
  for (take_reports(); !holds() && !keeper_->has_ended(); take_reports()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - worker::read_clock());
    std::array<pollfd, 2> waited{watched(), {interrupt, POLLIN, 0}};
    if (left.count() <= 0) return;
    poll(waited.data(), waited.size(), static_cast<int>(left.count()));
    if (waited[1].revents != 0) return;
  }
}

std::string storage_engine::open(transport& connections, std::span<worker::worker* const> workers,
                                 const std::vector<unsigned>& cpus) {
  listeners_.attach(connections, workers);
  arguments_.cpus = cpus;
  if (!options_.jetstream.is_on) return "";
  const result<> opened = open_store();
  listeners_.gate.is_starting = static_cast<bool>(opened);
  return opened ? "" : give_up(opened.error);
}

result<> storage_engine::open_store() {
  const config::jetstream_options& wanted = options_.jetstream;
  config::engine_terms& terms = plan_.terms;
  terms.store_dir = wanted.store_dir.empty() ? default_store_dir() : wanted.store_dir;
  arguments_ = {terms.store_dir, wanted.engine, options_.user,
                config::has_clustered_engine(options_), arguments_.cpus};
  keeper_.emplace(arguments_);
  const auto is_checked = [this] { return !program_.empty(); };
  wait_until(is_checked, store_check_warning_time);
  if (!is_checked() && !keeper_->has_ended())
    log_.warning("Still opening the store " + terms.store_dir +
                 ": its file system is slow or does not answer");
  wait_until(is_checked, store_check_time_max);
  if (program_.empty())
    return error_result(failure_.empty() ? "the storage engine cannot be started" : failure_);
  if (arguments_.is_clustered)
    status_.peer_name = options_.server_name + std::string(protocol::broker_name_suffix);
  if (terms.link_port != 0) return {};
  const sockets::listen_result link = listeners_.open_link();
  if (link.error != 0)
    return error_result("cannot listen for the storage engine: " + cause_of(link.error));
  terms.link_port = link.port;
  terms.secret = new_link_secret();
  return {};
}

std::string storage_engine::start(protocol::server_info& identity) {
  if (!keeper_) return "";
  if (const std::string why_not = refusal_of(options_); !why_not.empty()) return give_up(why_not);
  if (const result<> opened = plan_.open(options_); !opened) return give_up(opened.error);
  const std::string name = "nats-server " + plan_.terms.version.text();
  log_.info("Starting the storage engine, " + name + " (" + program_ + ")");
  for (const std::string& each : engine_warnings(options_, plan_.terms.version)) log_.warning(each);
  plan_.server_id = identity.server_id;
  plan_.update(options_);
  configure();
  // A clustered engine replays stream updates as soon as the workers serve its route. The extra
  // tiers of stored streams must have their storage by then; the keeper asks for links after that.
  const bool awaits_tiers = arguments_.is_clustered && opens_stored_tiers(plan_);
  const auto is_recovered = [this, awaits_tiers] {
    if (plan_.needs_update() && plan_.update(options_)) configure();
    return !started_.id.empty() && (!awaits_tiers || changes_.awaits_links());
  };
  wait_until(is_recovered, recovery_wait_max, interrupt_);
  if (!failure_.empty()) return give_up(failure_);
  status_.version = plan_.terms.version.text();
  describe(identity);
  broker::engine_gate& gate = listeners_.gate;
  gate.has_advisories = plan_.terms.version.has_advisories();
  if (started_.id.empty()) gate.is_starting = false;  // core traffic waits no longer
  update_progress();
  if (!gate.secret.empty()) return "";  // a worker may be reading these
  gate.secret = plan_.terms.secret;
  gate.later_secret = gate.secret + std::string(config::later_link_suffix);
  gate.server_id = identity.server_id;
  gate.server_name = arguments_.is_clustered ? status_.peer_name : identity.server_name;
  gate.version = identity.version;
  gate.domain = options_.jetstream.domain;
  gate.cluster = arguments_.is_clustered ? options_.cluster.name : "";
  return "";
}

std::string storage_engine::give_up(const std::string& why) {
  stop();
  status_ = {};
  listeners_.gate.is_starting = false;
  if (!options_.ignore_unsupported) return why;
  log_.warning(why + "; jetstream and mqtt are ignored");
  return "";
}

void storage_engine::describe(protocol::server_info& identity) const {
  identity.jetstream = true;
  identity.api_level = api_level_;
  // Clients choose JetStream features by this number.
  if (options_.reported_version.empty() &&
      plan_.terms.version < config::engine_version::parse(config::nats_version))
    identity.version = plan_.terms.version.text();
}

std::string storage_engine::refusal_of(const config::options& run) const {
  if (!run.jetstream.is_on) return "";
  if (!keeper_ && !is_on()) return "";
  if (const result<> safe = check_advisories(run, plan_.terms.version, program_); !safe)
    return safe.error;
  const engine_access* const running = started_.id.empty() ? nullptr : &started_;
  if (const result<> safe = check_store_limits(options_, run, running); !safe) return safe.error;
  return check_reservations(run, plan_.terms.accounts, running).error;
}

void storage_engine::configure() {
  changes_.on_configured(plan_.setup().serial);
  const bool has_failed = keeper_ && !keeper_->configure(encode_setup(plan_.setup()));
  if (!std::exchange(is_unsent_, has_failed) && has_failed)
    log_.error("The storage engine cannot be given its configuration: " + cause_of(errno));
}

void storage_engine::set_accounts(jetstream_accounts all, std::uint64_t version) {
  plan_.token_accounts = std::move(all);
  accounts_version_ = version;
  reload();
}

void storage_engine::reload() {
  if (is_on() && plan_.update(options_)) configure();
  update_progress();
}

void storage_engine::update_progress() {
  progress_.has_engine = is_on();
  if (!is_on())
    progress_ = {};
  else if (!is_changing())
    progress_ = {true, accounts_version_, changes_.error(), changes_.refused()};
}

result<> storage_engine::switch_over(protocol::server_info& identity) {
  stop();
  on_engine_gone();
  status_ = {};
  plan_.cut_off_accounts.clear();
  outages_ = {};
  program_.clear();
  failure_.clear();
  is_stopping_ = false;
  listeners_.gate.is_full = listeners_.gate.is_starting = false;
  identity.jetstream = false;
  identity.api_level = 0;
  if (options_.reported_version.empty()) identity.version = config::nats_version;
  update_progress();
  if (!options_.jetstream.is_on) return {};
  const result<> opened = open_store();
  const std::string error = opened ? start(identity) : give_up(opened.error);
  return {error.empty(), error};
}

void storage_engine::follow_remotes(const std::set<std::string_view>& connected) {
  if (!is_on() || !arguments_.is_clustered || !plan_.terms.version.ends_migration_by_reload())
    return;
  const std::set<std::string> accounts =
      outages_.update(options_.leaf, connected, worker::read_clock());
  if (accounts == plan_.cut_off_accounts) return;
  const auto before = std::exchange(plan_.cut_off_accounts, accounts);
  for (const std::string& name : accounts)
    if (!before.contains(name))
      log_.warning("JetStream leaders of account " + name +
                   " leave this server: a leafnode remote is down");
  for (const std::string& name : before)
    if (!accounts.contains(name))
      log_.info("JetStream leaders of account " + name + " may return to this server");
  reload();
}

void storage_engine::stop() {
  next_keeper_at_ = never;
  if (!keeper_) return;
  is_stopping_ = true;
  keeper_->stop();
  wait_until([] { return false; }, engine_stop_time_max);
  keeper_.reset();
}

pollfd storage_engine::watched() const noexcept {
  return {keeper_ ? keeper_->descriptor() : -1, POLLIN, 0};
}

int storage_engine::timeout_ms(int longest) const noexcept {
  const bool awaits_links = changes_.awaits_links();
  if (!awaits_links && next_keeper_at_ == never && !is_unsent_ && !listeners_.gate.is_starting)
    return longest;
  const int own = awaits_links ? link_look_ms : 100;
  return longest < 0 ? own : std::min(own, longest);
}

bool storage_engine::serve() {
  if (!is_on()) return false;
  const engine_status before = status_;
  if (worker::read_clock() >= next_keeper_at_) {
    next_keeper_at_ = never;
    keeper_backoff_.on_start(worker::read_clock());
    listeners_.gate.is_full = false;
    keeper_.emplace(arguments_);
    configure();
  }
  if (keeper_) take_reports();
  if (keeper_ && keeper_->has_ended()) {
    const std::string why = std::exchange(failure_, {});
    log_.error("The storage engine is down: " +
               (why.empty() ? std::string(keeper_name) + " has ended" : why) +
               "; it is started again");
    keeper_.reset();
    on_engine_gone();
    const instant now = worker::read_clock();
    next_keeper_at_ = std::max(keeper_backoff_.on_failure(now),
                               now + keeper_restart_pause * (why.empty() ? 1 : 10));
  }
  if (plan_.needs_update()) reload();
  if (is_unsent_) configure();
  // The heartbeats of wirebird-control end the main thread's wait often enough for this.
  if (keeper_ && listeners_.gate.has_new_leaf.exchange(false)) keeper_->retry_sources();
  bool needs_snapshot = keeper_ && changes_.serve(*keeper_);
  if (plan_.is_first_step() && !is_changing()) reload();
  update_progress();
  if (admit_clients_at_ == never) admit_clients_at_ = worker::read_clock() + client_hold_max;
  if (changes_.is_linked() || worker::read_clock() >= admit_clients_at_)
    needs_snapshot = listeners_.gate.is_starting.exchange(false) || needs_snapshot;
  if (status_.id != started_.id && changes_.is_linked()) {
    status_.id = started_.id;
    log_.info("The storage engine is ready");
  }
  status_.is_disk_full = listeners_.gate.is_full;
  return needs_snapshot || status_ != before;
}

void storage_engine::take_reports() {
  // Bounded, since an engine with `debug` can write without a pause.
  for (int count = 0; count < 256; ++count) {
    const auto report = keeper_->receive();
    if (!report) return;
    on_report(*report);
  }
}

void storage_engine::on_report(const keeper_link::packet& report) {
  const std::string& text = report.text;
  switch (report.type) {
    case keeper_report::version:
      plan_.terms.version = config::engine_version::parse(text).value_or(plan_.terms.version);
      program_ = text.substr(text.find(' ') + 1);
      break;
    case keeper_report::api_level: std::istringstream(text) >> api_level_; break;
    case keeper_report::failure: failure_ = text; break;
    case keeper_report::started: {
      bool has_unlimited_links = false;
      std::istringstream(text) >> started_.id >> started_.port >> has_unlimited_links;
      started_.secret = plan_.setup().secret;
      listeners_.gate.has_unlimited_links = has_unlimited_links;
      break;
    }
    case keeper_report::ended: on_engine_gone(); break;
    case keeper_report::stored:
      if (text != options_.system_account) listeners_.gate.has_stored_streams = true;
      if (auth::read_nkey(auth::key_role::account, text)) plan_.stored_accounts.insert(text);
      break;
    case keeper_report::tiers: plan_.on_tiers(text); break;
    case keeper_report::linking:
    case keeper_report::refused:
    case keeper_report::applied:
    case keeper_report::not_applied: changes_.on_report(report); break;
    case keeper_report::replaced: on_keeper_replaced(); break;
    case keeper_report::disk:
      listeners_.gate.is_full = text == "full";
      if (text == "full")
        log_.error("The disk of " + plan_.terms.store_dir +
                   " is full: publishes to streams are refused");
      else
        log_.info("The disk of " + plan_.terms.store_dir + " has room again");
      break;
    case keeper_report::debug:
      if (log_.debug_enabled()) log_.relay("engine", log_level::debug, text);
      break;
    case keeper_report::info: log_.relay("engine", log_level::info, text); break;
    case keeper_report::warning: log_.relay("engine", log_level::warning, text); break;
    case keeper_report::error: log_.relay("engine", log_level::error, text); break;
  }
}

void storage_engine::on_keeper_replaced() {
  log_.error(std::string(keeper_name) +
             " has ended, and the storage engine with it; both are started again");
  on_engine_gone();
  listeners_.gate.is_full = false;
  if (is_stopping_)
    keeper_->stop();
  else
    configure();
}

void storage_engine::on_engine_gone() {
  if (!started_.id.empty()) ++status_.restarts;
  started_.id.clear();
  status_.id.clear();
  changes_.on_engine_gone();
  plan_.on_engine_gone();
}

}  // namespace wirebird::agent
