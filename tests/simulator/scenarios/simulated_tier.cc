// Saturates one simulated cluster and prints its figures as JSON, for perf/run tier_scaling.
#include "tests/simulator/scenarios/named_numbers.hh"
#include "tests/simulator/scenarios/tier_load.hh"

namespace {

void print_object(std::string_view key, const std::map<std::string, double>& members) {
  std::cout << R"(, ")" << key << R"(": {)";
  for (std::string_view comma; const auto& [name, value] : members) {
    std::cout << comma << '"' << name << R"(": )" << value;
    comma = ", ";
  }
  std::cout << '}';
}

}  // namespace

int main(int count, char** words) {
  using namespace wirebird::simulator;
  named_numbers given{{"ticks", 0},         {"requests", 0},    {"nodes", 1},
                      {"workers", 1},       {"connections", 0}, {"transfer_ns", 100},
                      {"warm_up_us", 3000}, {"length_us", 3000}};
  given.insert({{"large", 0}, {"random_placement", 0}, {"local_groups", 0}});
  if (!read_numbers(count, words, given, {"nodes", "workers", "length_us"})) return 2;
  if (given["workers"] > 64 || given["nodes"] > 9) {
    std::cerr << words[0] << ": a simulated tier has at most 9 nodes of 64 workers\n";
    return 2;
  }
  tier_load load{.nodes = given["nodes"],
                 .workers = given["workers"],
                 .connections_per_peer = given["connections"],
                 .line_transfer = given["transfer_ns"] * 1ns,
                 .warm_up = given["warm_up_us"] * 1us,
                 .length = given["length_us"] * 1us};
  if (given["ticks"] != 0) load.kind = tier_load::traffic::ticks;
  if (given["requests"] != 0) load.kind = tier_load::traffic::requests;
  if (given["large"] != 0) load.kind = tier_load::traffic::large;
  load.places_randomly = given["random_placement"] != 0;
  load.has_local_groups = given["local_groups"] != 0;
  const tier_figures seen = measure(load);
  std::cout << R"({"rate": )" << seen.rate << R"(, "mean_busy": )" << seen.mean_busy
            << R"(, "clock_use": )" << seen.clock_use << R"(, "drops": )" << seen.ring_drops
            << R"(, "node": )" << seen.busiest.node << R"(, "worker": )" << seen.busiest.worker
            << R"(, "links": )" << seen.busiest.links << R"(, "busy": )" << seen.busiest.busy;
  print_object("costs", seen.busiest.costs);
  print_object("messages", seen.busiest.messages);
  std::cout << "}\n";
}
