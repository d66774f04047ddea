#include "control/daemon/plane/latency.hh"

#include "control/daemon/plane/latency_history.hh"
#include "protocol/plane/histogram.hh"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

namespace plane = protocol::plane;

times of(const std::vector<std::pair<std::uint64_t, std::uint64_t>>& seen) {
  std::vector<std::uint64_t> counts(plane::histogram_buckets);
  for (const auto& [ns, count] : seen) counts[plane::histogram_bucket(ns)] += count;
  return times(counts);
}

TEST(histogram, buckets_have_no_gaps) {
  for (std::size_t i = 0; i + 1 < plane::histogram_buckets; ++i) {
    ASSERT_EQ(plane::histogram_bucket(plane::histogram_ns(i)), i);
    ASSERT_EQ(plane::histogram_bucket(plane::histogram_ns(i) + 1), i + 1);
  }
}

TEST(histogram, buckets_are_those_of_version_1) {
  EXPECT_EQ(plane::histogram_bucket(0), 0U);
  EXPECT_EQ(plane::histogram_bucket(15), 15U);
  EXPECT_EQ(plane::histogram_bucket(16), 16U);
  EXPECT_EQ(plane::histogram_bucket(32), 32U);
  EXPECT_EQ(plane::histogram_bucket(1'000), 111U);
  EXPECT_EQ(plane::histogram_bucket(1'000'000), 270U);
  EXPECT_EQ(plane::histogram_bucket(UINT64_MAX), 527U);
}

TEST(times, percentiles_are_at_most_seven_percent_too_high) {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> all;
  for (std::uint64_t us = 1; us <= 1000; ++us) all.emplace_back(us * 1000, 1);
  const times seen = of(all);
  EXPECT_EQ(seen.total(), 1000U);
  for (const auto& [share, ns] : {std::pair(0.5, 500'000.0), std::pair(0.99, 990'000.0),
                                  std::pair(0.999, 999'000.0), std::pair(1.0, 1'000'000.0)}) {
    EXPECT_GE(static_cast<double>(seen.at(share)), ns);
    EXPECT_LE(static_cast<double>(seen.at(share)), ns * 1.07);
  }
}

TEST(times, rare_long_times_show_in_high_percentiles_only) {
  const times seen = of({{10'000, 99'980}, {50'000'000, 20}});
  EXPECT_LT(seen.at(0.999), 11'000U);
  EXPECT_GE(seen.at(0.9999), 50'000'000U);
  EXPECT_EQ(seen.up_to(1'000'000), 99'980U);
  EXPECT_EQ(seen.buckets().size(), 2U);
}

TEST(times, times_of_workers_add_up) {
  times all;
  EXPECT_EQ(all.at(0.5), 0U);
  EXPECT_EQ(all.up_to(5), 0U);
  all += of({{100, 3}});
  all += of({{100, 4}, {5'000, 1}});
  EXPECT_EQ(all.total(), 8U);
  EXPECT_EQ(all.at(1), plane::histogram_ns(plane::histogram_bucket(5'000)));
}

TEST(times, shorter_and_longer_arrays_are_read) {
  EXPECT_EQ(times({1, 2}).total(), 3U);
  EXPECT_EQ(times(std::vector<std::uint64_t>(1000, 1)).total(), plane::histogram_buckets);
}

constexpr std::int64_t one_second_ns = 1'000'000'000;

TEST(latency_history, each_period_has_the_percentiles_of_its_own_messages) {
  latency_history history;
  history.add_reading(of({{9, 5}}), one_second_ns);  // as after a restart of wirebird-control
  history.add_reading(of({{9, 5}, {2, 97}, {5, 2}, {15, 1}}), 2 * one_second_ns);
  history.add_reading(of({{9, 5}, {2, 97}, {5, 2}, {15, 1}}), 3 * one_second_ns);
  history.add_reading(of({{9, 5}, {2, 98}, {5, 2}, {15, 1}}), 4 * one_second_ns);
  std::vector<std::vector<std::uint64_t>> seen;
  for (const latency_period& each : history.of_last(60, 4 * one_second_ns))
    seen.push_back({static_cast<std::uint64_t>(each.end_ns / one_second_ns), each.p50_ns,
                    each.p99_ns, each.max_ns});
  EXPECT_EQ(seen, (decltype(seen){{2, 2, 5, 15}, {4, 2, 2, 2}}));
  EXPECT_EQ(history.of_last(1, 4 * one_second_ns).size(), 1U);
  EXPECT_TRUE(history.of_last(0, 4 * one_second_ns).empty());
}

TEST(latency_history, keeps_an_hour) {
  latency_history history;
  for (std::int64_t second = 1; second <= 4000; ++second)
    history.add_reading(of({{9, static_cast<std::uint64_t>(second)}}), second * one_second_ns);
  EXPECT_EQ(history.of_last(4000, 4000 * one_second_ns).size(), 3600U);
}

}  // namespace
}  // namespace wirebird::control
