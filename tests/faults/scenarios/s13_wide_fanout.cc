#include "tests/faults/clients/fan.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"
#include "tests/support/deadline.hh"

#include <stdexcept>

namespace wirebird::faults {

namespace {

struct iteration_counts {
  std::uint64_t all = 0;
  std::uint64_t within_1_ms = 0;
};

/// Reads the worker's histogram of iterations with work. throws: std::runtime_error without one.
iteration_counts count_iterations(stage& on) {
  http_answer metrics;
  static_cast<void>(support::eventually([&] {
    metrics = http_get(on, "/metrics");
    return metrics.status == 200;
  }));
  const auto up_to = [&metrics](const std::string& bound) -> std::uint64_t {
    const std::string sample =
        "wirebird_worker_iteration_seconds_bucket{worker=\"0\",le=\"" + bound + "\"} ";
    const std::size_t at = metrics.body.find(sample);
    if (at == std::string::npos) throw std::runtime_error("/metrics lacks " + sample);
    return std::stoull(metrics.body.substr(at + sample.size()));
  };
  return {.all = up_to("+Inf"), .within_1_ms = up_to("0.001")};
}

/// The worker measures wall-clock time, so an iteration in which it was preempted is long, too.
void print_iterations(stage& on, iteration_counts before) {
  const iteration_counts after = count_iterations(on);
  const std::uint64_t all = after.all - before.all;
  const std::uint64_t longer = all - (after.within_1_ms - before.within_1_ms);
  on.judge().figure(std::to_string(longer) + " of " + std::to_string(all) +
                    " iterations took more than 1 ms");
}

// 1 KB to everybody, as fast as the broker reads.
void run_s13(stage& on) {
  const std::size_t subscribers = on.is_full() ? 5000 : 500;
  fan wide(on.broker().host(), on.broker().port(), "s13", subscribers, 1024);
  const iteration_counts before = count_iterations(on);
  const load::nanoseconds begin = load::now_ns();
  wide.run(0, (on.is_full() ? 30 : 3) * load::nanoseconds_per_second);
  const bool all = wide.drain(30 * load::nanoseconds_per_second);
  const double span = load::seconds_of(load::now_ns() - begin);
  on.judge().figure(
      std::to_string(wide.published()) + " messages to " + std::to_string(subscribers) + ", " +
      std::to_string(static_cast<double>(wide.delivered()) / span) + " deliveries a second");
  on.judge().expect(all && wide.complaint().empty(),
                    "every subscriber got every message, once and in order " + wide.complaint());
  print_iterations(on, before);
  on.expect_counters({"slow_consumers"}, 0, 0);
  on.expect_counters({"deliveries_no_memory"}, 0, 0);
}

}  // namespace

const scenario s13_wide_fanout{
    .name = "S13",
    .title = "1 KB to thousands of subscribers flat out",
    .configuration = with_monitoring,
    .run = run_s13,
    .own_cpu = true,
};

}  // namespace wirebird::faults
