#include "dataplane/net/send_limit.hh"

#include <gtest/gtest.h>

namespace wirebird::net {
namespace {

using namespace std::chrono_literals;

class send_limits : public ::testing::Test {
 protected:
  /// Sends whole packets as far as allowed. returns: their bytes.
  std::size_t fill(send_limit& limit, bool has_quiet_clients = true) const {
    const std::size_t bytes =
        (limit.allow(now_, has_quiet_clients, {}).ring_bytes + 999) / 1000 * 1000;
    limit.on_sent(bytes, true);
    return bytes;
  }

  instant now_{1h};
  shared_wire wire_{2};
  send_limit first_{wire_};
  send_limit second_{wire_};
};

TEST_F(send_limits, follow_the_speed_and_leave_a_slow_worker_a_share) {
  for (const std::uint32_t mbps : {8000U, 800U}) {
    wire_.speed_mbps = mbps;
    std::size_t eager = 0;
    std::size_t slow = 0;
    for (int step = 0; step < 80'000; ++step, now_ += 1us) {
      eager += fill(first_, false);
      if (step % 100 == 0) slow += fill(second_);
    }
    EXPECT_LE(eager + slow, mbps * 10'000);
    EXPECT_GE(eager + slow, mbps * 9900);
    EXPECT_GT(slow, eager / 4);
  }
}

TEST_F(send_limits, do_not_apply_without_a_speed_or_completions) {
  EXPECT_EQ(first_.allow(now_, true, {}).ring_bytes, SIZE_MAX);
}

TEST_F(send_limits, stop_waiting_for_a_device_that_completes_nothing) {
  constexpr std::size_t stuck = 10'000'000;
  EXPECT_GT(first_.allow(now_, true, 0).ring_bytes, 0U);
  EXPECT_EQ(first_.allow(now_ + 1ms, true, stuck).ring_bytes, 0U);
  EXPECT_EQ(first_.allow(now_ + 10ms, true, stuck).ring_bytes, SIZE_MAX);
  first_.on_sent(1, false);
  EXPECT_EQ(first_.take_peak_bytes(), stuck + 1);
  EXPECT_EQ(first_.take_peak_bytes(), 0U);
}

}  // namespace
}  // namespace wirebird::net
