#include "dataplane/base/heap_sweeper.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace wirebird {
namespace {

constexpr std::size_t quota_bytes = std::size_t{1} << 30U;

std::size_t page_bytes() {
  return static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

/// 8,192 pages of objects, 16 to a page, of which every so many stay in use.
class burst_remains {
 public:
  static constexpr std::size_t objects = 128 * 1024;

  explicit burst_remains(std::size_t kept_one_of) {
    prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);  // A huge page would make its neighbours resident.
    std::vector<char*> all(objects);
    kept_.reserve(objects / kept_one_of);
    for (char*& each : all) {
      each = static_cast<char*>(std::malloc(object_bytes_));
      std::memset(each, 'x', object_bytes_);
    }
    for (char* const each : all) pages_.push_back(reinterpret_cast<std::uintptr_t>(each) / page_);
    std::ranges::sort(pages_);
    pages_.erase(std::unique(pages_.begin(), pages_.end()), pages_.end());
    for (std::size_t i = 0; i < objects; ++i) {
      if ((i + 1) % kept_one_of == 0)
        kept_.push_back(all[i]);
      else
        std::free(all[i]);
    }
  }
  ~burst_remains() {
    prctl(PR_SET_THP_DISABLE, 0, 0, 0, 0);
    for (char* const each : kept_) {
      EXPECT_EQ(std::count(each, each + object_bytes_, 'x'), object_bytes_);
      std::free(each);
    }
  }

  [[nodiscard]] std::size_t resident_bytes() const {
    return page_ * static_cast<std::size_t>(std::ranges::count_if(pages_, [&](std::uintptr_t each) {
             unsigned char state = 0;
             // NOLINTNEXTLINE(performance-no-int-to-ptr): the object has been freed.
             return mincore(reinterpret_cast<void*>(each * page_), 1, &state) == 0 &&
                    state % 2 == 1;
           }));
  }

 private:
  std::size_t page_ = page_bytes();
  std::size_t object_bytes_ = page_ / 16 - 8;
  std::vector<std::uintptr_t> pages_;
  std::vector<char*> kept_;
};

/// returns: the number of steps.
std::size_t sweep_whole(heap_sweeper& sweeper) {
  std::size_t steps = 0;
  while (!sweeper.sweep_some()) ++steps;
  return steps;
}

void expect_sweep_to_leave(std::size_t percent, std::size_t kept_one_of) {
  const burst_remains heap(kept_one_of);
  const std::size_t before = heap.resident_bytes();
  heap_sweeper sweeper;
  heap_sweeper::request(quota_bytes);
  const std::size_t steps = sweep_whole(sweeper);
  const std::size_t after = heap.resident_bytes();
  EXPECT_GT(before, 8000 * page_bytes());
  EXPECT_LT(after, before * percent / 100);
  EXPECT_GE(steps, (before - after) / heap_sweeper::step_bytes_max);
}

TEST(heap_sweeper, returns_large_gaps_in_small_steps) {
  expect_sweep_to_leave(5, 16 * 1024);
  std::thread(expect_sweep_to_leave, 5, 16 * 1024).join();
}

TEST(heap_sweeper, returns_most_of_small_gaps_and_keeps_the_objects_between_them) {
  expect_sweep_to_leave(30, 300);
  std::thread(expect_sweep_to_leave, 30, 300).join();
}

TEST(heap_sweeper, sweeps_once_for_all_requests_so_far) {
  heap_sweeper sweeper;
  heap_sweeper::request(quota_bytes);
  heap_sweeper::request(quota_bytes);
  EXPECT_GT(sweep_whole(sweeper), 0U);
  EXPECT_EQ(sweep_whole(sweeper), 0U);
  heap_sweeper::request(quota_bytes);
  EXPECT_GT(sweep_whole(sweeper), 0U);
}

TEST(heap_sweeper, finds_a_new_burst_among_the_pages_that_it_has_returned) {
  const burst_remains first(16 * 1024);
  heap_sweeper sweeper;
  heap_sweeper::request(quota_bytes);
  sweep_whole(sweeper);
  expect_sweep_to_leave(5, 16 * 1024);
}

TEST(heap_sweeper, ends_although_its_thread_frees_a_block_before_each_step) {
  std::thread([] {
    heap_sweeper sweeper;
    heap_sweeper::request(std::size_t{4} << 20U);
    for (int steps = 0; !sweeper.sweep_some(); ++steps) {
      ASSERT_LT(steps, 1000);
      void* volatile const buffer = std::malloc(100'000);
      std::free(buffer);
    }
  }).join();
}

TEST(heap_sweeper, repeated_sweeps_do_not_grow_the_heap) {
  // After this, glibc takes blocks of up to 16 MiB from the heap, and keeps 32 MiB at its end.
  void* volatile const large = std::malloc(std::size_t{17} << 20U);
  std::free(large);
  heap_sweeper sweeper;
  const std::size_t before = mallinfo2().arena;
  for (int i = 0; i < 30; ++i) {
    heap_sweeper::request(quota_bytes);
    sweep_whole(sweeper);
  }
  EXPECT_LT(mallinfo2().arena, before + (std::size_t{40} << 20U));
}

}  // namespace
}  // namespace wirebird
