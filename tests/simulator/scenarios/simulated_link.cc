// Runs one load on a simulated wire and prints its figures as JSON, for perf/run line_rate.
#include "tests/simulator/scenarios/link_load.hh"
#include "tests/simulator/scenarios/named_numbers.hh"

int main(int count, char** words) {
  using namespace wirebird::simulator;
  named_numbers given{{"fan_out", 0},
                      {"pairs", 0},
                      {"publishers", 8},
                      {"gigabits", 10},
                      {"workers", 1},
                      {"queues", 0},
                      {"quiet", 16},
                      {"quiet_bytes", 16},
                      {"interval_us", 0},
                      {"burst_writes", 1},
                      {"delay_us", 3},
                      {"warm_up_ms", 30},
                      {"length_ms", 60},
                      {"limits", 1},
                      {"reported_percent", 100},
                      {"unreported_packets", 32}};
  if (!read_numbers(count, words, given, {"publishers", "gigabits", "workers"})) return 2;
  link_load load{.publishers = given["publishers"],
                 .gigabits = given["gigabits"],
                 .server = {.workers = given["workers"], .queues = given["queues"]},
                 .quiet_clients = given["quiet"],
                 .quiet_bytes = given["quiet_bytes"],
                 .interval = given["interval_us"] * 1us,
                 .burst_writes = given["burst_writes"],
                 .publisher_delay = given["delay_us"] * 1us,
                 .warm_up = given["warm_up_ms"] * 1ms,
                 .length = given["length_ms"] * 1ms};
  load.server.limits_rings = given["limits"] != 0;
  load.server.wire.reported_percent = given["reported_percent"];
  load.server.wire.unreported_packets = given["unreported_packets"];
  if (given["fan_out"] != 0) load.kind = link_load::traffic::fan_out;
  if (given["pairs"] != 0) load.kind = link_load::traffic::pairs;
  const link_figures seen = measure(load);
  std::cout << R"({"median": )" << seen.median / 1us << R"(, "p99": )" << seen.p99 / 1us
            << R"(, "longest": )" << seen.longest / 1us << R"(, "iteration": )"
            << seen.longest_iteration / 1us << R"(, "rate": )" << seen.deliveries_per_second
            << R"(, "gigabits": )" << seen.delivered_gigabits << R"(, "drops": )" << seen.ring_drops
            << "}\n";
}
