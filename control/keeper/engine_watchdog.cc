#include "control/keeper/engine_watchdog.hh"

#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>

#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr duration watchdog_pause = std::chrono::seconds(1);
/// A probe that fails sooner was refused, as at `max_connections`, or the engine has ended.
constexpr duration refusal_time_max = std::chrono::seconds(2);
/// About 20 s, with the timeouts of the probes.
constexpr unsigned idle_rounds_max = 5;
/// About five minutes. A recovery may wait for an account resolver.
constexpr unsigned idle_recovery_rounds_max = 300;
/// The timers of a deadlocked engine use less of one core.
constexpr double working_cpu_share = 0.05;

struct task_status {
  char state = 0;
  std::uint64_t cpu_ticks = 0;
};

/// proc(5): the state follows the name, and user and system time follow ten further fields.
task_status read_task_status(const std::filesystem::path& task) {
  std::string text;
  std::getline(std::ifstream(task / "stat"), text, '\0');
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  task_status status;
  fields >> status.state;
  for (int i = 0; i < 10; ++i) fields >> text;
  std::uint64_t in_kernel = 0;
  fields >> status.cpu_ticks >> in_kernel;
  status.cpu_ticks += in_kernel;
  return status;
}

bool waits_for_cpu_or_disk(const std::filesystem::path& process) {
  std::error_code error;
  for (std::filesystem::directory_iterator each(process / "task", error), end; each != end;
       each.increment(error))
    if (const char state = read_task_status(each->path()).state; state == 'R' || state == 'D')
      return true;
  return false;
}

}  // namespace

void engine_watchdog::suspect(instant now) {
  if (next_round_at_ != never) return;
  next_round_at_ = now;
  static_cast<void>(has_worked(now));
}

bool engine_watchdog::has_worked(instant now) {
  const std::filesystem::path process = "/proc/" + std::to_string(pid_);
  const task_status status = read_task_status(process);
  if (status.state == 0) return true;  // without /proc, nothing proves a hang
  const std::uint64_t before = std::exchange(cpu_ticks_, status.cpu_ticks);
  const double used = static_cast<double>(cpu_ticks_ - std::min(before, cpu_ticks_)) /
                      static_cast<double>(sysconf(_SC_CLK_TCK));
  const std::chrono::duration<double> passed = now - std::exchange(measured_at_, now);
  return used > working_cpu_share * passed.count() || waits_for_cpu_or_disk(process);
}

bool engine_watchdog::finds_hang(bool is_ready, const std::function<bool()>& probe) {
  const instant began = worker::read_clock();
  const bool has_answered = is_ready && probe();
  if (is_ready && (has_answered || worker::read_clock() - began < refusal_time_max)) {
    if (has_answered && unanswered_rounds_ > 0)
      log_(keeper_report::info, "The storage engine answers again");
    unanswered_rounds_ = 0;
    next_round_at_ = never;
    return false;
  }
  if (is_ready && unanswered_rounds_++ == 0) {
    idle_rounds_ = 0;
    log_(keeper_report::warning, "The storage engine does not answer");
  }
  const instant now = worker::read_clock();
  idle_rounds_ = has_worked(now) ? 0 : idle_rounds_ + 1;
  const bool hangs = idle_rounds_ >= (is_ready ? idle_rounds_max : idle_recovery_rounds_max);
  next_round_at_ = hangs ? never : now + watchdog_pause;
  if (hangs)
    log_(keeper_report::error, "The storage engine hangs, and is killed");
  else if (unanswered_rounds_ == idle_rounds_max)
    log_(keeper_report::warning,
         "The storage engine is not restarted while it computes, or waits for a CPU or a disk");
  return hangs;
}

}  // namespace wirebird::agent
