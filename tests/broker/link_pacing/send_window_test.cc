// A saturating sender on a path with a rate and a delay.
#include "dataplane/broker/link_pacing/send_window.hh"

#include <deque>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

using namespace std::chrono_literals;

class window_on_path : public testing::Test {
 protected:
  struct outcome {
    double utilisation = 0;
    duration longest_queue{};
  };

  outcome saturate(std::uint64_t bytes_per_second, duration round_trip, duration length) {
    constexpr std::uint64_t piece = 32'768;
    const duration piece_time(piece * 1'000'000'000 / bytes_per_second);
    outcome seen;
    for (const instant until = now_ + length; now_ < until; acks_.pop_front()) {
      while (!window_.is_full(end_)) {
        seen.longest_queue = std::max(seen.longest_queue, free_at_ - now_);
        seen.utilisation += std::chrono::duration<double>(piece_time) / length;
        free_at_ = std::max(free_at_, now_) + piece_time;
        end_ += piece;
        if (window_.needs_sync(end_)) sync(round_trip);
      }
      now_ = std::max(now_, acks_.front().first);
      EXPECT_TRUE(window_.on_ack(acks_.front().second, now_));
      if (window_.needs_sync(end_)) sync(round_trip);
    }
    return seen;
  }

 private:
  void sync(duration round_trip) {
    window_.on_sync(end_, now_);
    acks_.emplace_back(std::max(free_at_, now_) + round_trip, end_);
  }

  send_window window_;
  std::deque<std::pair<instant, std::uint64_t>> acks_;
  std::uint64_t end_ = 0;
  instant now_{1h};
  instant free_at_{};
};

TEST_F(window_on_path, keeps_the_queue_of_a_short_path_short) {
  const outcome seen = saturate(125'000'000, 100us, 120s);
  EXPECT_GT(seen.utilisation, 0.99);
  EXPECT_LT(seen.longest_queue, 6ms);
}

TEST_F(window_on_path, fills_a_long_path_without_a_growing_queue) {
  const outcome seen = saturate(50'000'000, 40ms, 120s);
  EXPECT_GT(seen.utilisation, 0.95);
  EXPECT_LT(seen.longest_queue, 100ms);
}

TEST_F(window_on_path, follows_a_path_that_changes) {
  saturate(50'000'000, 100us, 5s);
  saturate(50'000'000, 40ms, 12s);
  EXPECT_GT(saturate(50'000'000, 40ms, 10s).utilisation, 0.95);
  saturate(50'000'000, 100us, 12s);
  EXPECT_LT(saturate(50'000'000, 100us, 10s).longest_queue, 10ms);
}

}  // namespace
}  // namespace wirebird::broker
