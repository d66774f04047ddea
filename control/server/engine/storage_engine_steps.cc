// The steps that start the storage engine, or prepare it for a reload.
#include "control/config/rows/jetstream.hh"
#include "control/keeper/keeper.hh"
#include "control/keeper/store_choice.hh"
#include "control/server/engine/engine_check.hh"
#include "control/server/engine/reservations.hh"
#include "control/server/engine/storage_engine.hh"
#include "control/server/network/identity.hh"
#include "control/server/process/files.hh"
#include "dataplane/sockets/listening/listener.hh"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

#include <netinet/in.h>

namespace wirebird::agent {

namespace {

/// The keeper's checks read one file of each stream.
constexpr duration store_check_time_max = std::chrono::minutes(10);
constexpr duration store_check_warning_time = std::chrono::seconds(8);
/// After that the server serves core traffic, but is not ready before the engine is.
constexpr duration recovery_wait_max = std::chrono::seconds(10);
/// The keeper may first have to finish requests of its own.
constexpr duration keeper_reply_time_max = std::chrono::seconds(15);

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

result<> storage_engine::open(transport& connections, std::span<worker::worker* const> workers,
                              const std::vector<unsigned>& cpus) {
  for (worker::worker* const each : workers)  // also without an engine: a reload may add one
    each->listeners.open(worker::listener_kind::engine, each->engine.admit_by(gate_));
  link_buffers_ = connections.buffers();
  arguments_.cpus = cpus;
  step_sequence steps(loop_);
  if (options_.jetstream.is_on) add_opening(steps, options_);
  return steps.finish();
}

result<> storage_engine::start(protocol::server_info& identity,
                               std::function<bool()> is_interrupted) {
  plan_.server_id = identity.server_id;
  step_sequence steps(loop_);
  add_start(steps, options_, std::move(is_interrupted));
  steps.wait([this] { return finish_stop(); });
  if (result<> started = steps.finish(); !started) return started;
  describe(options_, identity);
  commit(identity);
  gate_.is_starting = !started_id_.empty();  // otherwise core traffic waits no longer
  return {};
}

void storage_engine::add_attempt(step_sequence& steps, const config::options& run,
                                 step_sequence::action step) {
  steps.attempt([this, &run, step]() -> result<> {
    result<> outcome = is_prepared() ? step() : result<>();
    if (!outcome) begin_stop();
    return tolerate(run, std::move(outcome));
  });
}

result<> storage_engine::tolerate(const config::options& run, result<> outcome) {
  if (outcome || !run.ignore_unsupported) return outcome;
  log_.warning(outcome.error() + "; jetstream and mqtt are ignored");
  return {};
}

void storage_engine::add_wait(step_sequence& steps, std::function<bool()> condition,
                              duration timeout) {
  steps.wait([this, condition] { return !is_prepared() || keeper_->has_ended() || condition(); },
             timeout);
}

void storage_engine::add_opening(step_sequence& steps, const config::options& run) {
  config::engine_inputs& inputs = plan_.inputs;
  steps.wait([this] { return finish_stop(); });
  steps.attempt([this, &run, &inputs]() -> result<> {
    const result<store_choice> store = choose_store(run);
    if (!store) return tolerate(run, std::unexpected(store.error()));
    if (!store->warning.empty()) log_.warning(store->warning);
    inputs.store_dir = store->store_dir;
    arguments_ = {inputs.store_dir, run.jetstream.engine, run.user,
                  config::has_clustered_engine(run), arguments_.cpus};
    gate_.has_group_commit = config::engine_has_group_commit(run);
    start_keeper();
    return {};
  });
  const auto is_checked = [this] { return !program_.empty(); };
  add_wait(steps, is_checked, store_check_warning_time);
  steps.then([this, &inputs] {
    if (is_prepared() && program_.empty() && !keeper_->has_ended())
      log_.warning("Still opening the store " + inputs.store_dir +
                   ": its file system is slow or does not answer");
  });
  add_wait(steps, is_checked, store_check_time_max);
  add_attempt(steps, run, [this, &inputs]() -> result<> {
    if (program_.empty())
      return std::unexpected(failure_.empty() ? "the storage engine cannot be started" : failure_);
    if (inputs.link_port != 0) return {};
    const auto link =
        sockets::bind_listener({ip_address::from_v4(INADDR_LOOPBACK), 0}, link_buffers_);
    link_listener_.reset(link.descriptor);
    if (const int error = link.error != 0 ? link.error : sockets::start_listening(link.descriptor))
      return std::unexpected("cannot listen for the storage engine: " + cause_of(error));
    inputs.link_port = link.port;
    inputs.secret = new_link_secret();
    return {};
  });
}

void storage_engine::add_start(step_sequence& steps, const config::options& run,
                               std::function<bool()> is_interrupted) {
  add_attempt(steps, run, [this, &run]() -> result<> {
    const config::engine_version& version = plan_.inputs.version;
    if (result<> safe = check_advisories(run, version, program_); !safe) return safe;
    if (result<> fits = check_reservations(run, {}, nullptr); !fits) return fits;
    if (result<> opened = plan_.open(run); !opened) return opened;
    log_.info("Starting the storage engine, nats-server " + version.text() + " (" + program_ + ")");
    for (const std::string& each : engine_warnings(run, version)) log_.warning(each);
    gate_.has_advisories = version.has_advisories();
    plan_.update(run);
    configure();
    return {};
  });
  // A clustered engine replays stream updates as soon as the workers serve its route. The extra
  // tiers of stored streams must have their storage by then; the keeper asks for links after that.
  const auto is_recovered = [this, &run, is_interrupted, awaits_tiers = false]() mutable {
    awaits_tiers = awaits_tiers || (arguments_.is_clustered && opens_stored_tiers(plan_));
    if (plan_.needs_update() && plan_.update(run)) configure();
    return is_interrupted() || (!started_id_.empty() && (!awaits_tiers || changes_.awaits_links()));
  };
  add_wait(steps, is_recovered, recovery_wait_max);
  add_attempt(steps, run, [this]() -> result<> {
    if (!failure_.empty()) return std::unexpected(failure_);
    return {};
  });
}

void storage_engine::send_query(keeper_command query, std::string_view file) {
  reply_.reset();
  const std::string id(1, static_cast<char>(++query_id_));
  if (!keeper_ || !keeper_->send_file(query, file, id)) reply_ = "";
}

void storage_engine::prepare_reload(step_sequence& steps, const config::options& next) {
  if (!next.jetstream.is_on) return;
  if (!options_.jetstream.is_on) {
    add_opening(steps, next);
    return add_start(steps, next, [] { return false; });
  }
  if (!is_on()) return;
  if (!started_id_.empty() && version_of_file(program_) != started_program_)
    log_.warning(program_ + " has changed: restart the server to run it as the storage engine");
  steps.attempt([this, &next] { return check_advisories(next, plan_.inputs.version, program_); });
  steps.attempt(
      [this, &next] { return check_limits_change(options_, next, plan_.inputs.version); });
  const configured_accounts before = plan_.inputs.accounts;
  if (const auto command = needed_measurement(options_, next, before)) {
    steps.then([this, command] { send_query(*command); });
    steps.wait([this] { return reply_ || started_id_.empty(); }, keeper_reply_time_max);
  }
  steps.attempt([this, &next, before] {
    result<engine_usage> usage = parse_usage(reply_.value_or(""));
    // The same reload raises our own default.
    if (usage && usage->memory.total > 0 &&
        usage->memory.total == plan_.inputs.default_memory_store)
      usage->memory.total = plan_.default_memory_store(next);
    const auto* const running = started_id_.empty() ? nullptr : &usage;
    if (result<> safe = check_store_limits(options_, next, running); !safe) return safe;
    return check_reservations(next, before, running);
  });
  add_field_check(steps, next);
}

/// Only the engine's program can validate the fields that are passed on as they are. Without a
/// keeper the check passes, because an engine that is down may need this very change.
void storage_engine::add_field_check(step_sequence& steps, const config::options& next) {
  const auto text = [](const config::entry& one) { return one.key + ":" + printed(one.content); };
  if (std::ranges::equal(options_.jetstream.passed, next.jetstream.passed, {}, text, text)) return;
  steps.then([this, &next] {
    send_query(keeper_command::check, config::derive_engine_configuration(next, plan_.inputs).body);
  });
  steps.wait([this] { return reply_.has_value(); }, keeper_reply_time_max);
  steps.attempt([this]() -> result<> {
    const std::string error =
        reply_.value_or("timeout while the storage engine checks the configuration");
    if (!error.empty()) return std::unexpected(error);
    return {};
  });
}

}  // namespace wirebird::agent
