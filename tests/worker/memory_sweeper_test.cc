#include "dataplane/worker/memory_sweeper.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include <gtest/gtest.h>
#include <sys/mman.h>

namespace wirebird::worker {
namespace {

class swept_arena : public ::testing::Test {
 protected:
  using seconds = std::chrono::seconds;
  static constexpr std::uint32_t page = arena::block_bytes_max;
  static constexpr std::size_t pages = 100;

  swept_arena() { sweeper_.add(memory_); }

  /// returns: `count` blocks that are filled with an x.
  std::vector<slice> fill(std::size_t count, std::uint32_t size = page) {
    std::vector<slice> blocks;
    while (blocks.size() < count) {
      buffer* const block = memory_.take(size);
      std::memset(block->bytes, 'x', size);
      blocks.emplace_back(*block, block->bytes, size);
    }
    return blocks;
  }
  /// returns: the number of steps.
  std::size_t run_for(duration time) {
    std::size_t steps = 0;
    for (const instant end = now_ + time; now_ < end; now_ += std::chrono::milliseconds(1)) {
      if (!sweeper_.is_due(now_)) continue;
      sweeper_.step(now_);
      ++steps;
    }
    return steps;
  }
  /// The pages of the arena whose first byte is in memory.
  [[nodiscard]] std::size_t resident() const {
    auto* const first = const_cast<std::uint8_t*>(memory_.memory_of_front(page)[0].data());
    std::size_t count = 0;
    for (std::size_t i = 0; i < pages; ++i) {
      unsigned char state = 0;
      EXPECT_EQ(mincore(first + i * page, 1, &state), 0);
      count += state & 1U;
    }
    return count;
  }
  /// A huge page would make the neighbours of a page resident too.
  void SetUp() override {
    const byte_view all = memory_.memory_of_front(pages * page)[0];
    madvise(const_cast<std::uint8_t*>(all.data()), all.size(), MADV_NOHUGEPAGE);
  }

  arena memory_{pages * page};
  memory_sweeper sweeper_;
  instant now_{std::chrono::hours(1)};
};

TEST_F(swept_arena, returns_a_burst_after_30_seconds_and_can_take_the_next) {
  for (const seconds pause : {seconds(0), seconds(1), seconds(3)}) {
    run_for(pause);
    fill(pages);
    run_for(seconds(30));
    EXPECT_EQ(resident(), pages);
    run_for(seconds(6));
    EXPECT_EQ(resident(), 0U);
  }
}

TEST_F(swept_arena, keeps_the_pages_of_a_burst_that_repeats) {
  fill(pages);
  for (int i = 0; i < 6; ++i) {
    run_for(seconds(20));
    EXPECT_GE(resident(), 40U);
    fill(40);
  }
  EXPECT_EQ(resident(), 40U);
}

TEST_F(swept_arena, keeps_the_bytes_of_blocks_in_use) {
  std::vector<slice> whole = fill(10);
  std::vector<slice> small = fill(64, arena::block_bytes_min);
  small.erase(small.begin() + 1, small.begin() + 20);
  fill(50);
  run_for(seconds(60));
  EXPECT_EQ(resident(), 12U);
  for (const std::vector<slice>* const blocks : {&whole, &small})
    for (const slice& each : *blocks) EXPECT_EQ(std::ranges::count(each.bytes(), 'x'), each.size());
}

TEST_F(swept_arena, keeps_the_pages_that_a_device_reads) {
  ASSERT_EQ(memory_.prefer_front(30 * page).size(), 30 * page);
  fill(pages);
  run_for(seconds(60));
  EXPECT_EQ(resident(), 30U);
}

TEST_F(swept_arena, takes_small_steps_and_then_wakes_no_worker) {
  fill(pages);
  for (std::size_t before = pages; before > 0; before = resident()) {
    ASSERT_LT(now_, instant(std::chrono::hours(2)));
    now_ =
        sweeper_.deadline() == never ? now_ + memory_sweeper::sweep_interval : sweeper_.deadline();
    sweeper_.step(now_);
    ASSERT_LE(before - resident(), 2U);
  }
  run_for(seconds(1));
  EXPECT_EQ(run_for(seconds(50)), 10U);
  EXPECT_EQ(sweeper_.deadline(), never);
}

TEST_F(swept_arena, sweeps_each_arena) {
  arena other(page);
  memory_sweeper both;
  EXPECT_FALSE(both.is_due(now_));
  both.add(other);
  both.add(memory_);
  fill(pages);
  for (const instant end = now_ + seconds(36); now_ < end; now_ += memory_sweeper::step_interval)
    if (both.is_due(now_)) both.step(now_);
  EXPECT_EQ(resident(), 0U);
}

}  // namespace
}  // namespace wirebird::worker
