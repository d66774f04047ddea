#include "perf/load/figures/server_usage.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include <linux/perf_event.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace wirebird::load {

namespace {

double to_seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) * 1e-6;
}

std::optional<double> read_cpu_clock(int pid) {
  clockid_t clock = 0;
  timespec total{};
  if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &total) != 0)
    return std::nullopt;
  return static_cast<double>(total.tv_sec) + static_cast<double>(total.tv_nsec) * 1e-9;
}

// returns: these processes and all their descendants, each once.
std::vector<int> with_descendants(std::vector<int> pids) {
  for (std::size_t i = 0; i < pids.size(); ++i) {
    std::error_code error;
    std::filesystem::directory_iterator task("/proc/" + std::to_string(pids[i]) + "/task", error);
    for (; task != std::filesystem::directory_iterator(); task.increment(error)) {
      std::ifstream children(task->path() / "children");
      // The load tool itself may be a child of a given process.
      for (int child = 0; children >> child;)
        if (child != getpid() && std::ranges::count(pids, child) == 0) pids.push_back(child);
    }
  }
  return pids;
}

}  // namespace

std::optional<cpu_time> cpu_time_of(int pid) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/stat");
  const std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  // The process name may hold anything; fields are counted behind its closing bracket.
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  std::istringstream fields(text.substr(name_end + 1));
  std::string skipped;
  constexpr int fields_before_utime = 11;
  for (int i = 0; i < fields_before_utime; ++i) fields >> skipped;
  double user_ticks = 0;
  const std::optional<double> seconds = read_cpu_clock(pid);
  if (!(fields >> user_ticks) || !seconds) return std::nullopt;
  return cpu_time{*seconds, user_ticks / static_cast<double>(sysconf(_SC_CLK_TCK))};
}

cpu_time cpu_time_of_self() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return {to_seconds(usage.ru_utime) + to_seconds(usage.ru_stime), to_seconds(usage.ru_utime)};
}

event_counter::event_counter(int pid, std::uint64_t event) {
  if (open(pid, event, true)) return;
  counts_kernel_ = false;
  if (errno == EACCES || errno == EPERM) open(pid, event, false);
}

bool event_counter::open(int pid, std::uint64_t event, bool with_kernel) {
  perf_event_attr attributes{};
  attributes.size = sizeof attributes;
  attributes.type = PERF_TYPE_HARDWARE;
  attributes.config = event;
  attributes.inherit = 1;
  attributes.exclude_hv = 1;
  attributes.exclude_kernel = with_kernel ? 0 : 1;
  counters_.clear();
  reason_.clear();
  std::error_code error;
  const std::string tasks = "/proc/" + std::to_string(pid) + "/task";
  for (const auto& task : std::filesystem::directory_iterator(tasks, error)) {
    const int thread = std::stoi(task.path().filename().string());
    const long number = syscall(SYS_perf_event_open, &attributes, thread, -1, -1, 0);
    if (number < 0 && errno == ESRCH) continue;  // the thread ended meanwhile
    if (number < 0) {
      const int failure = errno;
      counters_.clear();
      reason_ = std::strerror(failure);
      errno = failure;
      return false;
    }
    counters_.emplace_back(static_cast<int>(number));
  }
  if (counters_.empty()) reason_ = "the process has no threads";
  return !counters_.empty();
}

std::optional<std::uint64_t> event_counter::read() const {
  if (counters_.empty()) return std::nullopt;
  std::uint64_t sum = 0;
  for (const descriptor& counter : counters_) {
    std::uint64_t value = 0;
    if (::read(counter.number(), &value, sizeof value) != sizeof value) return std::nullopt;
    sum += value;
  }
  return sum;
}

usage_meter::usage_meter(const options& settings) {
  const std::vector<int>& given = settings.server_pids;
  for (const int pid : given)
    if (!cpu_time_of(pid))
      throw start_error("--server-pid " + std::to_string(pid) + ": no such process");
  const bool counts_children = settings.is_round || settings.uses_jetstream();
  for (const int pid : counts_children ? with_descendants(given) : given)
    servers_.push_back({pid, {pid, PERF_COUNT_HW_CPU_CYCLES}, {pid, PERF_COUNT_HW_INSTRUCTIONS}});
}

void usage_meter::take(double sign) {
  own_seconds_ += sign * cpu_time_of_self().seconds;
  for (process& each : servers_) {
    each.seconds = read_cpu_clock(each.pid).value_or(each.seconds);
    server_seconds_ += sign * each.seconds;
    const std::optional<std::uint64_t> cycles = each.cycles.read();
    const std::optional<std::uint64_t> instructions = each.instructions.read();
    has_events_ = has_events_ && cycles && instructions;
    cycles_ += sign * static_cast<double>(cycles.value_or(0));
    instructions_ += sign * static_cast<double>(instructions.value_or(0));
  }
}

void usage_meter::account(double sign) {
  for (process& each : servers_) {
    each.accounted = cpu_time_of(each.pid).value_or(each.accounted);
    accounted_.seconds += sign * each.accounted.seconds;
    accounted_.user_seconds += sign * each.accounted.user_seconds;
  }
}

void usage_meter::add_to(report& out, double seconds, std::uint64_t messages) const {
  if (seconds <= 0) return;
  const auto per_message = [messages](double amount) {
    return messages == 0 ? 0.0 : amount / static_cast<double>(messages);
  };
  const auto percent = [seconds](double cpu_seconds) { return 100.0 * cpu_seconds / seconds; };
  if (!servers_.empty()) {
    const double all = server_seconds_;
    const double user =
        accounted_.seconds > 0 ? all * accounted_.user_seconds / accounted_.seconds : 0;
    out.add("server_cpu_percent", percent(all));
    out.add("server_cpu_user_percent", percent(user));
    out.add("server_cpu_ns_per_message", per_message(all * 1e9));
    if (has_events_) {
      out.add("server_cycles_per_message", per_message(cycles_));
      out.add("server_instructions_per_message", per_message(instructions_));
      if (!servers_.front().cycles.counts_kernel())
        out.add("server_cycles_cover", "user space only");
    } else {
      const process& uncounted = *std::ranges::max_element(
          servers_, {}, [](const process& each) { return !each.cycles.reason().empty(); });
      out.add("server_cycles", "not available: " + uncounted.cycles.reason());
    }
  }
  out.add("generator_cpu_percent", percent(own_seconds_));
}

}  // namespace wirebird::load
