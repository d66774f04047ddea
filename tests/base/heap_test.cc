#include "dataplane/base/heap.hh"

#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird {
namespace {

constexpr std::size_t million = 1'000'000;
constexpr std::size_t slack = 4 * heap_step_bytes;

TEST(heap, what_is_taken_is_counted_until_it_is_given_back) {
  const std::size_t before = heap_bytes();
  std::vector<std::unique_ptr<std::string>> small;
  for (std::size_t i = 0; i < million / 100; ++i)
    small.push_back(std::make_unique<std::string>(100, 'x'));
  EXPECT_GT(heap_bytes() + slack, before + million);
  const auto large = std::make_unique<char[]>(10 * million);
  EXPECT_GT(heap_bytes() + slack, before + 11 * million);
  EXPECT_LT(heap_bytes(), before + 13 * million);
  small.clear();
  EXPECT_LT(heap_bytes(), before + 10 * million + 2 * slack);
}

TEST(heap, a_peak_is_forgotten_when_it_has_been_taken) {
  const std::size_t before = heap_bytes();
  static_cast<void>(take_heap_peak());
  auto large = std::make_unique<char[]>(10 * million);
  EXPECT_GT(take_heap_peak() + slack, before + 10 * million);
  large.reset();
  static_cast<void>(take_heap_peak());
  EXPECT_LT(take_heap_peak(), before + slack);
}

TEST(heap, another_thread_may_give_it_back) {
  const std::size_t before = heap_bytes();
  auto large = std::make_unique<char[]>(10 * million);
  std::thread([&] { large.reset(); }).join();
  EXPECT_LT(heap_bytes(), before + slack);
  EXPECT_GT(heap_bytes() + slack, before);
}

TEST(heap, what_ended_threads_took_stays_counted) {
  constexpr std::size_t threads = 200;
  constexpr std::size_t size = heap_step_bytes / 2;
  const std::size_t before = heap_bytes();
  std::vector<std::unique_ptr<char[]>> taken(threads);
  for (auto& each : taken) std::thread([&each] { each = std::make_unique<char[]>(size); }).join();
  EXPECT_GT(heap_bytes() + slack, before + threads * size);
  taken.clear();
  EXPECT_LT(heap_bytes(), before + slack);
}

}  // namespace
}  // namespace wirebird
