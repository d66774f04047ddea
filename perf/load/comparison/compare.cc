#include "perf/load/comparison/compare.hh"

#include "perf/load/comparison/circumstances.hh"
#include "perf/load/comparison/interruption.hh"
#include "perf/load/comparison/output.hh"
#include "perf/load/comparison/texts.hh"
#include "perf/load/run/run.hh"
#include "perf/load/wire/connection.hh"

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
  comparer(const options& settings, const std::function<wire::settings_source(options&)>& prepare)
      : settings_(settings) {
    all_.loads = plan_loads(settings);
    all_.times = plan_times(settings, all_.loads);
    all_.rounds = settings.rounds;
    all_.threads = settings.threads;
    all_.date = date_text();
    all_.machine = machine_text();
    std::string command = "wirebird bench compare";
    // Each URL is resolved alone, so its login and its demand for TLS reach no other server.
    for (const std::string& url : settings.compared_urls) {
      target& added = targets_.emplace_back(target{settings});
      added.settings.connect_words.insert(added.settings.connect_words.begin(), {"--server", url});
      added.source = prepare(added.settings);
      collect_secrets(added.source(), secrets_);
      compared_server& server = all_.servers.emplace_back();
      server.letter = static_cast<char>('A' + all_.servers.size() - 1);
      server.url = safe_text(shown_url(url), {});
      server.series.resize(all_.loads.size());
      command.append(" ").append(server.url);
    }
    all_.command = command + safe_text(settings.shown_options, {});
  }

  /// Asks each server what it is, and creates the directory. throws: start_error.
  void begin() {
    for (std::size_t server = 0; server < targets_.size(); ++server) identify(server);
    if (std::ranges::count(all_.servers, std::string(), &compared_server::outage) == 0)
      throw start_error("none of the servers can be measured");
    directory_ = create_output_directory(settings_);
  }

  void measure() {
    std::cerr << "This saturates the servers, one at a time, for about " +
                     std::to_string(std::lround(all_.times.total_seconds)) +
                     " s, and slows their other clients.\nCtrl-C reports what has been measured.\n";
    measure_jitter();
    for (std::size_t round = 0; round < all_.rounds; ++round) {
      for (target& each : targets_) each.is_at_limit = false;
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
    present(all_, directory_, settings_.json);
    return all_.is_complete();
  }

 private:
  struct target {
    options settings;
    wire::settings_source source{};
    std::int64_t max_payload = 0;
    bool is_at_limit = false;  ///< of the ladder, in this round
  };

  void identify(std::size_t index) {
    target& to = targets_[index];
    compared_server& server = all_.servers[index];
    try {
      the_wire().configure(to.source, nullptr);
      connection(to.settings.server().host, to.settings.server().port).set_up("");
      protocol::server_info info = the_wire().first_info();
      for (std::string* const text : {&info.version, &info.wirebird_version})
        *text = safe_text(*text, secrets_);
      server.program = program_of(info);
      if (info.server_name != info.server_id) server.name = safe_text(info.server_name, secrets_);
      to.max_payload = info.max_payload;
      std::cerr << server.label() << " at " << server.url << '\n';
    } catch (const std::runtime_error& error) {
      server.outage = safe_text(error.what(), secrets_);
      for (load_series& each : server.series) each.failure = server.outage;
      std::cerr << server.label() << " cannot be measured: " << server.outage << '\n';
    }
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
    if (is_presented_) return;
    if (what.is_ladder_step() && to.is_at_limit && series.failure.empty()) {
      // Above a failed step, nothing is known.
      series.failure = server.series[load - 1].failure;
      ++series.rounds_left_out;
      return;
    }
    if (series.failure.empty()) series.failure = server.outage;
    if (series.failure.empty()) {
      std::cerr << (is_terminal_ ? "\r\033[K" : "") << "round " << round + 1 << " of "
                << all_.rounds << ", " << server.letter << ": " << what.title
                << (is_terminal_ ? "" : "\n");
      guard.unlock();
      const report found = run(to, what);
      const auto outage = outage_after(to, found);
      guard.lock();
      series.add(what, found);
      series.failure = safe_text(series.failure, secrets_);
      if (outage) server.outage = "the server " + *outage + " during the comparison";
    }
    if (what.is_ladder_step())
      to.is_at_limit = !series.failure.empty() || series.rounds.back().is_saturated;
  }

  /// An error becomes the report's fault, because it concerns only this server.
  report run(const target& to, const planned_load& what) const {
    report failed;
    if (to.max_payload > 0 && std::cmp_less(to.max_payload, what.size_bytes)) {
      failed.fault("its max_payload is only " + std::to_string(to.max_payload) + " bytes");
      return failed;
    }
    try {
      the_wire().configure(to.source, nullptr);
      return run_once(options_for(what, all_.times, to.settings));
    } catch (const std::runtime_error& error) {
      failed.fault(error.what());
      return failed;
    }
  }

  /// Without this, a silent server would cost a timeout in each of its remaining runs.
  static std::optional<std::string> outage_after(const target& to, const report& found) {
    if (!found.failed()) return std::nullopt;
    the_wire().configure(to.source, nullptr);
    return outage_of(to.settings, to.settings.server());
  }

  const options& settings_;
  std::vector<target> targets_;
  std::vector<std::string> secrets_;
  std::string directory_;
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
  comparer work(settings, prepare);
  work.begin();
  {
    const interruption_watch watch([&work] {
      try {
        static_cast<void>(work.present_now(true));
      } catch (const start_error& error) {
        std::cerr << "wirebird-bench: " << error.what() << '\n';
      }
      std::_Exit(1);
    });
    work.measure();
  }
  return work.present_now(false);
}

}  // namespace wirebird::load
