// wirebird-bench: loads a server that speaks the NATS protocol, and checks every message.
#include "control/os/hidden_arguments.hh"
#include "perf/load/access.hh"
#include "perf/load/comparison/compare.hh"
#include "perf/load/comparison/merging.hh"
#include "perf/load/figures/csv.hh"
#include "perf/load/figures/report.hh"
#include "perf/load/options.hh"
#include "perf/load/run/interruption.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/run.hh"
#include "perf/load/run/run_control.hh"

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

namespace {

constexpr int exit_fault = 1;
constexpr int exit_usage = 2;

// A run that has a stream deletes it before a signal ends the process.
wirebird::load::report run_alone(wirebird::load::options& settings) {
  using namespace wirebird::load;
  std::optional<interruption_watch> watch;
  if (settings.uses_jetstream()) {
    std::signal(SIGPIPE, SIG_IGN);
    const auto end_process = [control = settings.control] {
      control->interrupt();
      const auto idle = control->delay_exit();
      control->note("the run was interrupted, and has no result");
      std::_Exit(exit_fault);
    };
    watch.emplace(end_process, true);
  } else if (settings.side == run_side::receivers) {
    // These wait for another process, so a signal is an ordinary end.
    watch.emplace([control = settings.control] { control->interrupt(); }, false);
  }
  if (settings.mode != run_mode::jitter) open_access(settings);
  return run_once(settings);
}

}  // namespace

int main(int argument_count, char** arguments) {
  using namespace wirebird::load;
  try {
    std::vector<std::string> texts(arguments, arguments + argument_count);
    std::vector<char*> words;
    words.reserve(texts.size());
    for (std::string& each : texts) words.push_back(each.data());
    // --user is a token if there is no password. A header may have one too, also inside --load.
    const wirebird::agent::hidden_arguments hidden(
        {arguments, arguments + argument_count},
        {"password", "token", "user", "login", "publisher-login", "header", "H", "load"});
    auto settings = parse_options(argument_count, words.data());
    if (!settings) {
      std::cout << help_text(argument_count, words.data());
      return 0;
    }
    if (settings->mode == run_mode::report) return report_saved_runs(*settings) ? 0 : exit_fault;
    pin_first_thread(*settings);
    read_conditions(*settings);
    if (settings->has_rounds()) {
      const auto access = settings->mode == run_mode::compare ? prepare_access : open_access;
      return compare_servers(*settings, access) ? 0 : exit_fault;
    }
    if (!settings->csv.empty()) check_output_file(settings->csv);
    const report out = run_alone(*settings);
    if (settings->json) {
      out.print_json(std::cout);
    } else {
      out.print_text(std::cout);
    }
    if (!settings->csv.empty()) write_output_file(settings->csv, out.csv());
    return out.failed() ? exit_fault : 0;
  } catch (const std::runtime_error& error) {
    std::cerr << "wirebird-bench: " << error.what() << '\n';
    return exit_usage;
  }
}
