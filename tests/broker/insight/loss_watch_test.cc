#include "dataplane/broker/insight/loss_watch.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

class watching_losses : public ::testing::Test {
 protected:
  struct watched_client {
    loss_mark mark;
    stream::path_facts path;
  };

  /// One window, in which `traffic(id, path)` adds to the totals of each client. Ids start at 1.
  void window(const auto& traffic) {
    for (std::uint64_t id = 1; id <= clients.size(); ++id) {
      watched_client& one = clients[id - 1];
      traffic(id, one.path);
      if (watch->wants_reading(id, one.mark))
        static_cast<void>(watch->on_reading(id, one.mark, one.path));
    }
    readings = watch->readings();
    watch->end_window();
  }
  static void add(stream::loss_totals& to, std::uint32_t affected, std::uint32_t all) {
    to.affected += affected;
    to.all += all;
  }
  void incoming(int windows, std::uint32_t affected, std::uint32_t all) {
    for (int i = 0; i < windows; ++i)
      window([&](std::uint64_t, stream::path_facts& path) { add(path.incoming, affected, all); });
  }
  std::vector<loss_watch::row> reported() const {
    std::vector<loss_watch::row> found;
    for (std::size_t place = 0; place < loss_watch::places; ++place)
      if (const auto* const row = watch->lossy_at(place)) found.push_back(*row);
    return found;
  }

  std::unique_ptr<loss_watch> watch = std::make_unique<loss_watch>();
  std::vector<watched_client> clients{1};
  std::uint32_t readings = 0;
};

TEST_F(watching_losses, lasting_loss_is_reported_with_its_direction_until_it_ends) {
  clients.resize(3);
  for (watched_client& one : clients) one.path.incoming.all = UINT32_MAX - 2500;
  for (int i = 0; i < 5; ++i) {
    EXPECT_TRUE(reported().empty());
    window([](std::uint64_t id, stream::path_facts& path) {
      add(path.incoming, id == 1 ? 50 : 0, 1000);
      add(path.outgoing, id == 2 ? 50 : 0, 1000);
    });
  }
  const auto found = reported();
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].cid, 1U);
  EXPECT_FLOAT_EQ(found[0].incoming_percent, 5);
  EXPECT_FLOAT_EQ(found[0].outgoing_percent, 0);
  EXPECT_FLOAT_EQ(found[1].incoming_percent, 0);
  EXPECT_FLOAT_EQ(found[1].outgoing_percent, 5);
  incoming(30, 0, 1000);
  EXPECT_TRUE(reported().empty());
  incoming(40, 0, 1000);
  EXPECT_FALSE(clients[0].mark.is_watched) << "its entry is free again";
}

TEST_F(watching_losses, single_losses_with_a_whole_flight_behind_them_are_not_reported) {
  for (int loss = 0; loss < 5; ++loss) {
    incoming(2, 500, 500);
    EXPECT_TRUE(reported().empty());
    incoming(64, 0, 10);
  }
}

TEST_F(watching_losses, a_low_rate_hides_no_later_collapse) {
  incoming(200, 100, 100'000);
  EXPECT_TRUE(reported().empty());
  incoming(16, 5, 100);
  EXPECT_EQ(reported().size(), 1U);
}

TEST_F(watching_losses, needless_retransmissions_are_no_loss) {
  incoming(1, 200, 1000);
  incoming(10, UINT32_MAX - 9, 1000);
  EXPECT_TRUE(reported().empty());
}

TEST_F(watching_losses, a_slow_client_is_reported_at_five_percent_and_not_at_a_thousandth) {
  clients.resize(2);
  std::mt19937 dice(1);
  int windows_reported = 0;
  for (int i = 0; i < 600; ++i) {
    window([&](std::uint64_t id, stream::path_facts& path) {
      for (int segment = 0; segment < 10; ++segment)
        add(path.incoming, dice() % (id == 1 ? 20 : 1000) == 0 ? 1 : 0, 1);
    });
    for (const loss_watch::row& row : reported()) {
      EXPECT_EQ(row.cid, 1U);
      ++windows_reported;
    }
  }
  EXPECT_GT(windows_reported, 540);
}

TEST_F(watching_losses, the_last_of_a_crowd_with_a_little_loss_is_found_with_bounded_work) {
  clients.resize(500);
  const auto traffic = [this](std::uint64_t id, stream::path_facts& path) {
    add(path.outgoing, id == clients.size() ? 50 : 1, 1000);
  };
  for (int i = 0; i < 300 && reported().empty(); ++i) window(traffic);
  ASSERT_EQ(reported().size(), 1U);
  EXPECT_EQ(reported()[0].cid, 500U);
  clients.resize(50'000);
  for (int i = 0; i < 3; ++i) {
    window(traffic);
    EXPECT_LE(readings, 2048 + loss_watch::places);
  }
  EXPECT_LT(readings, 1300U);
}

}  // namespace
}  // namespace wirebird::broker
