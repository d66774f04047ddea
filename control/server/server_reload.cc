// A reload is a sequence of steps. Those that can fail only prepare, and the others commit.
#include "control/server/log/log_file.hh"
#include "control/server/process/thread_failure.hh"
#include "control/server/server_class.hh"
#include "dataplane/base/check.hh"

#include <algorithm>
#include <system_error>
#include <vector>

namespace wirebird::agent {

/// What a reload has prepared. Destroying it undoes the preparation.
struct server::prepared_reload {
  config::options next;
  config::reload_plan plan;
  std::unique_ptr<worker::snapshot> snapshot;
  std::uint64_t snapshot_base = 0;  ///< snapshots::count() when it was made
  std::vector<std::string> budget_warnings;
  tentative_files files;
  std::unique_ptr<log_target> log_file;
};

void server::serve_reloads() {
  if (reload_steps_.empty() && std::exchange(is_reload_wanted_, false)) begin_reload();
  const auto outcome = reload_steps_.empty() ? std::nullopt : reload_steps_.advance();
  if (outcome) {
    engine_.discard_start();
    // The next reload does not wait until the engine and the resolver have confirmed this one.
    if (*outcome && (engine_.progress().has_engine || options_.operators.is_on()))
      reloads_.add(answer_reload_, engine_.progress(), event_loop::now());
    else
      report_reload(answer_reload_, *outcome);
    loop_.wake();
  }
  loop_.wake_at(reloads_.deadline());
  if (auto confirmed = reloads_.outcome(accounts_.is_reloading() || engine_.is_changing(),
                                        engine_.progress(), event_loop::now())) {
    if (*confirmed && !accounts_.reload_error().empty())
      *confirmed = std::unexpected(accounts_.reload_error());
    report_confirmation(*confirmed);
  }
}

void server::cancel_reloads() {
  const result<> cancelled = std::unexpected("the server is shutting down");
  report_confirmation(cancelled);
  if (!reload_steps_.empty()) report_reload(answer_reload_, cancelled);
  if (is_reload_wanted_) report_reload(control_.take_reload_requests(), cancelled);
  reload_steps_.cancel();
}

void server::report_confirmation(result<> outcome) {
  if (!outcome) outcome.error() += "; all other changes are in effect";
  for (const reload_answer& each : reloads_.take()) {
    if (outcome && engine_.progress().has_engine) log_.info("Reloaded the storage engine");
    report_reload(each, outcome);
  }
}

void server::report_reload(const reload_answer& answer, const result<>& outcome) {
  std::string error = outcome.error_or("");
  while (error.ends_with('\n')) error.pop_back();
  if (outcome)
    log_.info("Reloaded server configuration");
  else
    log_.error("Failed to reload server configuration: " + error);
  manager_.on_reload_end(error);
  // Reading a large configuration takes several times the memory that stays in use.
  if (options_.prefault == 0) allocator::return_own_free_pages();
  if (answer) answer({.error = error});
}

void server::begin_reload() {
  manager_.on_reload_begin(event_loop::now());
  answer_reload_ = [this, number = state_.begin_reload(),
                    answer = control_.take_reload_requests()](const order_outcome& outcome) {
    const bool had_failed = state_.has_reload_failed();
    state_.end_reload(number, outcome.error);
    control_.set_reload_failed(state_.has_reload_failed());
    if (had_failed != state_.has_reload_failed()) show_settings();
    if (answer) answer(outcome);
  };
  if (options_.config_file.empty())
    return report_reload(
        answer_reload_,
        std::unexpected("can only reload config when a file is provided using -c or --config"));
  const auto reload = std::make_shared<prepared_reload>();
  reload_steps_.attempt_on_thread([reload, read_again = read_again_]() -> result<> {
    config::command read = read_again();
    if (!read.run) return std::unexpected(read.fault);
    reload->next = std::move(*read.run);
    return {};
  });
  reload_steps_.attempt([this, reload] { return check_reload(*reload); });
  reload_steps_.then([this, reload] {
    add_preparation(reload);
    add_commit(reload);
  });
}

result<> server::check_reload(prepared_reload& reload) {
  reload.next.generation = options_.generation + 1;
  dhcp_.apply_to(reload.next);
  reload.plan = config::plan_reload(options_, reload.next);
  if (!reload.plan.refusal.empty()) return std::unexpected(reload.plan.refusal);
  if (result<> checked = make_snapshot(reload); !checked) return checked;
  if (const auto settings = control_.describe(reload.next, *reload.snapshot); !settings)
    return std::unexpected(settings.error());
  try {
    tls_service_.prepare_for(*reload.snapshot);
    auth_service_.prepare_for(reload.next);
  } catch (const std::system_error& error) {
    return std::unexpected(thread_failure(error));
  }
  return ocsp_.prepare(reload.next);
}

result<> server::make_snapshot(prepared_reload& reload) {
  reload.snapshot = snapshots_.copy();
  reload.snapshot_base = snapshots_.count();
  worker::snapshot& next_snapshot = *reload.snapshot;
  next_snapshot.rules = rules_of(reload.next, &next_snapshot.rules);
  set_mqtt_replicas(reload.next, next_snapshot.rules);
  reload.budget_warnings = fit(budget_, next_snapshot.rules);
  update_identity(reload.next, next_snapshot.identity);
  add_tls(reload.next, next_snapshot);
  next_snapshot.sources = allowed_sources_of(reload.next);
  const std::string error = advertise(reload.next, transport_.port(), next_snapshot.identity);
  if (!error.empty()) return std::unexpected(error);
  return {};
}

void server::add_preparation(const std::shared_ptr<prepared_reload>& reload) {
  if (reload->next.pid_file != options_.pid_file)
    reload_steps_.attempt_on_thread([reload] {
      reload->files.add(reload->next.pid_file);
      return reserve_pid_file(reload->next.pid_file);
    });
  if (!reload->next.log.file.empty() && log_.would_move(reload->next.log))
    reload_steps_.attempt_on_thread([reload]() -> result<> {
      const config::logging& wanted = reload->next.log;
      reload->files.add(wanted.file);
      auto opened = open_log_file({wanted.file, wanted.size_limit, wanted.files_max});
      if (!opened) return std::unexpected(opened.error());
      reload->log_file = std::move(*opened);
      return {};
    });
  engine_.prepare_reload(reload_steps_, reload->next);
}

void server::add_commit(const std::shared_ptr<prepared_reload>& reload) {
  // This step decides: it either fails without an effect, or is the first change.
  reload_steps_.attempt([this, reload]() -> result<> {
    const std::string error = log_.change(reload->next.log, std::move(reload->log_file));
    if (!error.empty()) return std::unexpected(error);
    reload->files.keep();
    return {};
  });
  const auto write = [this](std::function<std::string()> file) {
    const auto error = std::make_shared<std::string>();
    reload_steps_.attempt_on_thread([error, job = std::move(file)] {
      *error = job();
      return result<>();
    });
    reload_steps_.then([this, error] {
      if (!error->empty()) log_.error(*error);
    });
  };
  reload_steps_.then([this, reload, write] {
    if (reload->next.pid_file != options_.pid_file)
      write(std::bind_front(write_pid_file, reload->next.pid_file));
    if (reload->next.ports_file_dir != options_.ports_file_dir) {
      auto old =
          std::exchange(ports_file_, std::make_shared<ports_file>(reload->next.ports_file_dir));
      if (is_ready_)
        write([removed = std::move(old), job = ports_file_writer()]() mutable {
          removed.reset();
          return job();
        });
    }
    reload_steps_.then([this, reload] { commit_to_workers(*reload); });
    reload_steps_.wait([this] { return workers_.is_confirmed(); });
    reload_steps_.then([this, reload] { commit_to_services(*reload); });
    if (options_.jetstream.is_on && !reload->next.jetstream.is_on)
      reload_steps_.wait([this] { return engine_.finish_stop(); });
  });
}

void server::commit_to_workers(prepared_reload& reload) {
  // Accounts, routes or lame duck mode may have changed the snapshot while the reload was waiting.
  if (reload.snapshot_base != snapshots_.count()) check(make_snapshot(reload).has_value());
  worker::snapshot& next_snapshot = *reload.snapshot;
  if (reload.next.jetstream.is_on != options_.jetstream.is_on)
    engine_.describe(reload.next, next_snapshot.identity);
  workers_.show_debug(reload.next.log.debug);
  ocsp_.commit();
  accounts_.reload(reload.next);
  next_snapshot.successors = auth_service_.judge_by(reload.next, next_snapshot.identity);
  const bool tells_clients = says_else(snapshots_.now(), next_snapshot);
  is_committing_ = true;
  publish(std::move(reload.snapshot), {.tells_clients = tells_clients});
  control_.show_accounts();
}

void server::warn_of_budget(std::vector<std::string> warnings) {
  for (const std::string& warning : warnings)
    if (std::ranges::count(budget_warnings_, warning) == 0) log_.warning(warning);
  budget_warnings_ = std::move(warnings);
}

void server::commit_to_services(prepared_reload& reload) {
  warn_of_budget(std::move(reload.budget_warnings));
  std::string lines;
  for (const std::string& change : reload.plan.changes) {
    log_.info(change);
    lines += change + "\n";
  }
  for (const std::string& warning : reload.plan.warnings) log_.warning(warning);
  for (const std::string& error : reload.plan.errors) log_.error(error);
  options_ = std::move(reload.next);
  is_committing_ = false;
  cluster_.use(options_);
  engine_.commit(snapshots_.now().identity);
  control_.update(options_, snapshots_.now());
  if (reload.plan.logins_change) log_access();
  control_.events().on_configured(lines, event_loop::now());
}

}  // namespace wirebird::agent
