// A large payload that crosses a lane: when the lane refers to the block that received it.
#include "tests/broker/lanes/two_workers.hh"

#include <cstddef>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

/// A message of 8 KiB takes a block of 16 KiB if it is copied.
class lane_payloads : public testing::Test, protected worker_pair {
 protected:
  static constexpr std::size_t block = arena::block_bytes_max;

  explicit lane_payloads(bool reads_into_arena = true)
      : worker_pair({.rules = {}, .arena_bytes = 256 << 20U, .one_arena = reads_into_arena}) {
    reader_.send("SUB a 1\r\n");
    settle();
  }
  /// Seven different messages, which fit into one read.
  static std::string seven(const std::string& verb, char first = 'a') {
    std::string text;
    for (int i = 0; i < 7; ++i)
      text += verb + " 8192\r\n" + std::string(8192, static_cast<char>(first + i)) + "\r\n";
    return text;
  }
  /// Runs only the publisher's worker. returns: the growth of its arena.
  std::size_t publish_seven(char first = 'a') {
    const std::size_t before = here.memory.used_bytes();
    writer_.send(seven("PUB a", first));
    return here.memory.used_bytes() - before;
  }

  client reader_ = there.connect_quiet();
  client writer_ = here.connect_quiet();
};

TEST_F(lane_payloads, stay_in_the_read_block_until_the_other_worker_has_them) {
  const std::size_t before = here.memory.used_bytes();
  EXPECT_EQ(publish_seven('a'), block);
  EXPECT_EQ(publish_seven('h'), block);
  reader_.on_wire().stalled = true;
  settle();
  EXPECT_EQ(here.memory.used_bytes(), before) << "a slow subscriber holds none of this memory";
  publish_seven('o');
  settle();
  reader_.on_wire().drain();
  EXPECT_TRUE(reader_.take() ==
              seven("MSG a 1", 'a') + seven("MSG a 1", 'h') + seven("MSG a 1", 'o'));
}

TEST_F(lane_payloads, outlive_their_publisher) {
  publish_seven();
  writer_.on_wire().reset();
  here.settle();
  here.connect_quiet().send(seven("PUB other", 'h'));
  settle();
  EXPECT_TRUE(reader_.take() == seven("MSG a 1"));
}

TEST_F(lane_payloads, are_copied_unless_memory_is_plentiful) {
  std::vector<slice> taken;
  while (here.memory.used_bytes() < here.memory.limit_bytes() / 64) {
    buffer* const one = here.memory.take(block);
    taken.emplace_back(*one, one->bytes, 0);
  }
  EXPECT_EQ(publish_seven(), 7 * block / 4);
  settle();
  EXPECT_TRUE(reader_.take() == seven("MSG a 1"));
}

TEST_F(lane_payloads, are_copied_for_the_backlog_of_a_subscriber_on_the_same_worker) {
  client near = here.connect_quiet();
  near.send("SUB a 1\r\n");
  settle();
  near.on_wire().stalled = true;
  const std::size_t before = here.memory.used_bytes();
  // Each read takes a whole block, and has one message for the subscribers.
  const std::string other = "PUB other 40000\r\n" + std::string(40'000, 'x') + "\r\n";
  for (int i = 0; i < 20; ++i) {
    writer_.send("PUB a 8192\r\n" + std::string(8192, 'x') + "\r\n" + other);
    settle();
  }
  EXPECT_LE(here.memory.used_bytes() - before, 20 * block / 4);
  near.on_wire().drain();
  EXPECT_TRUE(near.take() == reader_.take());
}

TEST_F(lane_payloads, fill_a_lane_no_sooner_than_copies_and_wait_for_it_in_order) {
  std::string expected;
  for (int i = 0; i < 60; ++i) {
    const auto first = static_cast<char>('a' + i % 19);
    writer_.send(seven("PUB a", first));
    expected += seven("MSG a 1", first);
  }
  EXPECT_EQ(here.counts().worker_messages_sent.value(), referred_bytes_max / 8192);
  settle();
  EXPECT_TRUE(reader_.take() == expected);
}

class lane_payloads_in_frames : public lane_payloads {
 protected:
  lane_payloads_in_frames() : lane_payloads(false) {}
};

TEST_F(lane_payloads_in_frames, are_copied) {
  EXPECT_EQ(publish_seven(), 7 * block / 4);
  EXPECT_EQ(here.input_memory.used_bytes(), 0U);
  settle();
  EXPECT_TRUE(reader_.take() == seven("MSG a 1"));
}

}  // namespace
}  // namespace wirebird::broker
