// The small rings of a server with many workers, and when a waiting worker may sleep.
#include "tests/broker/lanes/two_workers.hh"

#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

const std::size_t smallest_ring = crossing::mesh::ring_bytes(crossing::mesh::workers_max);

/// Two workers with the lanes that 64 would have.
class smallest_rings : public testing::Test, protected worker_pair {
 protected:
  smallest_rings()
      : worker_pair(with_long_lines(), smallest_ring, lane_capacity_bytes - smallest_ring) {}

 private:
  static world_options with_long_lines() {
    world_options given;
    given.rules.limits.max_control_line = control_line_bytes_max;
    return given;
  }
};

TEST_F(smallest_rings, carry_subjects_of_any_length) {
  for (const std::size_t length : {smallest_ring / 2, std::size_t{30'000}}) {
    const std::string subject(length, 's');
    client reader = there.connect_quiet();
    client writer = here.connect_quiet();
    reader.send("SUB " + subject + " 1\r\n");
    settle();
    const std::string published = "PUB " + subject + " 1\r\nx\r\n";
    const std::string delivered = "MSG " + subject + " 1 1\r\nx\r\n";
    writer.send(published + published);
    settle();
    EXPECT_TRUE(reader.take() == delivered + delivered) << length;
  }
}

TEST_F(smallest_rings, carry_a_long_subscription_while_the_arena_is_full) {
  const std::string subject(smallest_ring, 's');
  client reader = here.connect_quiet();
  client writer = there.connect_quiet();
  std::vector<slice> held;
  while (buffer* const block = here.memory.take(arena::block_bytes_min))
    held.emplace_back(*block, block->bytes, 0);
  reader.send("SUB " + subject + " 1\r\n");
  settle();
  writer.send("PUB " + subject + " 1\r\nx\r\n");
  held.clear();
  settle();
  EXPECT_TRUE(reader.take() == "MSG " + subject + " 1 1\r\nx\r\n");
}

TEST_F(smallest_rings, take_a_burst_of_many_times_their_size_and_then_push_back) {
  client reader = there.connect_quiet();
  client writer = here.connect_quiet();
  reader.send("SUB a 1\r\n");
  settle();
  std::string expected;
  const auto publish = [&](int count) {
    std::string burst;
    for (int i = 0; i < count; ++i) {
      const std::string payload(1000, static_cast<char>('a' + i % 26));
      burst += "PUB a 1000\r\n" + payload + "\r\n";
      expected += "MSG a 1 1000\r\n" + payload + "\r\n";
    }
    writer.send(burst);
  };
  publish(128);
  EXPECT_EQ(here.counts().worker_queues_full.value(), 0U);
  publish(512);
  EXPECT_GT(here.counts().worker_queues_full.value(), 0U);
  EXPECT_LT(here.counts().worker_messages_sent.value(), 300U);
  settle();
  EXPECT_TRUE(reader.take() == expected);
  EXPECT_TRUE(here.broker_->is_settled());
}

TEST_F(smallest_rings, a_worker_stays_awake_for_an_acknowledgement_that_came_before_it_asked) {
  client subscriber = here.connect_quiet();
  subscriber.send("SUB a q 1\r\n");
  settle();
  subscriber.on_wire().send("SUB b q 2\r\nPING\r\n");
  here.step();
  EXPECT_FALSE(here.broker_->has_news()) << "the other worker will ring";
  client second = here.connect_quiet();
  second.send("SUB c q 3\r\nPING\r\n");
  there.settle();  // It acknowledges both, but only the first is in front of the present mark.
  here.step();
  EXPECT_EQ(subscriber.take(), "PONG\r\n");
  EXPECT_TRUE(here.broker_->has_news()) << "the second PONG is due, and nobody will ring";
  here.settle();
  here.step();
  EXPECT_EQ(second.take(), "PONG\r\n");
  EXPECT_FALSE(here.broker_->has_news());
}

}  // namespace
}  // namespace wirebird::broker
