#include "control/server/engine/storage_engine.hh"

#include "control/config/version.hh"
#include "control/keeper/account_requests.hh"
#include "control/keeper/keeper.hh"
#include "control/server/engine/single_replicas.hh"
#include "control/server/process/files.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <chrono>
#include <functional>
#include <sstream>

namespace wirebird::agent {

namespace {

/// Longer than the keeper waits for an engine that makes no progress.
constexpr duration engine_stop_time_max = std::chrono::seconds(25);
/// How long a stop waits for an engine that reads nothing from its links.
constexpr duration link_stall_max = std::chrono::seconds(5);
constexpr duration keeper_restart_pause = std::chrono::seconds(1);
/// How often the main thread looks whether the links of a new engine are up.
constexpr duration link_check_interval = std::chrono::milliseconds(1);
/// The same for the other changes that cause no event.
constexpr duration engine_check_interval = std::chrono::milliseconds(250);
constexpr duration first_client_check_interval = std::chrono::milliseconds(25);
constexpr duration client_hold_max = std::chrono::seconds(5);

}  // namespace

void storage_engine::commit(const protocol::server_info& identity) {
  if (is_on() && !options_.jetstream.is_on) {
    status_ = {};
    begin_stop();
  } else if (is_prepared()) {
    status_ = {};
    status_.version = plan_.inputs.version.text();
    if (arguments_.is_clustered)
      status_.peer_name = options_.server_name + std::string(protocol::broker_name_suffix);
  }
  reload();
  if (!is_on() || !gate_.secret.empty()) return;  // a worker may be reading these
  gate_.secret = plan_.inputs.secret;
  gate_.later_secret = gate_.secret + std::string(config::later_link_suffix);
  gate_.server_id = identity.server_id;
  gate_.server_name = arguments_.is_clustered ? status_.peer_name : identity.server_name;
  gate_.version = identity.version;
  gate_.domain = options_.jetstream.domain;
  gate_.cluster = arguments_.is_clustered ? options_.cluster.name : "";
}

void storage_engine::describe(const config::options& run, protocol::server_info& identity) const {
  identity.jetstream = run.jetstream.is_on && (is_on() || is_prepared());
  identity.api_level = identity.jetstream ? api_level_ : 0;
  if (!run.reported_version.empty()) return;
  // Clients choose JetStream features by this number.
  identity.version = config::nats_version;
  if (identity.jetstream &&
      plan_.inputs.version < config::engine_version::parse(config::nats_version))
    identity.version = plan_.inputs.version.text();
}

void storage_engine::start_keeper() {
  gate_.is_full = false;
  needs_keeper_socket_ = gate_.has_group_commit;
  keeper_.emplace(loop_, arguments_, [this] { take_reports(); });
  take_reports();
}

void storage_engine::configure() {
  changes_.on_configured(plan_.setup().serial);
  if (keeper_ && needs_keeper_socket_) {
    keeper_socket_ = keeper_->begin_group_commit();
    needs_keeper_socket_ = !keeper_socket_;
  }
  const bool has_failed =
      keeper_ && (needs_keeper_socket_ ||
                  !keeper_->send_file(keeper_command::configure, encode_setup(plan_.setup())));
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

void storage_engine::follow_remotes(const std::set<std::string_view>& connected) {
  if (!is_on() || !arguments_.is_clustered || !plan_.inputs.version.ends_migration_by_reload())
    return;
  const std::set<std::string> accounts =
      outages_.update(options_.leaf, connected, event_loop::now());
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

void storage_engine::on_lame_duck() {
  if (!is_on() || !arguments_.is_clustered) return;
  gate_.is_leaving = plan_.is_leaving = true;
  reload();
}

void storage_engine::begin_stop() {
  next_keeper_at_ = never;
  // A keeper that is still checking the store has no engine, so nothing has to wait for it.
  stop_by_ = std::min(stop_by_,
                      event_loop::now() + (program_.empty() ? duration() : engine_stop_time_max));
  if (keeper_) keeper_->command(keeper_command::stop);
}

bool storage_engine::finish_stop() {
  if (stop_by_ == never) return true;
  loop_.wake_at(stop_by_);
  if (keeper_ && !keeper_->has_ended() && event_loop::now() < stop_by_) return false;
  if (keeper_ && keeper_->has_ended())
    if (const std::string signal = keeper_->fatal_signal(); !signal.empty())
      log_.error(std::string(keeper_name) + " has ended (" + signal + ")");
  keeper_.reset();
  stop_by_ = never;
  if (is_on()) return true;  // the server ends
  on_engine_gone();
  status_ = {};
  plan_.cut_off_accounts.clear();
  plan_.stored_accounts.clear();
  outages_ = {};
  has_left_ = has_stored_data_ = false;
  program_.clear();
  keeper_socket_.reset();
  failure_.clear();
  gate_.is_full = gate_.is_starting = gate_.has_stored_streams = false;
  return true;
}

void storage_engine::await_links(const std::function<void()>& on_progress) {
  std::uint64_t least = gate_.unconfirmed_bytes;
  instant progressed_at = event_loop::now();
  instant reported_at = progressed_at;
  loop_.run_until([&] {
    const instant now = event_loop::now();
    if (const std::uint64_t left = gate_.unconfirmed_bytes; left < least) {
      least = left;
      progressed_at = now;
    }
    if (progressed_at - reported_at >= std::chrono::seconds(1)) {
      reported_at = now;
      on_progress();
    }
    loop_.wake_in(link_check_interval);
    return least == 0 || now - progressed_at >= link_stall_max;
  });
}

void storage_engine::stop(const std::function<void()>& on_progress) {
  if (keeper_) on_progress();
  if (gate_.unconfirmed_bytes > 0) await_links(on_progress);
  begin_stop();
  loop_.run_until([&, deadline = stop_by_]() mutable {
    if (std::exchange(deadline, stop_by_) < stop_by_) on_progress();
    return finish_stop();
  });
}

bool storage_engine::serve(const link_test& has_link) {
  if (!finish_stop()) return false;
  if (!is_on()) return std::exchange(published_status_, {}) != engine_status();
  if (event_loop::now() >= next_keeper_at_) {
    next_keeper_at_ = never;
    keeper_backoff_.on_start(event_loop::now());
    start_keeper();
    configure();
  }
  if (keeper_ && keeper_->has_ended()) {
    const std::string why = std::exchange(failure_, {});
    log_.error("The storage engine is down: " +
               (why.empty() ? std::string(keeper_name) + " has ended" : why) +
               "; it is started again");
    keeper_.reset();
    reply_ = reply_.value_or("");
    on_engine_gone();
    const instant now = event_loop::now();
    next_keeper_at_ = std::max(keeper_backoff_.on_failure(now),
                               now + keeper_restart_pause * (why.empty() ? 1 : 10));
  }
  if (plan_.needs_update()) reload();
  if (is_unsent_) configure();
  if (keeper_ && gate_.has_new_leaf.exchange(false))
    keeper_->command(keeper_command::retry_sources);
  bool needs_snapshot = keeper_ && changes_.serve(*keeper_);
  if (plan_.is_first_step() && !is_changing()) reload();
  update_progress();
  needs_snapshot = update_gate(has_link) || needs_snapshot;
  if (status_.id != started_id_ && changes_.is_linked()) {
    status_.id = started_id_;
    log_.info("The storage engine is ready");
  }
  status_.is_disk_full = gate_.is_full;
  gate_.has_used_cluster_traffic = plan_.has_used_cluster_traffic();
  loop_.wake_at(next_keeper_at_);
  if (changes_.awaits_links()) loop_.wake_in(link_check_interval);
  if (arguments_.is_clustered || is_unsent_ || gate_.is_starting)
    loop_.wake_in(engine_check_interval);
  return std::exchange(published_status_, status_) != status_ || needs_snapshot || keeper_socket_;
}

bool storage_engine::update_gate(const link_test& has_link) {
  const instant now = event_loop::now();
  const bool is_alone = arguments_.is_clustered && !has_link(protocol::link_kind::route) &&
                        !has_link(protocol::link_kind::gateway);
  const bool can_ask = is_alone && keeper_ && !started_id_.empty();
  if (can_ask && !std::exchange(has_asked_for_single_replicas_, true))
    keeper_->command(keeper_command::find_single_replicas);
  bool has_changed = gate_.is_isolated.exchange(is_alone) != is_alone;
  if (gate_.single_replicas != single_replicas_) {
    gate_.single_replicas = single_replicas_;
    gate_.is_watching = false;
    has_changed = true;
  }

  // Until a worker watches those streams, their first client would get `no responders`.
  const bool awaits_streams = can_ask && has_stored_data_ && !gate_.is_watching;
  if (admit_clients_at_ == never) admit_clients_at_ = now + client_hold_max;
  if ((changes_.is_linked() && !awaits_streams) || now >= admit_clients_at_)
    has_changed = gate_.is_starting.exchange(false) || has_changed;
  if (awaits_streams && gate_.is_starting) loop_.wake_in(first_client_check_interval);
  return has_changed;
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
      plan_.inputs.version = config::engine_version::parse(text).value_or(plan_.inputs.version);
      program_ = text.substr(text.find(' ') + 1);
      break;
    case keeper_report::api_level: std::istringstream(text) >> api_level_; break;
    case keeper_report::failure: failure_ = text; break;
    case keeper_report::started: on_engine_started(text); break;
    case keeper_report::ended: on_engine_gone(); break;
    case keeper_report::stopping:
      if (stop_by_ != never) stop_by_ = event_loop::now() + engine_stop_time_max;
      break;
    case keeper_report::stored:
      has_stored_data_ = true;
      if (text != options_.system_account) gate_.has_stored_streams = true;
      if (auth::read_nkey(auth::key_role::account, text)) plan_.stored_accounts.insert(text);
      break;
    case keeper_report::reply:
      if (text.starts_with(static_cast<char>(query_id_))) reply_ = text.substr(1);
      break;
    case keeper_report::prepared: {
      std::uint64_t serial = 0;
      std::istringstream(text) >> serial;
      plan_.tokens().release(serial);
      break;
    }
    case keeper_report::tiers: plan_.on_tiers(text); break;
    case keeper_report::single_replicas:
      single_replicas_ = std::make_shared<const engine::single_replica_list>(
          read_single_replicas(text, options_.server_name, plan_.setup()));
      break;
    case keeper_report::linking:
    case keeper_report::refused:
    case keeper_report::applied:
    case keeper_report::not_applied: changes_.on_report(report); break;
    case keeper_report::replaced: on_keeper_replaced(); break;
    case keeper_report::dispensable:
      log_.info("Stopping the storage engine: other servers hold all its streams and consumers");
      has_left_ = true;
      begin_stop();
      break;
    case keeper_report::disk:
      gate_.is_full = text == "full";
      if (text == "full")
        log_.error("The disk of " + plan_.inputs.store_dir +
                   " is full: publishes to streams are refused");
      else
        log_.info("The disk of " + plan_.inputs.store_dir + " has room again");
      break;
    case keeper_report::debug:
      if (log_.debug_enabled()) log_.relay("engine", log_level::debug, text);
      break;
    case keeper_report::info: log_.relay("engine", log_level::info, text); break;
    case keeper_report::warning: log_.relay("engine", log_level::warning, text); break;
    case keeper_report::error: log_.relay("engine", log_level::error, text); break;
  }
}

void storage_engine::on_engine_started(const std::string& report) {
  started_program_ = version_of_file(program_);
  bool has_unlimited_links = false;
  std::uint16_t client_port = 0;
  std::istringstream(report) >> started_id_ >> has_unlimited_links >> client_port;
  gate_.has_unlimited_links = has_unlimited_links;
  const engine_access access{client_port, started_id_, plan_.setup().secret};
  plan_.tokens().loads().on_engine_ready(std::bind_front(has_loaded_account, access));
}

void storage_engine::on_keeper_replaced() {
  log_.error(std::string(keeper_name) +
             " has ended, and the storage engine with it; both are started again");
  reply_ = reply_.value_or("");
  on_engine_gone();
  gate_.is_full = false;
  needs_keeper_socket_ = gate_.has_group_commit;
  if (stop_by_ != never)
    keeper_->command(keeper_command::stop);
  else
    configure();
}

void storage_engine::on_engine_gone() {
  if (!started_id_.empty() && !has_left_) ++status_.restarts;
  started_id_.clear();
  status_.id.clear();
  single_replicas_.reset();
  has_asked_for_single_replicas_ = false;
  changes_.on_engine_gone();
  plan_.on_engine_gone();
}

}  // namespace wirebird::agent
