#include "control/server/placement/real_time.hh"

#include <filesystem>
#include <system_error>

#include <sched.h>

namespace wirebird::agent {

namespace {

/// A thread with SCHED_RESET_ON_FORK does not count, because its workers get the ordinary policy.
bool is_real_time(int policy) {
  return policy == SCHED_FIFO || policy == SCHED_RR;
}

}  // namespace

bool may_poll_on_all_cpus(const placement& placed, std::size_t cpus, config::idle_strategy idle) {
  // An adaptive worker polls for as long as messages arrive steadily.
  if (idle == config::idle_strategy::sleep) return false;
  return placed.pinned ? placed.others.empty() : placed.workers.size() >= cpus;
}

std::string give_up_real_time(const std::string& cause) {
  const int policy = sched_getscheduler(0);
  if (!is_real_time(policy)) return "";
  const sched_param no_priority{};
  const bool is_lowered = sched_setscheduler(0, SCHED_OTHER, &no_priority) == 0;
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc/self/task", error), end;
       !error && each != end; each.increment(error)) {
    const pid_t thread = std::stoi(each->path().filename().string());
    if (is_real_time(sched_getscheduler(thread)))
      sched_setscheduler(thread, SCHED_OTHER, &no_priority);
  }
  return std::string(is_lowered ? "The server gives up"
                                : "The server needs to, but cannot, give up") +
         " its real-time priority (" + (policy == SCHED_FIFO ? "SCHED_FIFO" : "SCHED_RR") +
         "), because " + cause;
}

}  // namespace wirebird::agent
