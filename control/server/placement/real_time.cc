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

/// returns: whether the calling thread has got the policy.
bool set_policy_of_all_threads(int policy, const sched_param& priority) {
  const bool is_set = sched_setscheduler(0, policy, &priority) == 0;
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc/self/task", error), end;
       !error && each != end; each.increment(error)) {
    const pid_t thread = std::stoi(each->path().filename().string());
    if (is_real_time(sched_getscheduler(thread))) sched_setscheduler(thread, policy, &priority);
  }
  return is_set;
}

}  // namespace

bool has_workers_on_all_cpus(const placement& placed, std::size_t cpus) {
  return placed.pinned ? placed.others.empty() : placed.workers.size() >= cpus;
}

std::string avoid_starvation(config::idle_strategy idle, const std::string& cause) {
  const int policy = sched_getscheduler(0);
  if (!is_real_time(policy) || idle == config::idle_strategy::sleep) return "";
  const std::string name = policy == SCHED_FIFO ? "SCHED_FIFO" : "SCHED_RR";
  const bool is_adaptive = idle != config::idle_strategy::spin;
  const std::string reason =
      std::string(", because ") + (is_adaptive ? "under steady traffic " : "") + cause;
  // The systemd unit sets RestrictRealtime, which refuses any change to a real-time policy.
  if (sched_param priority{};
      is_adaptive && (policy == SCHED_RR || (sched_getparam(0, &priority) == 0 &&
                                             set_policy_of_all_threads(SCHED_RR, priority))))
    return "The server keeps its real-time priority, but under SCHED_RR" + reason;
  return std::string(set_policy_of_all_threads(SCHED_OTHER, {})
                         ? "The server gives up"
                         : "The server needs to, but cannot, give up") +
         " its real-time priority (" + name + ")" + reason;
}

}  // namespace wirebird::agent
