#include "control/commands/host/journal.hh"

#include <algorithm>
#include <array>
#include <fstream>
#include <stdexcept>
#include <string_view>
#include <system_error>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace wirebird::commands::host {

namespace {

constexpr const char* journal_directory = "/run/wirebird-host";
constexpr const char* journal_path = "/run/wirebird-host/undo.json";
/// In the order of change::kind.
constexpr std::array<std::string_view, 8> kind_names{
    "write",         "try_write", "reserve_pages", "load_module",
    "unload_module", "bind",      "take_device",   "configure_link"};

change change_in(const boost::json::value& saved) {
  const auto text = [&saved](const char* key) { return std::string(saved.at(key).as_string()); };
  const auto kind = std::ranges::find(kind_names, text("change"));
  if (kind == kind_names.end() || text("target").find("..") != std::string::npos)
    throw std::invalid_argument("not a change");
  return {static_cast<change::kind>(kind - kind_names.begin()), text("target"), text("value")};
}

}  // namespace

journal read_journal(const system_files& files) {
  journal read;
  if (!files.exists(journal_path)) return read;
  try {
    std::ifstream file(files.located(journal_path));
    const boost::json::value saved = boost::json::parse(file);
    for (const boost::json::value& step : saved.at("undo").as_array())
      read.undo.push_back(change_in(step));
    for (const auto& entry : saved.at("receive_queues").as_object())
      read.receive_queues[entry.key()] = entry.value().to_number<unsigned>();
  } catch (const std::exception&) {
    throw std::runtime_error(std::string(journal_path) +
                             " is unreadable or damaged; a reboot also reverts what setup did");
  }
  return read;
}

void write_journal(const system_files& files, const journal& written) {
  const std::filesystem::path path = files.located(journal_path);
  if (written.undo.empty()) {
    std::filesystem::remove(path);
    return;
  }
  boost::json::array steps;
  for (const change& step : written.undo)
    steps.push_back({{"change", kind_names.at(static_cast<std::size_t>(step.what))},
                     {"target", step.target},
                     {"value", step.value}});
  boost::json::object queues;
  for (const auto& [address, count] : written.receive_queues) queues[address] = count;
  const std::string temporary = path.string() + ".new";
  std::ofstream file(temporary);
  file << boost::json::serialize(boost::json::object{{"undo", steps}, {"receive_queues", queues}});
  file.close();
  if (!file) throw std::runtime_error("cannot write " + temporary);
  std::filesystem::rename(temporary, path);
}

journal_lock::journal_lock(const system_files& files) {
  const std::filesystem::path path = files.located(journal_directory);
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (access(path.c_str(), W_OK) != 0)
    throw std::runtime_error("cannot write to " + path.string() + ": run this command as root");
  directory_.reset(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (flock(directory_.get(), LOCK_EX | LOCK_NB) == 0) return;
  throw std::runtime_error("another wirebird host command is changing this machine");
}

}  // namespace wirebird::commands::host
