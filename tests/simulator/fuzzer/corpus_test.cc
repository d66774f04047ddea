// Replays the fuzzer's inputs in the folder that WIREBIRD_CORPUS names.
#include "tests/simulator/fuzzer/fuzzed_run.hh"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <set>

#include <gtest/gtest.h>

namespace wirebird::simulator::fuzzer {

namespace {

/// The shares of the inputs in which no event may open a waiver for a rule.
constexpr std::array<std::pair<const char*, std::size_t>, 3> kept_percent_min{
    {{"no loss", 50}, {"queue groups", 25}, {"no responders", 25}}};
/// A smaller folder holds single inputs to be examined.
constexpr std::size_t judged_inputs_min = 100;

TEST(fuzzer_corpus, keeps_every_guarantee) {
  const char* const folder = std::getenv("WIREBIRD_CORPUS");
  ASSERT_NE(folder, nullptr);
  const std::set<std::filesystem::path> paths(std::filesystem::directory_iterator(folder), {});
  ASSERT_FALSE(paths.empty());
  std::map<std::string, std::size_t> waiving_inputs;
  for (const std::filesystem::path& each : paths) {
    std::cout << each.filename() << std::endl;  // a crash has to name its input too
    std::ifstream file(each, std::ios::binary);
    const std::string input(std::istreambuf_iterator<char>(file), {});
    for (const std::string& rule_name :
         play({reinterpret_cast<const std::uint8_t*>(input.data()), input.size()}))
      ++waiving_inputs[rule_name];
  }
  for (const auto& [rule_name, percent_min] : kept_percent_min) {
    const std::size_t kept = paths.size() - waiving_inputs[rule_name];
    std::cout << kept << " of " << paths.size() << " inputs keep the rule '" << rule_name
              << "' throughout\n";
    if (paths.size() >= judged_inputs_min) {
      EXPECT_GE(100 * kept, percent_min * paths.size()) << rule_name;
    }
  }
}

}  // namespace

}  // namespace wirebird::simulator::fuzzer
