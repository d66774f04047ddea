#include "perf/load/comparison/output_directory.hh"

#include "perf/load/comparison/saved_run.hh"
#include "perf/load/comparison/texts.hh"
#include "perf/load/figures/csv.hh"
#include "protocol/json_access.hh"

#include <array>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <set>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace wirebird::load {

namespace {

std::string create_output_directory(const options& settings) {
  std::string path = settings.output;
  std::error_code error;
  if (path.empty()) {
    const std::time_t now = std::time(nullptr);
    std::tm local{};
    std::array<char, 64> name{};
    std::strftime(name.data(), name.size(), "bench-%Y%m%d-%H%M%S", localtime_r(&now, &local));
    path = name.data();
    for (int copy = 2; !std::filesystem::create_directory(path, error) && !error; ++copy)
      path = std::string(name.data()) + "-" + std::to_string(copy);
  } else {
    std::filesystem::create_directories(path, error);
  }
  if (!error && access(path.c_str(), W_OK) != 0) error.assign(errno, std::generic_category());
  if (error)
    throw start_error("cannot write to " + path + ": " + error.message() +
                      "; name another directory with --output");
  return path;
}

/// returns: the files that the run with this results.json may have written; none if it is no run.
std::set<std::string> files_of_run(const std::string& results_path) {
  boost::json::value results;
  try {
    results = json_or_null(read_result_file(results_path));
  } catch (const start_error&) {
    return {};
  }
  if (!json_at(results, "/rows").is_array() || list_at(results, "/servers").empty()) return {};
  std::set<std::string> files{results_file, page_file};
  // 0.8.0 wrote neither these two files nor the key, so beside its run they are the user's.
  if (json_at(results, "/rows/0/command").is_string()) files.insert({table_file, saved_run_file});
  for (const boost::json::value& row : list_at(results, "/rows"))
    for (const boost::json::value& cell : list_at(row, "/results"))
      for (const double rate : {0, 1})
        files.insert(percentile_file_name(name_at(cell, "/server")[0],
                                          {.id = name_at(row, "/load"), .rate = rate}));
  return files;
}

bool looks_like_result(const std::string& name) {
  return name == results_file || name == page_file || name == table_file ||
         name == saved_run_file ||
         (name.ends_with(".hgrm") && name[0] >= 'A' && name[0] <= 'H' && name[1] == '-');
}

}  // namespace

std::string percentile_file_name(char server, const planned_load& load) {
  return std::string(1, server) + "-" + load.id + (load.rate > 0 ? "" : "-service-time") + ".hgrm";
}

output_directory::output_directory(const options& settings)
    : path_(create_output_directory(settings)),
      lock_(open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
  // Some network file systems have no locks for directories, which is no reason to refuse them.
  if (flock(lock_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    refuse("--output", path_, "another run is using this directory");
  find_earlier_run();
  if (!settings.csv.empty()) check_output_file(settings.csv);
  if (!earlier_files_.empty())
    std::cerr << "The results will replace those of the earlier run in " << path_ << ".\n";
}

void output_directory::find_earlier_run() {
  const std::set<std::string> known = files_of_run(path_of(results_file));
  for (const auto& entry : std::filesystem::directory_iterator(path_)) {
    const std::string name = entry.path().filename();
    if (!looks_like_result(name) || (name == results_file && !known.empty())) continue;
    if (!known.contains(name))
      refuse("--output", path_,
             "its file " + safe_text(name, {}) +
                 " would pass for a result of this run; move it, or name another directory");
    earlier_files_.push_back(name);
  }
  if (!known.empty()) earlier_files_.emplace_back(results_file);
}

void output_directory::remove_earlier_run() const {
  for (const std::string& each : earlier_files_)
    if (std::error_code error; !std::filesystem::remove(path_of(each), error) && error)
      throw start_error("cannot remove " + path_of(each) + ": " + error.message());
}

}  // namespace wirebird::load
