// Prints the time in microseconds that a cache line needs from one CPU to another and back. It
// differs severalfold between machines, and limits every transport that works in shared memory.
//
//   core_round_trip CPU CPU

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>
#include <vector>

#include <sched.h>

namespace {

enum class turn { sender, responder, finished };

void pin_to(const char* cpu) {
  cpu_set_t cpus{};
  CPU_SET(std::strtoul(cpu, nullptr, 10), &cpus);
  if (sched_setaffinity(0, sizeof cpus, &cpus) == 0) return;
  std::fprintf(stderr, "core_round_trip: cannot run on CPU %s\n", cpu);
  std::_Exit(1);
}

/// The median of short batches leaves out the times at which a thread was preempted.
double median_round_trip(std::atomic<turn>& next) {
  using clock = std::chrono::steady_clock;
  constexpr int batch_size = 100;
  const auto end = clock::now() + std::chrono::milliseconds(20);
  std::vector<double> batches;
  do {
    const auto start = clock::now();
    for (int i = 0; i < batch_size; ++i) {
      next.store(turn::responder, std::memory_order_release);
      while (next.load(std::memory_order_acquire) != turn::sender) {
      }
    }
    batches.push_back(std::chrono::duration<double, std::micro>(clock::now() - start).count());
  } while (clock::now() < end);
  std::ranges::sort(batches);
  return batches[batches.size() / 2] / batch_size;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fputs("usage: core_round_trip CPU CPU\n", stderr);
    return 2;
  }
  static std::atomic<turn> next{turn::sender};
  std::thread responder([argv] {
    pin_to(argv[2]);
    for (turn seen{}; seen != turn::finished; seen = next.load(std::memory_order_acquire))
      if (seen == turn::responder) next.store(turn::sender, std::memory_order_release);
  });
  pin_to(argv[1]);
  std::printf("%.2f\n", median_round_trip(next));
  next = turn::finished;
  responder.join();
}
