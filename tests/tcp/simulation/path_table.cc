#include "tests/tcp/simulation/path_trials.hh"

#include <cstdio>

// Prints what the stack reaches on many paths, as Markdown tables.
namespace {

using namespace std::chrono_literals;
using wirebird::duration;

constexpr duration length = 10s;
constexpr unsigned seeds = 3;

double in_ms(duration what) {
  return std::chrono::duration<double, std::milli>(what).count();
}

void print_judged() {
  using namespace wirebird::tcp;
  std::printf(
      "| path | Mbit/s | longest silence, ms | retransmitted | timeouts |\n"
      "|---|---|---|---|---|\n");
  for (const judged_path& each : judged_paths()) {
    const bulk_result got = move_bulk_often(each.how, length, seeds);
    std::printf("| %s | %.1f | %.0f | %lu | %lu |%s\n", each.name.c_str(), got.megabits,
                in_ms(got.longest_silence), got.retransmitted, got.timeouts,
                got.is_wrong ? " WRONG" : "");
    std::fflush(stdout);
  }
  const auto messages = small_messages({.loss = 10, .delay = 25ms}, 2000, 1);
  const auto answers = first_answers({.loss = 20, .delay = 15ms}, 200);
  std::printf("\n| latency, ms | median | 90 %% | 99 %% |\n|---|---|---|---|\n");
  const auto row = [](const char* name, const std::vector<duration>& all) {
    std::printf("| %s | %.0f | %.0f | %.0f |\n", name, in_ms(quantile(all, 0.5)),
                in_ms(quantile(all, 0.9)), in_ms(quantile(all, 0.99)));
  };
  row("small messages one way, 50 ms, 1 % lost", messages);
  row("30 kB answer on a new connection, 30 ms, 2 % lost", answers);
}

void print_grid() {
  using namespace wirebird::tcp;
  constexpr std::size_t queues[] = {16 * 1024, 64 * 1024, 256 * 1024, 1024 * 1024};
  std::printf("\n| Mbit/s | queue 16 KiB | 64 KiB | 256 KiB | 1 MiB |\n|---|---|---|---|---|\n");
  for (const unsigned loss : {0U, 1U, 10U, 30U}) {
    for (const auto round_trip : {1ms, 20ms, 100ms, 300ms}) {
      std::printf("| %.1f %% lost, %ld ms |", loss / 10.0, static_cast<long>(round_trip.count()));
      for (const std::size_t queue : queues) {
        const wirebird::sim::faults how{.loss = loss,
                                        .delay = duration(round_trip) / 2,
                                        .bytes_per_second = bytes_per_second(100),
                                        .queue_bytes = queue};
        std::printf(" %.1f |", move_bulk_often(how, length, seeds).megabits);
        std::fflush(stdout);
      }
      std::printf("\n");
    }
  }
}

}  // namespace

int main() {
  std::printf(
      "# TCP over simulated paths\n\n"
      "`tests/tcp/tcp_path_table`: one connection between two of our stacks for %ld s of "
      "virtual time, medians of %u seeds.\nThe same figures on any machine. A path is "
      "named by its round trip; it carries 100 Mbit/s and has a queue of 1 MB where\n"
      "nothing else is said.\n\n",
      static_cast<long>(length / 1s), seeds);
  print_judged();
  print_grid();
}
