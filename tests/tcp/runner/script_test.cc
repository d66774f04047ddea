#include "tests/tcp/runner/script_run.hh"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

// Every script is a test: FOLDER.NAME. Without WIREBIRD_TCP_SCRIPTS it runs in the project's
// folder.
namespace {

namespace files = std::filesystem;

bool register_scripts() {
  const char* const given = std::getenv("WIREBIRD_TCP_SCRIPTS");
  const files::path folder = given != nullptr ? given : "tests/tcp/scripts";
  std::vector<files::path> all;
  for (const auto& each : files::recursive_directory_iterator(folder))
    if (each.path().extension() == ".tcp") all.push_back(each.path());
  std::sort(all.begin(), all.end());
  for (const files::path& each : all)
    testing::RegisterTest(
        each.parent_path().filename().c_str(), each.stem().c_str(), nullptr, nullptr, each.c_str(),
        1, [each]() -> wirebird::tcp::dialogue* { return new wirebird::tcp::script_run(each); });
  return !all.empty();
}

[[maybe_unused]] const bool are_registered = register_scripts();

}  // namespace
