// Replays the fuzzer's inputs in the folder that WIREBIRD_CORPUS names.
#include "tests/simulator/fuzzer/fuzzed_run.hh"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <set>

#include <gtest/gtest.h>

namespace wirebird::simulator::fuzzer {

namespace {

TEST(fuzzer_corpus, keeps_every_guarantee) {
  const char* const folder = std::getenv("WIREBIRD_CORPUS");
  ASSERT_NE(folder, nullptr);
  const std::set<std::filesystem::path> paths(std::filesystem::directory_iterator(folder), {});
  ASSERT_FALSE(paths.empty());
  for (const std::filesystem::path& each : paths) {
    std::cout << each.filename() << std::endl;  // a crash has to name its input too
    std::ifstream file(each, std::ios::binary);
    const std::string input(std::istreambuf_iterator<char>(file), {});
    play({reinterpret_cast<const std::uint8_t*>(input.data()), input.size()});
  }
}

}  // namespace

}  // namespace wirebird::simulator::fuzzer
