#include "control/keeper/stream_directories.hh"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <system_error>
#include <thread>
#include <vector>

#include <sys/stat.h>

namespace wirebird::agent {

namespace {

constexpr auto directory_creation_wait_max = std::chrono::seconds(1);

/// A configured account can have any name.
bool is_directory_name(const std::string& name) {
  return name != "." && name != ".." && name.find('/') == std::string::npos;
}

}  // namespace

void stream_directories::create(const engine_setup& setup) {
  if (job_.valid() && job_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
  // A standalone engine gets no requests for a configured account until a reload has enabled it.
  std::set<std::string> wanted;
  for (const auto& [name, account] : setup.accounts)
    if (!account.tiers.empty() && (is_clustered_ || !account.token.empty()) &&
        is_directory_name(name))
      wanted.insert(name);
  std::vector<std::string> added;
  std::ranges::set_difference(wanted, created_, std::back_inserter(added));
  if (!added.empty()) {
    // The thread may outlive this object, so it gets copies. The engine reports any error itself
    // when it finds that a directory is missing.
    std::packaged_task<void()> task([store = store_, added = std::move(added)] {
      for (const std::string& name : added)
        for (const auto& directory : {store / name, store / name / "streams"})
          mkdir(directory.c_str(), S_IRWXU);
    });
    job_ = task.get_future();
    try {
      std::thread(std::move(task)).detach();
    } catch (const std::system_error&) {
      return;  // the limit of tasks is reached; the next call tries again
    }
    job_.wait_for(directory_creation_wait_max);
  }
  created_ = std::move(wanted);
}

}  // namespace wirebird::agent
