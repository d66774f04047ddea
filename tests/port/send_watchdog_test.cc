#include "dataplane/port/device/send_watchdog.hh"

#include <gtest/gtest.h>

namespace wirebird::port {
namespace {

class watched_queue : public ::testing::Test {
 protected:
  /// Takes readings between which the counters grow by `each`. returns: whether it has expired.
  bool read(int times, const send_watchdog::reading& each,
            duration interval = std::chrono::milliseconds(500)) {
    for (int i = 0; i < times; ++i) {
      total_ = {total_.sent + each.sent, total_.stalls + each.stalls, each.has_link};
      watchdog_.observe(total_, now_ += interval);
    }
    return watchdog_.has_expired();
  }

  static constexpr send_watchdog::reading idle{0, 0, true};
  static constexpr send_watchdog::reading stalled{0, 9, true};

 private:
  send_watchdog watchdog_;
  send_watchdog::reading total_;
  instant now_{};
};

TEST_F(watched_queue, expires_after_five_seconds_of_stalls_however_far_apart) {
  EXPECT_FALSE(read(100, idle));
  EXPECT_FALSE(read(9, stalled));
  EXPECT_FALSE(read(100, idle));
  EXPECT_TRUE(read(1, stalled));
}

TEST_F(watched_queue, starts_again_after_a_packet_or_without_a_link) {
  EXPECT_FALSE(read(9, stalled));
  EXPECT_FALSE(read(100, {1, 9, true}));
  EXPECT_FALSE(read(9, stalled));
  EXPECT_FALSE(read(100, {0, 9, false}));
  EXPECT_FALSE(read(9, stalled));
}

TEST_F(watched_queue, survives_a_paused_machine) {
  EXPECT_FALSE(read(3, stalled, std::chrono::minutes(1)));
}

}  // namespace
}  // namespace wirebird::port
