// Runs one load of distant publishers and prints its figures as JSON, for perf/run distance.
#include "tests/simulator/scenarios/distant_load.hh"
#include "tests/simulator/scenarios/named_numbers.hh"

int main(int count, char** words) {
  using namespace wirebird::simulator;
  named_numbers given{{"round_trip_us", 600},  {"added_us", 0},  {"distant", 1}, {"local", 1},
                      {"local_mb_per_s", 200}, {"gigabits", 25}, {"quiet", 0},   {"limits", 1}};
  if (!read_numbers(count, words, given, {"round_trip_us", "distant", "gigabits"})) return 2;
  const distant_figures seen =
      measure(distant_load{.round_trip = std::max(given["round_trip_us"], 6U) * 1us,
                           .added_round_trip = given["added_us"] * 1us,
                           .distant_publishers = given["distant"],
                           .local_publishers = given["local"],
                           .local_bytes_per_second = given["local_mb_per_s"] * 1'000'000ULL,
                           .gigabits = given["gigabits"],
                           .has_quiet_client = given["quiet"] != 0,
                           .limits_rings = given["limits"] != 0});
  std::cout << R"({"distant": )" << seen.distant_rate << R"(, "local": )" << seen.local_rate
            << R"(, "drops": )" << seen.ring_drops << "}\n";
}
