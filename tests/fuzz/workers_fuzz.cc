// Whole workers in virtual time; see tests/simulator/fuzzer/README.md.
#include "tests/simulator/fuzzer/fuzzed_run.hh"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <gtest/gtest.h>
#include <sys/time.h>

namespace {

namespace fuzzer = wirebird::simulator::fuzzer;
using records = std::vector<std::uint64_t>;

/// libFuzzer's own timeout goes by the clock, so a busy machine would look like a hang.
constexpr time_t hang_cpu_seconds = 20;

void limit_cpu_time(time_t seconds) {
  std::signal(SIGVTALRM, [](int) { std::abort(); });
  const itimerval limit{.it_interval = {}, .it_value = {.tv_sec = seconds, .tv_usec = 0}};
  setitimer(ITIMER_VIRTUAL, &limit, nullptr);
}

records records_of(const std::uint8_t* data, std::size_t size) {
  records all(size / 8);
  if (!all.empty()) std::memcpy(all.data(), data, all.size() * 8);
  return all;
}

std::size_t write_records(const records& all, std::uint8_t* to, std::size_t size_max) {
  const std::size_t size =
      std::min<std::size_t>({all.size(), size_max / 8, fuzzer::records_max}) * 8;
  std::memcpy(to, all.data(), size);
  return size;
}

/// Half of the new inputs draw the choices of all operations from a few records, so that their
/// operations often concern the same clients and subjects.
records new_input(wirebird::random& dice) {
  using enum fuzzer::feature;
  records all(fuzzer::first_operation_record + 10 + dice.below(70));
  for (std::uint64_t& each : all) each = dice.next();
  std::uint64_t& features = all[fuzzer::features_record];
  if (dice.chance(1, 2)) features |= dice.next();
  features &= UINT32_MAX;  // the zero bytes tell git and the linters that the file is not text
  // These cost the most time.
  for (const fuzzer::feature each : {links, mqtt, jetstream, crowds, large_payloads, stops})
    if (dice.chance(1, 2)) features &= ~(std::uint64_t{1} << static_cast<unsigned>(each));
  if (dice.chance(1, 2)) return all;
  const std::array palette{dice.next(), dice.next(), dice.next()};
  for (std::size_t i = fuzzer::first_operation_record; i < all.size(); ++i)
    for (std::uint64_t choice = 0xf000; choice != 0; choice <<= 4U)
      all[i] ^= (all[i] ^ palette.at(dice.below(palette.size()))) & choice;
  return all;
}

/// requires: the input has an operation.
void mutate(records& all, wirebird::random& dice) {
  const std::size_t operations = all.size() - fuzzer::first_operation_record;
  const auto any_operation = [&] {
    return all.end() - 1 - static_cast<std::ptrdiff_t>(dice.below(operations));
  };
  const auto change_choice = [&dice](std::uint64_t& record) {
    const std::uint64_t shift = 4 * dice.below(13);
    record ^= (1 + dice.below(15)) << shift;
  };
  const std::size_t any_setting = 1 + dice.below(fuzzer::first_operation_record - 1);
  switch (dice.below(10)) {
    case 0:
      all[fuzzer::features_record] ^= 1U
                                      << dice.below(static_cast<unsigned>(fuzzer::feature::always));
      break;
    case 1: all[any_setting] = dice.next(); break;
    case 2: change_choice(all[any_setting]); break;
    case 3:
    case 4: change_choice(*any_operation()); break;
    case 5: {
      const std::uint64_t copy = *any_operation();
      all.insert(any_operation(), copy);
      break;
    }
    case 6:
    case 7: {
      const auto first = any_operation();
      const auto count = static_cast<std::ptrdiff_t>(1 + dice.below(4));
      all.erase(first, first + std::min(count, all.end() - 1 - first));
      break;
    }
    default: {
      records added(1 + dice.below(6));
      for (std::uint64_t& each : added) each = dice.next();
      all.insert(any_operation() + 1, added.begin(), added.end());
    }
  }
}

}  // namespace

// These checks and the release of freed pages would take much of the time. The replay has them.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
extern "C" const char* __asan_default_options() {
  return "malloc_context_size=0:detect_stack_use_after_return=0:quarantine_size_mb=64:"
         "allocator_release_to_os_interval_ms=-1";
}

/// Sets defaults. With so many edges, the entropic schedule would take twice as long as the inputs,
/// and counting the passes of an edge would fill the corpus with slow inputs.
extern "C" int LLVMFuzzerInitialize(int* count, char*** arguments) {
  static std::array<std::string, 2> defaults{"-entropic=0", "-use_counters=0"};
  static std::vector<char*> all(*arguments, *arguments + *count);
  for (std::string& each : defaults) all.insert(all.begin() + 1, each.data());
  *count = static_cast<int>(all.size());
  all.push_back(nullptr);
  *arguments = all.data();
  return 0;
}

/// libFuzzer's mutations of single bytes would mostly shift all later records.
extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t size_max, unsigned seed) {
  wirebird::random dice(seed);
  records all = records_of(data, size);
  if (all.size() <= fuzzer::first_operation_record || dice.chance(1, 4))
    return write_records(new_input(dice), data, size_max);
  for (std::uint64_t left = 1 + dice.below(4); left > 0; --left) mutate(all, dice);
  return write_records(all, data, size_max);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  limit_cpu_time(hang_cpu_seconds);
  fuzzer::play({data, size});
  limit_cpu_time(0);
  if (!testing::Test::HasFailure()) return 0;
  std::fflush(stdout);
  std::abort();
}
