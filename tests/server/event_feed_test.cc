#include "control/server/workers/event_feed.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

namespace plane = protocol::plane;

/// The packets that a feed sends over a link with limited room.
std::vector<std::string> told_by(event_feed& feed, std::size_t packets) {
  std::vector<std::string> told;
  feed.flush(
      [&](std::string_view packet) {
        if (told.size() == packets) return false;
        told.emplace_back(packet);
        return true;
      },
      instant(std::chrono::nanoseconds(9)));
  return told;
}

constexpr endpoint some_client{ip_address::from_v4(0x7f000001), 4000};

TEST(event_feed, keeps_nothing_before_a_control_watches) {
  event_feed feed;
  feed.on_opened(1, some_client, instant());
  feed.on_lost(3);
  EXPECT_FALSE(feed.has_waiting());
  feed.watch();
  EXPECT_FALSE(feed.has_waiting()) << "the first control has missed nothing";
}

TEST(event_feed, events_have_the_bytes_of_the_published_format) {
  using namespace std::string_literals;
  event_feed feed;
  feed.watch();
  feed.on_closed(5, some_client, "Kicked", instant(std::chrono::nanoseconds(7)));
  feed.on_configured("a\n", instant(std::chrono::nanoseconds(8)));
  const std::vector<std::string> wanted{
      "\x0e\0\0\0\0\0\0\0"
      "\2\0\0\0\x08\0\0\0\5\0\0\0\0\0\0\0"
      "\x08\0\0\0\x08\0\0\0\7\0\0\0\0\0\0\0"
      "\5\0\0\0\x09\0\0\000127.0.0.1"
      "\6\0\0\0\x08\0\0\0\xa0\x0f\0\0\0\0\0\0"
      "\3\0\0\0\6\0\0\0Kicked"s,
      "\x10\0\0\0\0\0\0\0"
      "\x08\0\0\0\x08\0\0\0\x08\0\0\0\0\0\0\0"
      "\3\0\0\0\2\0\0\0a\n"s};
  EXPECT_EQ(told_by(feed, 9), wanted);
}

TEST(event_feed, events_beyond_the_limit_are_counted_in_one_resync) {
  event_feed feed;
  feed.watch();
  constexpr std::uint64_t happened = 100'000;
  for (std::uint64_t i = 1; i <= happened; ++i) feed.on_opened(i, some_client, instant());
  EXPECT_LE(feed.waiting_bytes(), event_feed::waiting_bytes_max);
  EXPECT_EQ(told_by(feed, 3).size(), 3);
  feed.on_opened(happened + 1, some_client,
                 instant());  // dropped as well: a resync must stand for the gap
  const auto rest = told_by(feed, SIZE_MAX);
  EXPECT_FALSE(feed.has_waiting());
  const auto marker = plane::message_view::parse(rest.back());
  ASSERT_TRUE(marker);
  EXPECT_TRUE(marker->is(plane::message_type::resync));
  EXPECT_EQ(marker->number(plane::field_tag::number), happened + 1 - 3 - (rest.size() - 1));
  feed.on_opened(1, some_client, instant());
  EXPECT_EQ(told_by(feed, SIZE_MAX).size(), 1) << "after the resync events flow again";
}

TEST(event_feed, next_control_gets_resync_and_waiting_events) {
  event_feed feed;
  feed.watch();
  feed.on_opened(1, some_client, instant());
  for (int i = 0; i < 1000; ++i) feed.watch();
  const auto told = told_by(feed, SIZE_MAX);
  ASSERT_EQ(told.size(), 2);
  EXPECT_TRUE(plane::message_view::parse(told[0])->is(plane::message_type::resync));
  EXPECT_TRUE(plane::message_view::parse(told[1])->is(plane::message_type::opened));
}

}  // namespace
}  // namespace wirebird::agent
