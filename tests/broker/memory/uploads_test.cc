// Which unfinished messages continue when their memory is short.
#include "dataplane/broker/memory/arrival_speed.hh"
#include "tests/broker/route/route_peers.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

world_options arena_of_mebibytes(std::size_t count) {
  world_options given;
  given.arena_bytes = count << 20U;
  return given;
}

std::vector<client> begin_uploads_until_one_waits(world& around) {
  std::vector<client> all;
  while (around.counts().reads_paused_no_memory.value() == 0)
    all.emplace_back(around.connect_quiet()).send("PUB a 900000\r\nx");
  return all;
}

TEST(uploads, a_message_that_stops_growing_loses_its_claim_but_not_its_connection) {
  world around(arena_of_mebibytes(16));
  std::vector<client> phones = begin_uploads_until_one_waits(around);
  around.advance(900ms);
  EXPECT_GT(phones.back().on_wire().unread_bytes(), 0U);
  around.advance(7s);
  EXPECT_EQ(phones.back().on_wire().unread_bytes(), 0U);
  EXPECT_EQ(around.counts().partial_messages_evicted.value(), 0U);
}

TEST(uploads, a_client_with_one_message_after_another_gives_way_to_one_that_waits) {
  world around(arena_of_mebibytes(16));
  std::vector<client> cameras = begin_uploads_until_one_waits(around);
  client& first = cameras[cameras.size() - 2];
  first.send(std::string(899'999, 'x') + "\r\nPUB a 900000\r\nx");
  EXPECT_EQ(around.counts().in_msgs.value(), 1U);
  EXPECT_TRUE(first.on_wire().paused);
}

/// Whole claims would be 11 MB, but the messages hold at most 7 MB of the 9 MB for them.
TEST(uploads, that_begin_one_after_another_do_not_wait_while_they_fit) {
  constexpr std::size_t parts = 15;
  world around(arena_of_mebibytes(32));
  std::vector<client> cameras;
  while (cameras.size() < 3 * parts) {
    cameras.emplace_back(around.connect_quiet()).send("PUB a 750000\r\n");
    for (std::size_t age = std::min(parts, cameras.size()); age > 0; --age)
      cameras[cameras.size() - age].send(std::string(50'000, 'x') + (age == parts ? "\r\n" : ""));
    around.advance(200ms);
  }
  EXPECT_EQ(around.counts().in_msgs.value(), 2 * parts + 1);
  EXPECT_EQ(around.counts().reads_paused_no_memory.value(), 0U);
}

TEST(arrival_speed, is_fast_from_a_lead_of_32_kib_also_after_a_pause) {
  const instant begin{1h};
  for (const duration pause : {0ms, 250ms, 20'000ms}) {
    arrival_speed speed;
    speed.on_begin(begin);
    EXPECT_FALSE(speed.is_fast(0, 20'000, begin));
    EXPECT_TRUE(speed.is_fast(0, 60'000, begin + pause));
    EXPECT_TRUE(speed.is_fast(0, 60'000, begin + pause + 5s)) << "its window is closed";
    EXPECT_FALSE(speed.is_fast(60'000, 1000, begin + pause + 6s));
  }
}

TEST(arrival_speed, of_a_slow_line_stays_slow_when_its_window_reopens) {
  instant now{1h};
  arrival_speed speed;
  speed.on_begin(now);
  for (std::uint32_t unread = 0; unread <= 100'000; unread += 25'000, now += 200ms)
    EXPECT_FALSE(speed.is_fast(0, unread, now));
  EXPECT_FALSE(speed.is_fast(65'000, 100'000, now));
}

/// The parameter is the size of the arena in MiB.
class stalled_uploads : public testing::WithParamInterface<std::size_t>, public route {
 protected:
  stalled_uploads() : route(arena_of_mebibytes(GetParam())) {}
};

TEST_P(stalled_uploads, stop_no_link) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB b 1\r\n");
  for (int i = 0; i < 40; ++i)
    around.connect_quiet().send("PUB a 250000\r\n" + std::string(249'000, 'x'));
  ASSERT_GT(around.counts().reads_paused_no_memory.value(), 0U);
  for (const std::size_t bytes : {3000U, 200'000U}) {
    const std::string rest = std::to_string(bytes) + "\r\n" + std::string(bytes, 'y') + "\r\n";
    peer.send("RMSG $G b " + rest.substr(0, 1000));
    peer.send(rest.substr(1000));
    EXPECT_EQ(reader.take().size(), rest.size() + 8) << bytes;
  }
}

INSTANTIATE_TEST_SUITE_P(arenas, stalled_uploads, testing::Values(1, 2, 8, 16));

}  // namespace
}  // namespace wirebird::broker
