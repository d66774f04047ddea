// One thread matches and mirrors shared interest while others change it.
#include "dataplane/broker/subjects/interest_mirror.hh"
#include "tests/sim/work_clock.hh"

#include <array>
#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

TEST(shared_interest_on_threads, never_misses_a_holder_that_moves_between_subject_and_pattern) {
  const auto directory = std::make_unique<crossing::interest_directory>(3);
  shared_interest own(directory.get(), {1, 2}, 0);
  counters counts;
  subscriptions interest({1, 2}, counts);
  interest.follow(own);
  link_interest linked(interest, 0);
  sim::scheduler tasks{std::chrono::nanoseconds(25)};
  interest_mirror mirror(&own, interest, linked, tasks);
  own.set("a.b", {.worker = 1}, true);
  own.set("a.b", {.worker = 2}, true);
  own.set(" 1.stays", {.worker = 1}, true);

  std::atomic<int> writers{2};
  const auto churn = [&](std::uint8_t worker) {
    shared_interest writer(directory.get(), {1, 2}, worker);
    for (int i = 0; i < 4000; ++i) {
      writer.set(i % 2 == 0 ? "a.*" : "a.b", {.worker = worker}, true);
      writer.set(i % 2 == 0 ? "a.b" : "a.*", {.worker = worker}, false);
      writer.set(" 1." + std::to_string(i % 20), {.worker = worker}, i % 40 < 20);
      directory->table.free_returned(worker);
    }
    --writers;
  };
  const std::jthread first(churn, std::uint8_t{1});
  const std::jthread second(churn, std::uint8_t{2});
  const interest_mirror::scope link{all_classes, account_id{1}};
  struct no_filter final : interest_mirror::copy_filter {
    bool admits(std::string_view) override { return true; }
  } everything;
  do {
    mirror.retain(link);
    do {
      interest.refresh();
      ASSERT_EQ(interest.match("a.b")->workers(), 0b110U);
    } while (!mirror.fill_some(everything));
    mirror.release(link);
  } while (writers > 0);
  EXPECT_NE(interest.table().find_entry(" 1.stays"), nullptr);
}

/// The first shapes fit the stamp of a plan, and the later ones exceed it.
TEST(shared_interest_on_threads, never_misses_a_holder_that_moves_between_inner_wildcards) {
  constexpr std::array patterns{"a.*.c.d.e", "a.b.c.d.e", "a.b.*.>",   "*.b.*.d.e", "a.>",
                                "a.b.*.d.e", "a.*.>",     "a.b.c.*.e", "a.*.c.>",   "a.*.c.*.e",
                                "a.*.*.*.*", "a.b.*.*.e", "a.*.*.>",   "*.*.c.>",   "a.*.*.d.e"};
  const auto directory = std::make_unique<crossing::interest_directory>(2);
  shared_interest own(directory.get(), {1, 2}, 0);
  counters counts;
  subscriptions interest({1, 2}, counts);
  interest.follow(own);
  own.set(patterns[0], {.worker = 1}, true);

  // The writer never runs ahead of the reader, so that the moves spread over all lookups.
  constexpr std::size_t moves = 2000;
  std::atomic<std::size_t> allowed{0};
  const std::jthread mover([&] {
    shared_interest writer(directory.get(), {1, 2}, 1);
    const auto pattern_at = [&](std::size_t i) {
      return patterns[i % (i < moves / 2 ? 5 : patterns.size())];
    };
    for (std::size_t i = 0; i < moves; ++i) {
      allowed.wait(i);
      writer.set(pattern_at(i + 1), {.worker = 1}, true);
      writer.set(pattern_at(i), {.worker = 1}, false);
    }
  });
  std::size_t missed = 0;
  for (std::size_t i = 0; i < moves; ++i) {
    ++allowed;
    allowed.notify_one();
    for (int repeat = 0; repeat < 20; ++repeat) {
      interest.refresh();
      if (interest.match("a.b.c.d.e")->workers() != 0b10U) ++missed;
    }
  }
  EXPECT_EQ(missed, 0U);
}

}  // namespace
}  // namespace wirebird::broker
