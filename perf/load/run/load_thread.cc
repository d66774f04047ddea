#include "perf/load/run/load_thread.hh"

#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <exception>
#include <fstream>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <sched.h>
#include <unistd.h>

namespace wirebird::load {

struct load_thread::shared_state {
  shared_state(std::size_t count, std::size_t publishers, usage_meter& meter)
      : threads(count), board(count, publishers), usage(meter) {}

  std::size_t threads;
  progress_board board;
  usage_meter& usage;
  std::atomic<bool> is_stopped{false};
  std::atomic<bool> has_failed{false};
  std::atomic<std::uint64_t> meetings{0};  ///< that are complete
  std::mutex lock;                         ///< for the rest
  std::size_t arrived = 0;
  nanoseconds met_at = 0;
  std::exception_ptr first_error;
};

namespace {

/// A window of 4 MiB lasts longer than this, so the server does not run dry meanwhile.
constexpr nanoseconds look_at_others_interval = 200'000;

/// Ends a thread after another one has failed.
struct abandoned_run {};

double seconds_stolen_from(int cpu) {
  std::ifstream file("/proc/stat");
  const std::string name = "cpu" + std::to_string(cpu);
  for (std::string word; file >> word && word != name && word != "intr";) {
  }
  constexpr int steal_column = 8;
  double ticks = 0;
  for (int column = 0; column < steal_column; ++column) file >> ticks;
  return file ? ticks / static_cast<double>(sysconf(_SC_CLK_TCK)) : 0;
}

/// The totals of the calling thread, as far as clocks know them.
thread_times thread_clocks_now() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return {seconds_of(now_ns()), seconds_of(used.tv_sec * nanoseconds_per_second + used.tv_nsec),
          seconds_of(the_wire().time_spun()), seconds_of(the_wire().time_slept())};
}

/// All totals of the calling thread, which runs on `cpu` or has done so.
thread_times thread_times_now(int cpu) {
  thread_times times = thread_clocks_now();
  nanoseconds running = 0;
  nanoseconds runnable = 0;
  std::ifstream("/proc/thread-self/schedstat") >> running >> runnable >> times.time_slices;
  if (times.time_slices > 0) times.runnable = seconds_of(runnable);
  times.stolen = seconds_stolen_from(cpu);
  return times;
}

void add_times_between(const thread_times& begin, const thread_times& end, thread_times& sum) {
  for (double thread_times::*const part :
       {&thread_times::wall, &thread_times::cpu, &thread_times::spun, &thread_times::slept,
        &thread_times::time_slices, &thread_times::stolen})
    sum.*part += end.*part - begin.*part;
  if (end.runnable)
    sum.runnable = sum.runnable.value_or(0) + *end.runnable - begin.runnable.value_or(0);
}

void pin_thread(const options& settings, std::size_t index) {
  if (!settings.pin_cpu) return;
  const std::size_t cpu = static_cast<std::size_t>(*settings.pin_cpu) + index;
  cpu_set_t cpus;
  CPU_ZERO(&cpus);
  CPU_SET(cpu, &cpus);
  if (sched_setaffinity(0, sizeof cpus, &cpus) == 0) return;
  const int error = errno;
  const long count = sysconf(_SC_NPROCESSORS_CONF);
  std::string why = "CPU " + std::to_string(cpu);
  if (error != EINVAL)
    why += std::string(": ") + std::strerror(error);
  else if (static_cast<long>(cpu) >= count)
    why += " does not exist; this machine has the CPUs 0 to " + std::to_string(count - 1);
  else
    why += " is offline, or outside the cpuset of this process";
  if (index > 0) why += ". Each of the --threads takes the next CPU";
  refuse("--pin", std::to_string(*settings.pin_cpu), why);
}

}  // namespace

std::size_t load_thread::count() const {
  return shared_.threads;
}

progress_board& load_thread::board() const {
  return shared_.board;
}

nanoseconds load_thread::patience(nanoseconds usual) const {
  return count() > 1 ? std::min(usual, look_at_others_interval) : usual;
}

nanoseconds load_thread::meet(const std::function<void()>& meanwhile) {
  const std::uint64_t earlier = shared_.meetings;
  {
    const std::lock_guard guard(shared_.lock);
    if (++shared_.arrived == count()) {
      shared_.arrived = 0;
      shared_.met_at = now_ns();
      ++shared_.meetings;
    }
  }
  while (shared_.meetings == earlier) {
    if (shared_.has_failed) throw abandoned_run();
    if (meanwhile && !is_stopped())
      meanwhile();
    else
      std::this_thread::sleep_for(std::chrono::nanoseconds(look_at_others_interval));
  }
  const std::lock_guard guard(shared_.lock);
  return shared_.met_at;
}

void load_thread::stop_all() {
  shared_.is_stopped = true;
}

bool load_thread::is_stopped() const {
  return shared_.is_stopped;
}

void load_thread::begin_measuring(message_counts so_far) {
  begin_accounting();
  mark_begin(so_far);
}

void load_thread::end_measuring(message_counts so_far) {
  mark_end(so_far);
  end_accounting();
}

void load_thread::begin_accounting() {
  if (index_ == 0) shared_.usage.begin_accounting();
  cpu_ = sched_getcpu();
  accounted_from_ = thread_times_now(cpu_);
}

void load_thread::mark_begin(message_counts so_far) {
  if (index_ == 0) shared_.usage.begin();
  counts_at_begin_ = so_far;
  times_at_begin_ = thread_clocks_now();
}

void load_thread::mark_end(message_counts so_far) {
  add_times_between(times_at_begin_, thread_clocks_now(), times_measured_);
  if (index_ == 0) shared_.usage.end();
  result_.measured += so_far - counts_at_begin_;
  result_.seconds = times_measured_.wall;
}

void load_thread::end_accounting() {
  add_times_between(accounted_from_, thread_times_now(cpu_), times_accounted_);
  if (index_ == 0) shared_.usage.end_accounting();
  result_.generator = load_of(with_waits_of(times_accounted_, times_measured_));
}

std::unique_ptr<tally> run_on_threads(const options& settings, std::size_t clients,
                                      usage_meter& usage,
                                      const std::function<void(load_thread&)>& work) {
  const std::size_t count = std::min<std::size_t>(settings.threads, clients);
  load_thread::shared_state shared(count, settings.publishers, usage);
  std::vector<tally> tallies(count);
  const auto catching = [&shared](const auto& step) {
    try {
      step();
    } catch (...) {
      const std::lock_guard guard(shared.lock);
      if (!shared.first_error) shared.first_error = std::current_exception();
      shared.has_failed = shared.is_stopped = true;
    }
  };
  const auto work_as = [&](std::size_t index) {
    load_thread self(shared, index, tallies[index]);
    work(self);
  };
  const wire::settings_source source = the_wire().source();
  std::vector<std::thread> others;
  catching([&] {
    for (std::size_t index = 1; index < count; ++index) {
      others.emplace_back([&, index] {
        catching([&] {
          pin_thread(settings, index);
          the_wire().configure(source, nullptr);
          work_as(index);
        });
      });
    }
    work_as(0);
  });
  for (std::thread& each : others) each.join();
  if (shared.first_error) std::rethrow_exception(shared.first_error);
  auto sum = std::make_unique<tally>(tallies.front());
  for (std::size_t index = 1; index < count; ++index) sum->merge(tallies[index]);
  return sum;
}

void pin_first_thread(const options& settings) {
  pin_thread(settings, 0);
  for (std::size_t index = settings.threads; index-- > 0;) pin_thread(settings, index);
}

}  // namespace wirebird::load
