#include "perf/load/comparison/compare.hh"

#include "perf/load/comparison/circumstances.hh"
#include "perf/load/comparison/contender.hh"
#include "perf/load/comparison/output.hh"
#include "perf/load/comparison/texts.hh"
#include "perf/load/figures/server_usage.hh"
#include "perf/load/run/interruption.hh"
#include "perf/load/run/run.hh"
#include "perf/load/run/run_control.hh"

#include <algorithm>
#include <cmath>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <unistd.h>

namespace wirebird::load {

namespace {

/// Takes the measurements. Only present_now() may be called from another thread.
class comparer {
 public:
  comparer(const options& settings, const contender::access_function& prepare)
      : settings_(settings) {
    add_contenders(prepare);
    std::size_t addresses_max = 1;
    std::string command = "wirebird bench " + std::string(name_of(settings.mode));
    for (const target& each : targets_) {
      collect_secrets(each.access.connect_settings(), secrets_);
      addresses_max = std::max(addresses_max, each.access.urls().size());
      compared_server& server = all_.servers.emplace_back();
      server.letter = static_cast<char>('A' + all_.servers.size() - 1);
      server.url = joined_text(each.access.urls(), ",");
      if (!is_alone()) command.append(" ").append(server.url);
    }
    for (const std::string& login : {settings.login, settings.publisher_login})
      collect_secrets({.login = {.password = login.substr(login.find(':') + 1)}}, secrets_);
    all_.mode = settings.mode;
    all_.command = command + safe_text(settings.shown_options, {}, command_bytes_max);
    all_.loads = plan_loads(settings, addresses_max);
    for (compared_server& each : all_.servers) each.series.resize(all_.loads.size());
    all_.times = plan_times(settings, all_.loads);
    all_.rounds = settings.rounds;
    all_.threads = settings.threads;
    if (!is_alone()) all_.jetstream = settings.jetstream;
    all_.jetstream.domain = safe_text(all_.jetstream.domain, {});
    all_.date = date_text();
    all_.machine = machine_text();
  }

  /// Asks each server what it is, and takes the directory. throws: start_error.
  void begin() {
    for (std::size_t server = 0; server < targets_.size(); ++server) identify(server);
    if (std::ranges::count(all_.servers, std::string(), &compared_server::outage) == 0)
      throw start_error("none of the servers can be measured");
    if (!is_alone()) require_two_servers();
    warn_of_unused_monitors();
    warn_of_few_cpus();
    for (const std::string& each : all_.inequalities())
      std::cerr << "Warning: the comparison is not like for like: " << each << ".\n";
    directory_.emplace(settings_);
  }

  void measure() {
    const std::string seconds = std::to_string(std::lround(all_.times.total_seconds));
    std::cerr << (is_alone() ? "The rounds take about " + seconds + " s"
                             : "This saturates the servers, one at a time, for about " + seconds +
                                   " s, and slows their other clients") +
                     ".\nCtrl-C reports what has been measured.\n";
    measure_jitter();
    for (std::size_t round = 0; round < all_.rounds; ++round) {
      begin_round(round);
      for (std::size_t load = 0; load < all_.loads.size(); ++load) {
        // The order changes, so that no server always follows the same one.
        for (std::size_t turn = 0; turn < targets_.size(); ++turn)
          take_turn((turn + round) % targets_.size(), load, round);
      }
    }
  }

  /// returns: whether the comparison is complete.
  bool present_now(bool is_interrupted) {
    const std::lock_guard guard(lock_);
    all_.was_interrupted = is_interrupted;
    is_presented_ = true;
    std::cerr << (is_terminal_ ? "\r\033[K\n" : "\n");
    present(all_, *directory_, settings_);
    return all_.is_complete();
  }

 private:
  struct target {
    contender access;
    bool is_at_limit = false;  ///< of the ladder, in this round
  };

  [[nodiscard]] bool is_alone() const { return settings_.mode != run_mode::compare; }

  void add_contenders(const contender::access_function& prepare) {
    if (is_alone()) targets_.push_back({{settings_, prepare}});
    for (std::size_t i = 0; i < settings_.compared_urls.size(); ++i) {
      options own = settings_;
      if (!settings_.compared_pids.empty()) own.server_pids = settings_.compared_pids[i];
      targets_.push_back({{std::move(own), settings_.compared_urls[i], prepare}});
    }
    // This refuses an unknown process before any load.
    for (const target& each : targets_) static_cast<void>(usage_meter(each.access.settings()));
  }

  void identify(std::size_t index) {
    compared_server& server = all_.servers[index];
    targets_[index].access.identify(server, secrets_);
    for (load_series& each : server.series) each.failure = server.outage;
    if (!server.outage.empty())
      std::cerr << server.label() << " cannot be measured: " << server.outage << '\n';
    else if (!server.url.empty())
      std::cerr << server.label() << " at " << server.url << '\n';
  }

  /// A refused login or a broken cluster is a result, but a wrong address is not.
  void require_two_servers() const {
    std::vector<std::string> absent;
    for (std::size_t i = 0; i < targets_.size(); ++i)
      if (targets_[i].access.is_absent()) absent.push_back(all_.servers[i].url);
    if (targets_.size() - absent.size() < 2)
      throw start_error("there is nothing to compare, because no NATS server answers at " +
                        list_text(absent));
  }

  void warn_of_unused_monitors() const {
    for (std::size_t i = 0; i < settings_.conditions.size(); ++i) {
      const auto has_it = [&](const compared_server& server) {
        return std::ranges::any_of(server.nodes, [&](const compared_node& node) {
          return node.conditions.server_id == settings_.conditions[i].server_id;
        });
      };
      if (std::ranges::none_of(all_.servers, has_it))
        std::cerr << "Warning: URL " << i + 1 << " of --monitor belongs to none of the servers.\n";
    }
  }

  void warn_of_few_cpus() const {
    const bool has_local_server = std::ranges::any_of(targets_, [](const target& each) {
      return std::ranges::any_of(each.access.settings().servers, is_on_this_machine);
    });
    if (const auto text = cpu_shortage(settings_.threads, cpus_for(settings_), has_local_server))
      std::cerr << "Warning: " << *text << ".\n";
  }

  /// A terminal has a line that each run overwrites. A pipe gets one line for each round.
  void begin_round(std::size_t round) {
    for (target& each : targets_) each.is_at_limit = false;
    const std::lock_guard guard(lock_);
    if (is_terminal_ || is_presented_) return;
    std::vector<std::string> absent;
    for (const compared_server& each : all_.servers)
      if (!each.outage.empty()) absent.emplace_back(1, each.letter);
    std::cerr << round_text(round) + (absent.empty() ? "" : ", without ") + list_text(absent) +
                     "\n";
  }

  [[nodiscard]] std::string round_text(std::size_t round) const {
    return "round " + std::to_string(round + 1) + " of " + std::to_string(all_.rounds);
  }

  void measure_jitter() {
    options quiet_loop;
    quiet_loop.mode = run_mode::jitter;
    quiet_loop.duration = std::min(all_.times.duration, nanoseconds_per_second);
    const report found = run_once(quiet_loop);
    const std::lock_guard guard(lock_);
    all_.jitter_max_us = found.number("gap_max_us");
    all_.jitter_percent = found.number("taken_percent");
  }

  void take_turn(std::size_t index, std::size_t load, std::size_t round) {
    target& to = targets_[index];
    const planned_load& what = all_.loads[load];
    compared_server& server = all_.servers[index];
    load_series& series = server.series[load];
    std::unique_lock guard(lock_);
    if (is_presented_ || !series.skipped.empty()) return;
    if (what.is_ladder_step() && to.is_at_limit && series.failure.empty()) {
      // Above a failed step, nothing is known.
      series.failure = server.series[load - 1].failure;
      ++series.rounds_left_out;
      return;
    }
    if (series.failure.empty()) series.failure = server.outage;
    if (series.failure.empty()) {
      if (is_terminal_)
        std::cerr << "\r\033[K" << round_text(round) << ", " << server.letter << ": " << what.title
                  << what.pace;
      guard.unlock();
      const auto [found, has_too_many_clients] = run(to.access, what);
      // Without this, a silent server would cost a timeout in each of its remaining runs.
      const auto outage = found.failed() ? to.access.outage() : std::nullopt;
      guard.lock();
      if (settings_.control->is_interrupted()) return;
      if (what.is_fanout() && has_too_many_clients && !outage)
        series.skipped = safe_text(found.faults().front(), secrets_);
      else
        series.add(what, found);
      series.failure = safe_text(series.failure, secrets_);
      if (outage) server.outage = *outage + " during the comparison";
    }
    if (what.is_ladder_step())
      to.is_at_limit = !series.failure.empty() || series.rounds.back().is_saturated;
  }

  /// An error becomes the report's fault, because it concerns only this server.
  /// returns: also whether that error is too_many_clients.
  std::pair<report, bool> run(const contender& to, const planned_load& what) const {
    report failed;
    if (to.max_payload() > 0 && std::cmp_less(to.max_payload(), what.settings->message_bytes())) {
      failed.fault("its max_payload is only " + std::to_string(to.max_payload()) + " bytes");
      return {failed, false};
    }
    try {
      to.select();
      return {run_once(options_for(what, all_.times, to.settings())), false};
    } catch (const std::runtime_error& error) {
      failed.fault(error.what());
      return {failed, dynamic_cast<const too_many_clients*>(&error) != nullptr};
    }
  }

  const options& settings_;
  std::vector<target> targets_;
  std::vector<std::string> secrets_;
  std::optional<output_directory> directory_;
  bool is_terminal_ = isatty(STDERR_FILENO) == 1;
  std::mutex lock_;  ///< for writing the next two, and for the terminal
  comparison all_;
  bool is_presented_ = false;
};

}  // namespace

bool compare_servers(const options& settings,
                     const std::function<wire::settings_source(options&)>& prepare) {
  // Ctrl-C also ends the reader of a pipe, such as tee, and the files must still be written.
  std::signal(SIGPIPE, SIG_IGN);
  // This leaves the signals blocked, which the threads of DPDK inherit.
  if (!settings.nic.empty())
    static_cast<void>(interruption_watch([] {}, settings.uses_jetstream()));
  comparer work(settings, prepare);
  work.begin();
  {
    const auto end_process = [&work, control = settings.control] {
      control->interrupt();
      try {
        static_cast<void>(work.present_now(true));
      } catch (const start_error& error) {
        std::cerr << "wirebird-bench: " << error.what() << '\n';
      }
      const auto idle = control->delay_exit();
      std::_Exit(1);
    };
    const interruption_watch watch(end_process, settings.uses_jetstream());
    work.measure();
  }
  return work.present_now(false);
}

}  // namespace wirebird::load
