// A lone message to hundreds of subscribers, which is flushed stride by stride.
#include "tests/broker/world.hh"

#include <vector>

namespace wirebird::broker {
namespace {

class early_flush : public testing::Test {
 protected:
  early_flush() {
    for (int i = 0; i < 300; ++i) {
      readers.push_back(around.connect_quiet());
      readers.back().send("SUB wide 1\r\n");
    }
  }

  static world_options one_stride_per_step() {
    world_options given;
    given.clock_step = overdue;
    return given;
  }

  world around{one_stride_per_step()};
  std::vector<client> readers;
};

TEST_F(early_flush, a_lone_message_leaves_stride_by_stride_until_the_next_one_arrives) {
  client writer = around.connect_quiet();
  client other = around.connect_quiet();
  std::vector<std::uint64_t> written_at_flush;
  for (client& each : readers)
    each.on_wire().on_flush = [&] { written_at_flush.push_back(around.counts().out_msgs.value()); };
  writer.send("PUB wide 1\r\n1\r\n");
  ASSERT_EQ(written_at_flush.size(), readers.size());
  for (std::size_t i = 0; i < readers.size(); ++i) EXPECT_LE(written_at_flush[i], i + 16) << i;

  written_at_flush.clear();
  writer.on_wire().send("PUB wide 1\r\n2\r\n");
  while (written_at_flush.empty()) around.step();
  other.send("PUB wide 1\r\n2\r\n");
  EXPECT_LT(written_at_flush.size(), 2 * readers.size()) << "both messages share flushes";
  for (client& each : readers) {
    each.on_wire().on_flush = nullptr;
    EXPECT_EQ(each.take(), "MSG wide 1 1\r\n1\r\nMSG wide 1 1\r\n2\r\nMSG wide 1 1\r\n2\r\n");
  }
}

TEST_F(early_flush, a_reaction_to_the_first_stride_does_not_overtake_the_message) {
  client writer = around.connect_quiet();
  client recorder = around.connect_quiet();
  recorder.send("SUB * 1\r\n");
  writer.on_wire().send("PUB wide 1\r\n1\r\n");
  while (around.counts().out_msgs.value() == 0) around.step();
  readers.front().send("PUB reaction 1\r\n2\r\n");
  EXPECT_EQ(recorder.take(), "MSG wide 1 1\r\n1\r\nMSG reaction 1 1\r\n2\r\n");
}

TEST_F(early_flush, readers_and_the_publisher_may_end_between_two_flushed_strides) {
  client writer = around.connect_quiet();
  writer.on_wire().send("PUB wide 1\r\n1\r\n");
  while (around.counts().out_msgs.value() == 0) around.step();
  writer.on_wire().reset();
  for (std::size_t i = 0; i < readers.size(); i += 2) readers[i].on_wire().reset();
  around.settle();
  for (std::size_t i = 1; i < readers.size(); i += 2)
    EXPECT_EQ(readers[i].take(), "MSG wide 1 1\r\n1\r\n");
}

}  // namespace
}  // namespace wirebird::broker
