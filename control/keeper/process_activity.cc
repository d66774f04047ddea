#include "control/keeper/process_activity.hh"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>

#include <unistd.h>

namespace wirebird::agent {

namespace {

/// The timers of a deadlocked engine use less of one core.
constexpr double working_cpu_share = 0.05;
/// Its greetings, PINGs and warnings are less.
constexpr double working_bytes_per_second = 4096;

struct task_status {
  char state = 0;
  pid_t parent = 0;
  std::uint64_t cpu_ticks = 0;
};

std::filesystem::path process_directory(pid_t process) {
  return "/proc/" + std::to_string(process);
}

/// proc(5): state and parent follow the name, and user and system time follow nine further fields.
task_status read_task_status(const std::filesystem::path& task) {
  std::string text;
  std::getline(std::ifstream(task / "stat"), text, '\0');
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  task_status status;
  fields >> status.state >> status.parent;
  for (int i = 0; i < 9; ++i) fields >> text;
  std::uint64_t in_kernel = 0;
  fields >> status.cpu_ticks >> in_kernel;
  status.cpu_ticks += in_kernel;
  return status;
}

/// returns: one letter for each thread.
std::string thread_states(const std::filesystem::path& process) {
  std::string states;
  std::error_code error;
  for (std::filesystem::directory_iterator each(process / "task", error), end; each != end;
       each.increment(error))
    states += read_task_status(each->path()).state;
  return states;
}

}  // namespace

std::optional<std::uint64_t> bytes_written_by(pid_t process) {
  std::ifstream file(process_directory(process) / "io");
  std::uint64_t count = 0;
  for (std::string name; file >> name >> count;)
    if (name == "wchar:") return count;
  return std::nullopt;
}

process_activity activity_meter::measure(const std::vector<pid_t>& processes, instant now) {
  std::uint64_t ticks = 0;
  std::uint64_t written = 0;
  bool knows_writes = true;
  std::string states;
  for (const pid_t each : processes) {
    const std::filesystem::path process = process_directory(each);
    const std::optional<std::uint64_t> bytes = bytes_written_by(each);
    knows_writes = knows_writes && bytes.has_value();
    written += bytes.value_or(0);
    ticks += read_task_status(process).cpu_ticks;
    states += thread_states(process);
  }
  const auto growth = [](std::uint64_t& last, std::uint64_t next) {
    return static_cast<double>(next - std::min(std::exchange(last, next), next));
  };
  const std::chrono::duration<double> passed = now - std::exchange(measured_at_, now);
  const bool computes = growth(cpu_ticks_, ticks) / static_cast<double>(sysconf(_SC_CLK_TCK)) >
                        working_cpu_share * passed.count();
  const bool writes = growth(written_bytes_, written) > working_bytes_per_second * passed.count();
  // Without /proc, nothing proves a hang.
  if (states.empty() || states.find('D') != std::string::npos) return process_activity::working;
  if (!computes && states.find('R') == std::string::npos) return process_activity::idle;
  if (writes || !knows_writes) return process_activity::working;
  return computes ? process_activity::spinning : process_activity::starved;
}

bool is_runnable(pid_t process) {
  return read_task_status(process_directory(process)).state == 'R';
}

bool is_descendant(pid_t process, pid_t ancestor) {
  constexpr int generations_max = 16;
  for (int i = 0; i < generations_max && process > 1; ++i) {
    process = read_task_status(process_directory(process)).parent;
    if (process == ancestor) return true;
  }
  return false;
}

}  // namespace wirebird::agent
