#include "control/server/network/port_news.hh"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr instant start{std::chrono::hours(1)};

class news_of_a_port : public testing::Test {
 protected:
  /// Adds the counters of one worker to the reading.
  void count(const char* name, std::uint64_t frames) {
    counter one;
    one.add(frames);
    seen_.on_counter("port", name, one);
  }

  port_reading seen_;
  port_news news_{"wb0", "it has no gateway"};
};

TEST_F(news_of_a_port, lost_frames_are_told_at_once_by_reason_and_summed_over_workers) {
  EXPECT_THAT(news_.tell(seen_, start), IsEmpty());
  count("missed", 7);
  count("missed", 3);
  count("steered_dropped", 2);
  count("received", 1000);
  EXPECT_THAT(news_.tell(seen_, start),
              ElementsAre("wb0 lost 12 frames: 10 missed, 2 steered_dropped"));
}

TEST_F(news_of_a_port, a_loss_that_goes_on_is_told_once_a_minute_with_what_came_since) {
  count("no_frame", 1);
  EXPECT_THAT(news_.tell(seen_, start), ElementsAre("wb0 lost 1 frame: 1 no_frame"));
  count("no_frame", 5);
  EXPECT_THAT(news_.tell(seen_, start + port_news::interval / 2), IsEmpty());
  count("missed", 4);
  EXPECT_THAT(news_.tell(seen_, start + port_news::interval),
              ElementsAre("wb0 lost 9 frames: 4 missed, 5 no_frame"));
  EXPECT_THAT(news_.tell(seen_, start + 3 * port_news::interval), IsEmpty())
      << "nothing came since";
}

TEST_F(news_of_a_port, another_host_with_our_address_is_named_also_while_frames_are_lost) {
  count("missed", 1);
  seen_.conflicts = 4;
  seen_.claimed = *parse_ip("10.0.0.2");
  seen_.claimant = {{2, 0, 0, 0, 0, 9}};
  EXPECT_THAT(news_.tell(seen_, start),
              ElementsAre(HasSubstr("lost"),
                          "wb0: another host, 02:00:00:00:00:09, claims our "
                          "address 10.0.0.2: clients may reach it instead of "
                          "us"));
}

TEST_F(news_of_a_port, the_cause_of_packets_without_a_route_is_logged_once) {
  seen_.without_route = 1;
  EXPECT_THAT(news_.tell(seen_, start),
              ElementsAre("wb0 drops packets for other networks, because it has no gateway"));
  seen_.without_route = 100;
  EXPECT_THAT(news_.tell(seen_, start + std::chrono::hours(1)), IsEmpty());
}

TEST_F(news_of_a_port, open_checksums_are_told_once_and_for_all) {
  seen_.partial_checksums = 1;
  EXPECT_THAT(news_.tell(seen_, start), ElementsAre(HasSubstr("ethtool -K PEER tx off")));
  seen_.partial_checksums = 100;
  EXPECT_THAT(news_.tell(seen_, start + std::chrono::hours(1)), IsEmpty());
}

}  // namespace
}  // namespace wirebird::agent
