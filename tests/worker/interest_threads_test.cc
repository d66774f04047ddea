// One thread matches and mirrors shared interest while others change it.
#include "dataplane/broker/subjects/interest_mirror.hh"
#include "tests/sim/work_clock.hh"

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

}  // namespace
}  // namespace wirebird::broker
