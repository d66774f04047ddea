// Requests to clients of several other workers, all of which leave before the request arrives.
#include "dataplane/broker/replies/pending_requests.hh"

#include "dataplane/crossing/mesh.hh"
#include "tests/broker/replies/reply_worker.hh"
#include "tests/broker/world.hh"

#include <array>
#include <string>

namespace wirebird::broker {
namespace {

TEST(pending_requests, end_with_the_last_target_however_many_follow) {
  reply_worker worker;
  const auto is_last = [&](std::uint64_t number) {
    return pending_requests::on_no_responders(number, *worker.store, nullptr, worker.now);
  };
  pending_requests asked;
  const std::uint64_t three = asked.ask(3);
  const std::uint64_t two = asked.ask(2);
  EXPECT_FALSE(is_last(three));
  EXPECT_FALSE(is_last(two));
  for (int i = 0; i < 10'000; ++i) ASSERT_FALSE(is_last(asked.ask(2)));
  EXPECT_FALSE(is_last(three));
  EXPECT_TRUE(is_last(three));
  EXPECT_TRUE(is_last(two));
  EXPECT_TRUE(is_last(asked.ask(1)));
}

class three_workers : public testing::Test {
 protected:
  ~three_workers() override {
    for (world& each : all) each.broker_->shutdown(each.now);
    settle();
  }
  world_options at(unsigned worker) {
    world_options given;
    given.place = lanes.peers_of(worker);
    given.ids = &ids;
    return given;
  }
  void settle() {
    for (int i = 0; i < 10; ++i)
      for (world& each : all) each.settle();
  }
  // Sends `what` after the responders have left, and before this worker learns of it.
  template <typename Leave>
  std::string ask_while(Leave leave, const std::string& what) {
    world& here = all[0];
    for (int i = 0; i < 2; ++i) asker.send("PUB service 0\r\n\r\n");  // caches the plan
    settle();
    static_cast<void>(right.take());
    here.begin_step();
    leave();
    asker.on_wire().send_admitted(what);
    here.end_step();
    EXPECT_EQ(asker.take(), "");
    settle();
    return asker.take();
  }

  counted_ids ids;
  crossing::mesh lanes{3};
  std::array<world, 3> all{world(at(0)), world(at(1)), world(at(2))};
  client asker = all[0].connect_quiet();
  client left = all[1].connect_quiet();
  client right = all[2].connect_quiet();
};

TEST_F(three_workers, request_to_two_vanished_subscribers_gets_one_503) {
  asker.send("SUB inbox 9\r\n");
  left.send("SUB service 1\r\n");
  right.send("SUB service 1\r\n");
  settle();
  const auto both_leave = [&] {
    left.send("UNSUB 1\r\n");
    right.send("UNSUB 1\r\n");
  };
  EXPECT_EQ(ask_while(both_leave, "PUB service inbox 2\r\nhi\r\nPING\r\n"),
            std::string(no_responders) + "PONG\r\n");
  EXPECT_EQ(all[0].counts().no_responders.value(), 1U);
}

TEST_F(three_workers, request_with_one_remaining_subscriber_gets_no_503) {
  asker.send("SUB inbox 9\r\n");
  left.send("SUB service 1\r\n");
  right.send("SUB service 1\r\n");
  settle();
  EXPECT_EQ(ask_while([&] { left.send("UNSUB 1\r\n"); }, "PUB service inbox 2\r\nhi\r\nPING\r\n"),
            "PONG\r\n");
  EXPECT_EQ(right.take(), "MSG service 1 inbox 2\r\nhi\r\n");
}

TEST_F(three_workers, request_to_vanished_group_and_subscriber_gets_one_503) {
  asker.send("SUB inbox 9\r\n");
  left.send("SUB service q 1\r\nSUB service 2\r\n");
  right.send("SUB service 1\r\n");
  settle();
  const auto all_leave = [&] {
    left.send("UNSUB 1\r\nUNSUB 2\r\n");
    right.send("UNSUB 1\r\n");
  };
  EXPECT_EQ(ask_while(all_leave, "PUB service inbox 2\r\nhi\r\nPING\r\n"),
            std::string(no_responders) + "PONG\r\n");
  EXPECT_EQ(all[0].counts().queue_messages_lost.value(), 1U) << "by way of the asker's worker";
}

TEST_F(three_workers, each_of_many_open_requests_gets_its_503) {
  asker.send("SUB inbox 9\r\n");
  left.send("SUB service 1\r\n");
  right.send("SUB service 1\r\n");
  settle();
  std::string requests;
  for (std::size_t i = 0; i < 2000; ++i) requests += "PUB service inbox 0\r\n\r\n";
  const auto both_leave = [&] {
    left.send("UNSUB 1\r\n");
    right.send("UNSUB 1\r\n");
  };
  const std::string said = ask_while(both_leave, requests);
  EXPECT_EQ(said.size(), 2000 * no_responders.size());
  EXPECT_EQ(all[0].counts().no_responders_skipped.value(), 0U);
}

}  // namespace
}  // namespace wirebird::broker
