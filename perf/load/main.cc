// wirebird-bench: loads a server that speaks the NATS protocol, and checks every message.
#include "perf/load/access.hh"
#include "perf/load/figures/report.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/options.hh"

#include <cerrno>
#include <cstring>
#include <iostream>

#include <sched.h>

namespace {

using wirebird::load::options;
using wirebird::load::report;
using wirebird::load::run_mode;
using wirebird::load::start_error;

constexpr int exit_fault = 1;
constexpr int exit_usage = 2;

void pin_to(int cpu) {
  cpu_set_t cpus;
  CPU_ZERO(&cpus);
  CPU_SET(static_cast<std::size_t>(cpu), &cpus);
  if (sched_setaffinity(0, sizeof cpus, &cpus) != 0) {
    throw start_error("--pin " + std::to_string(cpu) + ": " + std::strerror(errno));
  }
}

void run(const options& settings, report& out) {
  switch (settings.mode) {
    case run_mode::throughput:
    case run_mode::fanout: return run_throughput(settings, out);
    case run_mode::request: return run_request(settings, out);
    case run_mode::latency: return run_latency(settings, out);
    case run_mode::idle: return run_idle(settings, out);
    case run_mode::jitter: return run_jitter(settings, out);
    case run_mode::ticks:
    case run_mode::jobs:
    case run_mode::replies: return run_mixed(settings, out);
    case run_mode::quiet: return run_quiet(settings, out);
    case run_mode::verify: return run_verify(settings, out);
  }
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    auto settings = wirebird::load::parse_options(argument_count, arguments);
    if (!settings) {
      std::cout << wirebird::load::help_text();
      return 0;
    }
    if (settings->pin_cpu) pin_to(*settings->pin_cpu);
    report out;
    out.add("mode", wirebird::load::name_of(settings->mode));
    if (settings->mode != run_mode::jitter) {
      open_access(*settings);
      out.add("server", settings->server().text());
    }
    run(*settings, out);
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
