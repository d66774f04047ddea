#include "dataplane/tcp/congestion/window_growth.hh"

#include "tests/tcp/dialogue.hh"

#include <string>

namespace wirebird::tcp {
namespace {

class growing_windows : public dialogue {
 protected:
  /// A new peer sends 200 kB in each round trip of 50 ms. returns: its window then, in KiB.
  std::uint32_t upload_from(std::uint16_t source_port) {
    peer_.port = source_port;
    send({.flags = "S", .ws = 7});
    for (std::uint32_t sent = 0; sent < upload_bytes; sent += 2000) {
      if (sent % 200'000 == 0) clock_.advance(50ms);
      if (sent == 0) send({.seq = 1, .ack = 1});
      send({.seq = 1 + sent, .ack = 1, .text = std::string(2000, 'x')});
    }
    const std::uint32_t window = said.back().win.value() / 8;
    said.clear();
    return window;
  }
  static constexpr std::uint32_t upload_bytes = 400'000;
};

// The budget is 1 MiB here, and each byte of growth may pin two.
TEST_F(growing_windows, share_one_budget_and_give_their_part_back) {
  EXPECT_EQ(upload_from(1001), 512U);
  EXPECT_EQ(upload_from(1002), 512U);
  EXPECT_EQ(upload_from(1003), 256U);
  send_from(1001, {.flags = "R", .seq = 1 + upload_bytes});
  EXPECT_EQ(upload_from(1004), 512U);
}

constexpr std::uint32_t first_window = 256 * 1024;

/// The shortest round trip is 1 ms. In each `period`, a peer sends its window, or `bytes_max` if
/// that is less, evenly within `burst`. returns: the window after 100 periods.
std::uint32_t window_after_bursts(duration period, duration burst, std::uint32_t bytes_max = ~0U) {
  constexpr int reads = 32;
  window_growth growth;
  std::uint32_t window = first_window;
  for (int round = 1; round <= 100; ++round) {
    const std::uint32_t count = std::min(window, bytes_max) / reads;
    for (int read = 0; read < reads; ++read)
      window =
          growth.on_read(count, window, 1ms, instant{} + round * period + burst * read / reads);
  }
  return window;
}

TEST(window_growth, follows_a_round_trip_that_is_longer_than_the_shortest) {
  for (duration period = 1ms; period < 4ms; period += 250us)
    for (const duration burst : {period / 100, period / 2, period})
      EXPECT_EQ(window_after_bursts(period, burst), limits::receive_window_max)
          << burst.count() << " ns in each " << period.count();
}

TEST(window_growth, keeps_a_window_that_does_not_limit_the_peer) {
  EXPECT_EQ(window_after_bursts(1ms, 1ms, first_window / 5), first_window);
  EXPECT_EQ(window_after_bursts(1s, 10us, first_window / 3), first_window);
  EXPECT_EQ(window_after_bursts(10ms, 10ms), first_window);
}

}  // namespace
}  // namespace wirebird::tcp
