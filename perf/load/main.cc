// wirebird-bench: loads a server that speaks the NATS protocol, and checks every message.
#include "perf/load/access.hh"
#include "perf/load/comparison/compare.hh"
#include "perf/load/figures/report.hh"
#include "perf/load/options.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/run.hh"

#include <iostream>

namespace {

constexpr int exit_fault = 1;
constexpr int exit_usage = 2;

}  // namespace

int main(int argument_count, char** arguments) {
  using namespace wirebird::load;
  try {
    auto settings = parse_options(argument_count, arguments);
    if (!settings) {
      std::cout << help_text(argument_count, arguments);
      return 0;
    }
    pin_first_thread(*settings);
    if (settings->mode == run_mode::compare)
      return compare_servers(*settings, prepare_access) ? 0 : exit_fault;
    if (settings->mode != run_mode::jitter) open_access(*settings);
    const report out = run_once(*settings);
    if (settings->json) {
      out.print_json(std::cout);
    } else {
      out.print_text(std::cout);
    }
    return out.failed() ? exit_fault : 0;
  } catch (const std::runtime_error& error) {
    std::cerr << "wirebird-bench: " << error.what() << '\n';
    return exit_usage;
  }
}
