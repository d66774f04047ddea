#include "dataplane/broker/insight/client_meter.hh"
#include "dataplane/broker/insight/client_ranking.hh"
#include "dataplane/broker/insight/item_sampler.hh"
#include "dataplane/broker/insight/subject_sketch.hh"

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <set>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

struct sampled_window {
  std::uint64_t samples = 0;
  std::array<std::uint64_t, 4> estimates{};  ///< of four subjects that take turns
};

sampled_window sample_window(item_sampler& sampler, std::uint64_t runs) {
  sampled_window made;
  for (std::uint64_t run = 0; run < runs; ++run) {
    if (!sampler.is_due()) continue;
    ++made.samples;
    made.estimates[run % 4] += sampler.take();
  }
  sampler.end_window();
  return made;
}

TEST(item_sampler, takes_a_bounded_number_of_samples_and_misses_no_periodic_subject) {
  item_sampler sampler(1);
  EXPECT_LT(sample_window(sampler, 400'000).samples, 600U) << "a sudden flood";
  const sampled_window steady = sample_window(sampler, 400'000);
  EXPECT_NEAR(static_cast<double>(steady.samples), item_sampler::samples_per_window, 150);
  for (const std::uint64_t each : steady.estimates)
    EXPECT_NEAR(static_cast<double>(each), 100'000, 15'000);
}

TEST(item_sampler, counts_every_run_again_after_a_flood) {
  item_sampler sampler(2);
  for (const std::uint64_t runs : {400'000U, 0U, 1000U, 1000U}) sample_window(sampler, runs);
  const sampled_window quiet = sample_window(sampler, 1000);
  EXPECT_EQ(quiet.samples, 1000U);
  EXPECT_EQ(quiet.estimates, (std::array<std::uint64_t, 4>{250, 250, 250, 250}));
}

void end_sketch_window(subject_sketch& sketch) {
  for (std::size_t slot = 0; slot < subject_sketch::slots; ++slot)
    static_cast<void>(sketch.end_window(slot, std::chrono::seconds(2)));
}

TEST(subject_sketch, keeps_a_subject_with_one_percent_of_the_messages_among_unique_ones) {
  const auto sketch = std::make_unique<subject_sketch>();
  random keys(3);
  constexpr std::uint64_t heavy = 77;
  for (int i = 0; i < 100'000; ++i)
    sketch->add({.key = i % 100 == 0 ? heavy : keys.next(), .subject = "s", .msgs = 1}, instant{});
  end_sketch_window(*sketch);
  ASSERT_NE(sketch->find(heavy), nullptr);
  EXPECT_NEAR(static_cast<double>(sketch->find(heavy)->msgs_per_second), 500, 5);
}

TEST(subject_sketch, a_new_subject_replaces_the_one_quiet_for_longest_and_inherits_no_count) {
  const auto sketch = std::make_unique<subject_sketch>();
  const auto add = [&](std::uint64_t number, std::uint64_t msgs, int second) {
    sketch->add({.key = number * subject_sketch::slots, .subject = "s", .msgs = msgs},
                instant(std::chrono::seconds(second)));
  };
  for (std::uint64_t number = 1; number <= 8; ++number) add(number, 1000, number == 5 ? 1 : 2);
  for (int i = 0; i < 30; ++i) end_sketch_window(*sketch);
  add(9, 1, 100);
  end_sketch_window(*sketch);
  for (std::uint64_t number = 1; number <= 9; ++number)
    ASSERT_EQ(sketch->find(number * subject_sketch::slots) != nullptr, number != 5) << number;
  EXPECT_EQ(sketch->find(9 * subject_sketch::slots)->msgs, 1U);
  EXPECT_EQ(sketch->find(subject_sketch::slots)->msgs_per_second, 0U);
}

TEST(subject_sketch, with_a_long_half_life_a_large_count_outlasts_newer_single_messages) {
  const auto sketch = std::make_unique<subject_sketch>(60);
  sketch->add({.key = 0, .subject = "ordres", .client = 17, .client_name = "job", .msgs = 50},
              instant{});
  for (int i = 0; i < 30; ++i) end_sketch_window(*sketch);
  for (std::uint64_t number = 1; number <= 16; ++number)
    sketch->add({.key = number * subject_sketch::slots, .subject = "s", .msgs = 1},
                instant(std::chrono::seconds(30)));
  ASSERT_NE(sketch->find(0), nullptr);
  EXPECT_EQ(sketch->find(0)->client_name.view(), "job");
}

TEST(client_ranking, keeps_the_busiest_by_messages_and_by_bytes_and_sums_all) {
  const auto ranking = std::make_unique<client_ranking>();
  constexpr std::uint64_t clients = 1000;
  for (std::uint64_t i = 0; i < clients; ++i) {
    client_ranking::row one{};
    one.cid = i * 387 % clients + 1;  // each once, in no order
    one.rates = {one.cid, clients + 1 - one.cid, 0, 0};
    if (ranking->count(one.rates)) ranking->add(one);
  }
  const auto ids = [&](std::size_t list) {
    std::set<std::uint64_t> found;
    for (const client_ranking::row& each : ranking->rows(list)) found.insert(each.cid);
    return found;
  };
  ASSERT_EQ(ids(0).size(), client_ranking::places);
  ASSERT_EQ(ids(1).size(), client_ranking::places);
  EXPECT_EQ(*ids(0).begin(), clients + 1 - client_ranking::places);
  EXPECT_EQ(*ids(1).rbegin(), client_ranking::places);
  EXPECT_TRUE(ids(2).empty());
  EXPECT_EQ(ranking->total().in_msgs, clients * (clients + 1) / 2);
}

TEST(client_meter, counts_across_2_to_the_32_and_names_the_subject_of_most_messages) {
  client_meter meter;
  static_cast<void>(meter.end_window({.in_msgs = 0xffff'fff0}));
  meter.vote(1, 64);
  for (std::uint64_t other = 2; other < 40; ++other) meter.vote(other, 1);
  EXPECT_EQ(meter.subject_key(), 1U);
  EXPECT_EQ(meter.end_window({.in_msgs = 0x1'0000'0010}).in_msgs, 0x20U);
}

TEST(client_meter, names_no_subject_if_the_messages_are_spread_over_several) {
  client_meter meter;
  for (std::uint64_t i = 0; i < 101; ++i) meter.vote(1 + i % 2, 1);
  static_cast<void>(meter.end_window({.in_msgs = 101}));
  EXPECT_EQ(meter.subject_key(), 0U);
  meter.vote(2, 1);
  static_cast<void>(meter.end_window({.in_msgs = 200}));
  EXPECT_EQ(meter.subject_key(), 2U) << "a single sample stands for a quiet client";
}

}  // namespace
}  // namespace wirebird::broker
