#include "control/keeper/keeper.hh"

#include "control/keeper/commit/group_commit.hh"
#include "control/keeper/disk_monitor.hh"
#include "control/keeper/engine_log.hh"
#include "control/keeper/engine_process.hh"
#include "control/keeper/engine_program.hh"
#include "control/keeper/engine_report.hh"
#include "control/keeper/engine_request.hh"
#include "control/keeper/engine_stop.hh"
#include "control/keeper/engine_updater.hh"
#include "control/keeper/engine_watchdog.hh"
#include "control/keeper/server_channel.hh"
#include "control/keeper/single_replica_report.hh"
#include "control/keeper/spare_keeper.hh"
#include "control/keeper/store_access.hh"
#include "control/keeper/store_format.hh"
#include "control/keeper/stream_directories.hh"
#include "control/os/affinity.hh"
#include "control/os/restart_backoff.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstring>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>

namespace wirebird::agent {

namespace {

using namespace std::chrono_literals;

constexpr duration restart_pause_min = 100ms;
constexpr duration restart_pause_max = 5s;
/// How often the keeper looks whether a postponed restart has become harmless.
constexpr duration postponement = 5s;
constexpr std::string_view reload_failure = "Failed to reload server configuration";

/// What the keeper knows of the engine that runs.
struct running_engine {
  running_engine(const std::string& program, const owned_descriptor& file, int lock,
                 engine_updater first, timer_slack slack, int filter)
      : process(program, {"--config", inherited_path(file)}, {file.get(), lock}, slack, filter),
        updater(std::move(first)) {}

  engine_process process;
  engine_watchdog watchdog{send_report};
  activity_meter meter;
  engine_updater updater;
  std::optional<stream_directories> directories;  ///< once it is ready
  std::string id;
  std::uint16_t client_port = 0;
  bool is_ready = false;
  bool is_ending = false;           ///< because the keeper has told it to
  std::optional<engine_stop> stop;  ///< likewise
  instant restart_at = never;       ///< after a change that it cannot reload, or a full disk
  bool has_logged_postponement = false;
  bool has_lacked_space = false;  ///< a stream then refuses to write until the next start
  bool has_room_again = false;
  bool has_failed_sync = false;
};

class keeper {
 public:
  explicit keeper(keeper_arguments arguments) : arguments_(std::move(arguments)) {}

  int run() {
    if (const std::string why_not = prepare(); !why_not.empty()) {
      send_report(keeper_report::failure, why_not);
      return 1;
    }
    if (const auto warning = downgrade_warning(program_, arguments_.store_dir))
      send_report(keeper_report::warning, *warning);
    send_report(keeper_report::api_level, std::to_string(program_.api_level));
    for (const std::string& each : stored_accounts(store_path(arguments_.store_dir)))
      send_report(keeper_report::stored, each);
    send_report(keeper_report::version, program_.version.text() + " " + program_.path);
    while (engine_ || !is_stopping_) {
      if (store_.needs_spare && (!spare_ || spare_->descriptor() < 0))
        spare_.emplace(arguments_.words());
      std::array<pollfd, 3> waited{{{keeper_socket, POLLIN, 0},
                                    {engine_ ? engine_->process.output() : -1, POLLIN, 0},
                                    {spare_ ? spare_->descriptor() : -1, POLLIN, 0}}};
      poll(waited.data(), waited.size(), timeout_ms());
      if (waited[0].revents != 0 && !take_commands()) return 1;  // which kills the engine
      if (waited[1].revents != 0) read_log();
      if (waited[2].revents != 0) spare_.reset();
      act(worker::read_clock());
    }
    if (commit_ != nullptr) commit_->finish();
    return 0;
  }

 private:
  std::string prepare() {
    const std::vector<std::string> candidates = engine_candidates(arguments_.program);
    if (candidates.empty()) return choose_engine(candidates, arguments_.program).error;
    store_ = take_store(arguments_.store_dir, arguments_.user);
    if (!store_.error.empty()) return store_.error;
    for (const std::string& each : store_.warnings) send_report(keeper_report::warning, each);
    file_ = private_file("");
    if (!file_)
      return std::string("cannot make the engine's configuration: ") + std::strerror(errno);
    return check_program(candidates);
  }

  std::string check_program(const std::vector<std::string>& candidates) {
    engine_program found = choose_engine(candidates, arguments_.program);
    if (!found.error.empty()) return found.error;
    if (found.version < program_.version)
      return found.path + " has been replaced by the older release " + found.version.text() +
             ": restart Wirebird to use it";
    program_ = std::move(found);
    // Since the first check, only this release or an older one has written to the store.
    if (has_started_) return "";
    return check_store(program_, arguments_.store_dir, arguments_.is_clustered).error_or("");
  }

  [[nodiscard]] int timeout_ms() const {
    instant next = start_at_;
    if (engine_)
      next = std::min({engine_->restart_at, disk_.next_time(),
                       engine_->stop ? engine_->stop->next_time() : engine_->updater.next_time()});
    if (next == never) return -1;
    const duration left = std::max(next - worker::read_clock(), duration::zero());
    return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count());
  }

  /// Of several configurations that wait, only the last counts. returns: false if wirebird is gone.
  bool take_commands() {
    std::optional<waiting_commands> taken = receive_commands();
    if (!taken) return false;
    if (taken->worker)
      commit_ = &group_commit::start(store_path(arguments_.store_dir), std::move(taken->worker));
    const instant now = worker::read_clock();
    const auto& types = taken->types;
    if (types.contains(keeper_command::stop)) is_stopping_ = true;
    if (engine_ && types.contains(keeper_command::examine) && engine_->watchdog.suspect(now))
      engine_->meter.measure(engine_->process.pids(), now);
    if (engine_ && types.contains(keeper_command::linked)) engine_->updater.on_linked();
    if (engine_ && types.contains(keeper_command::retry_sources)) engine_->updater.on_leaf(now);
    if (is_engine_ready() && types.contains(keeper_command::find_single_replicas))
      send_report(keeper_report::single_replicas,
                  describe_single_replicas(access(), store_path(arguments_.store_dir)));
    if (taken->setup && !is_stopping_) configure(decode_setup(whole_content(taken->setup)));
    if (!taken->query) return true;
    const std::string reply =
        taken->query == keeper_command::check
            ? check_configuration(program_, whole_content(taken->candidate)).error_or("")
            : usage_report(taken->query == keeper_command::measure_streams);
    send_report(keeper_report::reply, taken->query_id + reply);
    return true;
  }

  [[nodiscard]] bool is_engine_ready() const noexcept { return engine_ && engine_->is_ready; }
  /// requires: an engine runs.
  [[nodiscard]] engine_access access() const {
    return {engine_->client_port, engine_->id, setup_->secret};
  }

  [[nodiscard]] std::string usage_report(bool with_streams) const {
    return is_engine_ready() ? describe_usage(access(), with_streams) : "the engine does not run";
  }

  /// The start itself checks the first configuration.
  void configure(engine_setup next) {
    if (engine_ && engine_->directories) engine_->directories->create(next);
    send_report(keeper_report::prepared, std::to_string(next.serial));
    if (!setup_) start_at_ = worker::read_clock();
    if (setup_ && setup_->body != next.body)
      if (const result<> checked = check_configuration(program_, next.body); !checked)
        return send_report(
            keeper_report::not_applied,
            std::to_string(next.serial) + " " + checked.error() + "; it keeps the previous one");
    setup_ = std::move(next);
    if (engine_) engine_->updater.on_setup(*setup_);
  }

  void fail(const std::string& why) {
    send_report(keeper_report::failure, why);
    is_stopping_ = true;
  }

  void act(instant now) {
    if (!engine_) {
      if (!is_stopping_ && now >= start_at_) start(now);
      return;
    }
    running_engine& engine = *engine_;
    if (is_stopping_ && !engine.is_ending) end(now);
    if (engine.stop && now >= engine.stop->next_time()) engine.stop->advance(engine.process);
    if (now >= disk_.next_time()) look_at_disk(engine, now);
    if (!engine.is_ending && engine.watchdog.is_due(now)) examine(engine);
    if (now >= engine.restart_at) restart_if_harmless(now);
    if (!engine.is_ending && now >= engine.updater.next_time()) update(engine, now);
  }

  void update(running_engine& engine, instant now) {
    const engine_updater::action next = engine.updater.advance(now);
    if (next == engine_updater::action::reload) {
      if (overwrite(file_, engine.updater.text())) return engine.process.signal(SIGHUP);
      engine.updater.on_reloaded(false);
    } else if (next == engine_updater::action::restart) {
      if (engine.updater.refuses_links()) links_ = engine_updater::link_mode::at_start;
      if (!engine.updater.has_links()) return end(now);
      engine.has_logged_postponement = false;
      restart_if_harmless(now);
    }
  }

  void examine(running_engine& engine) {
    const instant began = worker::read_clock();
    const bool has_answered =
        engine.is_ready && request_from_engine(engine.client_port, setup_->secret,
                                               "$SYS.REQ.SERVER." + engine.id + ".JSZ", "");
    const instant now = worker::read_clock();
    process_activity activity = engine.meter.measure(engine.process.pids(), now);
    // A wait for FUSE looks idle. A restart would lose the memory streams, and would hang as well.
    if (disk_.is_unresponsive() || (commit_ != nullptr && commit_->has_waiting_calls()))
      activity = process_activity::working;
    if (engine.watchdog.finds_hang({engine.is_ready, has_answered, now - began, activity}, now))
      engine.process.signal(SIGKILL);
  }

  void look_at_disk(running_engine& engine, instant now) {
    if (commit_ != nullptr && !engine.is_ending) {
      if (commit_->has_lost_worker() && !is_stopping_) fail("group commit has lost its worker");
      // The pause keeps a disk that goes on failing from causing one restart after another.
      if (commit_->has_failed_sync() && !std::exchange(engine.has_failed_sync, true))
        engine.restart_at = now + postponement;
    }
    if (!disk_.advance(store_.lock.get(), engine.has_lacked_space, now) || engine.is_ending) return;
    engine.has_lacked_space = false;
    engine.has_room_again = true;
    engine.restart_at = now;
  }

  void start(instant now) {
    backoff_.on_start(now);
    disk_.make_room();
    for (const auto& each : remove_unfinished_streams(store_path(arguments_.store_dir)))
      send_report(keeper_report::warning, "Removed the unfinished stream " + each.string());
    std::string why_not = has_started_ ? check_program({program_.path}) : "";
    if (!setup_->links.version.reloads_remotes()) links_ = engine_updater::link_mode::at_start;
    if (arguments_.is_clustered) links_ = engine_updater::link_mode::route;
    engine_updater updater(*setup_, links_, send_report);
    if (why_not.empty() && !overwrite(file_, updater.text())) why_not = std::strerror(errno);
    start_at_ = why_not.empty() ? never : now + restart_pause_max;
    if (why_not.empty())
      engine_.emplace(program_.path, file_, store_.lock.get(), std::move(updater),
                      setup_->syncs_always ? timer_slack::inherited : timer_slack::raised,
                      commit_ != nullptr ? commit_->prepare_engine() : -1);
    else
      send_report(keeper_report::error, "Cannot start the storage engine: " + why_not);
  }

  void end(instant now) {
    engine_->stop.emplace(engine_->is_ready ? std::optional(access()) : std::nullopt,
                          program_.version, send_report, now);
    engine_->is_ending = true;
    engine_->restart_at = never;
  }

  void restart_if_harmless(instant now) {
    engine_->restart_at = never;
    if (!engine_->has_room_again && !engine_->has_failed_sync && !engine_->updater.needs_restart())
      return;
    const auto would_lose = has_memory_streams(access());
    if (would_lose && !*would_lose) {
      send_report(keeper_report::info, "Restarting the storage engine");
      return end(now);
    }
    engine_->restart_at = worker::read_clock() + postponement;
    if (std::exchange(engine_->has_logged_postponement, true)) return;
    const std::string cause =
        " storage engine needs a restart, which would lose its memory streams: that waits until "
        "there are none, or until Wirebird is restarted" +
        (would_lose ? "" : " (its streams are unknown: " + would_lose.error() + ")");
    send_report(keeper_report::warning, "The" + cause);
    if (engine_->updater.needs_restart())
      send_report(keeper_report::not_applied,
                  std::to_string(engine_->updater.serial()) + " the" + cause);
  }

  void read_log() {
    const auto lines = engine_->process.read_lines();
    if (!lines) return on_exit();
    for (const std::string& line : *lines) on_line(read_engine_line(line));
  }

  void on_line(const engine_line& line) {
    running_engine& engine = *engine_;
    using enum engine_line::meaning;
    switch (line.what) {
      case noise: return;
      case id: engine.id = line.text; return engine.process.on_logged_pid(line.pid);
      case api_level:
        send_report(keeper_report::api_level, line.text.substr(line.text.rfind(' ')));
        break;
      case client_port:
        std::from_chars(line.text.begin(), line.text.end(), engine.client_port);
        return;
      case ready:
        has_started_ = engine.is_ready = true;
        engine.directories.emplace(store_path(arguments_.store_dir), arguments_.is_clustered)
            .create(*setup_);
        disk_.record(program_.version);
        look_at_disk(engine, worker::read_clock());
        engine.updater.on_ready(engine.client_port, engine.id);
        return send_report(keeper_report::started,
                           engine.id + (engine.updater.has_unlimited_links() ? " 1 " : " 0 ") +
                               std::to_string(engine.client_port));
      case reloaded: return engine.updater.on_reloaded(true);
      case reload_failed:
        engine.updater.on_reloaded(false);
        // The rest of that line may list old and new values, with their secrets. Its beginning
        // would read as the result of the server's own reload.
        return send_report(
            keeper_report::warning,
            "engine: Reload refused" +
                std::string(
                    line.text.substr(0, line.text.find(": old=")).substr(reload_failure.size())));
      case missed_account:
        engine.updater.on_missed(
            line.text.substr(0, line.text.find(']')).substr(line.text.find('[') + 1));
        break;
      case other: break;
    }
    if (line.level == keeper_report::error) last_error_ = line.text;
    if (line.level == keeper_report::error && line.text.ends_with("no space left on device"))
      engine.has_lacked_space = true;
    send_report(line.level, "engine: " + std::string(line.text));
  }

  void on_exit() {
    const instant now = worker::read_clock();
    const std::string how = engine_->process.finish();
    const bool was_asked_to_stop = engine_->is_ending;
    if (was_asked_to_stop) backoff_.reset();
    start_at_ = was_asked_to_stop ? now : backoff_.on_failure(now);
    engine_.reset();
    send_report(keeper_report::ended);
    if (was_asked_to_stop) return;
    const std::string cause = how.empty() ? "" : " (" + how + ")";
    if (has_started_)
      send_report(keeper_report::error,
                  "The storage engine has ended" + cause + "; it is started again");
    else if (const result<> checked = check_configuration(program_, setup_->body); !checked)
      fail(checked.error());
    else
      fail("the storage engine has ended during its start" + cause + ": " + last_error_);
  }

  keeper_arguments arguments_;
  store_access store_;
  engine_program program_;
  owned_descriptor file_;  ///< the configuration that the engine reads
  std::optional<engine_setup> setup_;
  std::optional<running_engine> engine_;
  std::optional<spare_keeper> spare_;
  group_commit* commit_ = nullptr;  ///< null if `sync_interval` is set
  engine_updater::link_mode links_ = engine_updater::link_mode::by_reload;
  instant start_at_ = never;
  disk_monitor disk_{store_path(arguments_.store_dir), send_report};
  restart_backoff backoff_{restart_pause_min, restart_pause_max};
  std::string last_error_;
  bool has_started_ = false;  ///< some engine has been ready
  bool is_stopping_ = false;
};

}  // namespace

int run_keeper(int argc, char** argv) {
  std::optional<keeper_arguments> given = keeper_arguments::from_words({argv, argv + argc});
  if (!given || fcntl(keeper_socket, F_SETFD, FD_CLOEXEC) != 0) return 1;
  // `pkill -HUP wirebird`, or a service manager that signals every process, means the server. The
  // keeper's death would kill the engine.
  sigset_t for_server;
  sigemptyset(&for_server);
  for (const int each : {SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGUSR2}) sigaddset(&for_server, each);
  sigprocmask(SIG_BLOCK, &for_server, nullptr);
  prctl(PR_SET_NAME, keeper_name);
  if (const int error = given->cpus.empty() ? 0 : stay_on(given->cpus); error != 0)
    send_report(
        keeper_report::warning,
        std::string("cannot keep the engine off the workers' CPUs: ") + std::strerror(error));
  return keeper(std::move(*given)).run();
}

}  // namespace wirebird::agent
