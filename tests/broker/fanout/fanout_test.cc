// From one publisher to many subscribers: order, strides, groups, and clients that leave meanwhile.
#include "dataplane/broker/limits.hh"
#include "tests/broker/world.hh"

#include <array>
#include <map>
#include <string>

namespace wirebird::broker {
namespace {

world_options without_time() {
  world_options given;
  given.clock_step = overdue;
  return given;
}

class wide : public testing::Test {
 protected:
  void subscribe(int count, const std::string& connect = std::string(quiet_json)) {
    for (int i = 0; i < count; ++i) {
      readers.push_back(around.connect(connect));
      readers.back().send("SUB wide 1\r\n");
    }
  }
  world around{without_time()};
  std::vector<client> readers;
};

TEST_F(wide, unfinished_fanout_pauses_its_publisher_and_continues) {
  subscribe(300);
  client writer = around.connect_quiet();
  // The first two messages go together and cost one step per subscriber.
  writer.on_wire().send("PUB wide 1\r\n1\r\nPUB wide 1\r\n2\r\nPUB wide 490\r\n" +
                        std::string(490, 'x') + "\r\nPING\r\n");
  writer.on_wire().poll(around.now);
  EXPECT_TRUE(writer.on_wire().paused);
  EXPECT_EQ(around.counts().out_msgs.value(), 2 * 2 * narrow_steps)
      << "the first reading sets the deadline";
  EXPECT_TRUE(around.broker_->has_work());
  for (int i = 0; i < 2; ++i) around.step();  // one of them flushes
  EXPECT_EQ(around.counts().out_msgs.value(), 2 * 3 * narrow_steps);
  around.settle();
  EXPECT_FALSE(writer.on_wire().paused);
  EXPECT_EQ(writer.take(), "PONG\r\n") << "answered after what came before it";
  for (client& each : readers)
    EXPECT_EQ(each.take(), "MSG wide 1 1\r\n1\r\nMSG wide 1 1\r\n2\r\nMSG wide 1 490\r\n" +
                               std::string(490, 'x') + "\r\n");
  EXPECT_EQ(around.counts().fanouts_split.value(), 2U);
}

// With so many cached plans, the reader scans 32 items ahead and prefetches their plans. The
// batches end at every place of that window, and the output crosses the ends of many blocks.
TEST(prefetching, batches_of_every_length_deliver_exactly_their_messages) {
  constexpr std::size_t cached_subjects = 400;
  world around;
  std::array readers{around.connect_quiet(), around.connect_quiet()};
  client writer = around.connect_quiet();
  const auto subject_of = [](std::size_t number) {
    return "to." + std::to_string(number % 2) + "." + std::to_string(number);
  };
  const auto with_sid = [&](std::size_t number) {
    return subject_of(number) + " " + std::to_string(number);
  };
  for (std::size_t i = 0; i < cached_subjects; ++i)
    readers[i % 2].send("SUB " + with_sid(i) + "\r\n");
  std::size_t sent = 0;
  for (std::size_t length = 1; length <= 100; ++length) {
    std::string batch;
    std::array<std::string, 2> expected;
    for (std::size_t i = 0; i < length; ++i, ++sent) {
      // A subject without subscribers is new each time, so it has no cached plan.
      const std::size_t number = sent % 7 == 0 ? cached_subjects + sent : sent % cached_subjects;
      const std::string payload(sent % 300, static_cast<char>('a' + sent % 26));
      const std::string body = std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
      // Repeated messages end the window early.
      for (std::size_t copies = sent % 97 == 0 ? 3 : 1; copies > 0; --copies) {
        batch.append("PUB ").append(subject_of(number)).append(" ").append(body);
        if (number < cached_subjects)
          expected[number % 2].append("MSG ").append(with_sid(number)).append(" ").append(body);
      }
    }
    writer.send(batch);
    for (std::size_t i = 0; i < readers.size(); ++i)
      ASSERT_EQ(readers[i].take(), expected[i]) << "a batch of " << length;
  }
  EXPECT_GT(around.counts().match_cache_hits.value(), sent / 2);
}

TEST_F(wide, other_publishers_do_not_wait) {
  subscribe(300);
  client writer = around.connect_quiet();
  client other = around.connect_quiet();
  writer.on_wire().send("PUB wide 1\r\n1\r\n");
  writer.on_wire().poll(around.now);
  other.on_wire().send("SUB narrow 1\r\nPUB narrow 1\r\nx\r\n");
  other.on_wire().poll(around.now);
  around.step();
  EXPECT_EQ(other.take(), "MSG narrow 1 1\r\nx\r\n");
  EXPECT_TRUE(around.broker_->has_work());
}

TEST_F(wide, subscriber_that_leaves_in_the_middle_is_skipped) {
  subscribe(300);
  client writer = around.connect_quiet();
  writer.on_wire().send("PUB wide 1\r\n1\r\n");
  writer.on_wire().poll(around.now);
  std::vector<std::string> wanted;
  for (std::size_t i = 0; i < readers.size(); ++i) {
    wire& at = readers[i].on_wire();
    const bool was_served = !at.output().empty();
    if (i % 4 == 0) at.reset();
    if (i % 4 == 1) at.send("UNSUB 1\r\nSUB wide 2\r\n");
    const bool gets_it = i % 4 >= 2 || (i % 4 == 1 && was_served);
    wanted.push_back(gets_it ? "MSG wide 1 1\r\n1\r\n" : "");
    at.poll(around.now);
  }
  around.settle();
  for (std::size_t i = 0; i < readers.size(); ++i) EXPECT_EQ(readers[i].take(), wanted[i]) << i;
}

TEST_F(wide, publisher_that_leaves_in_the_middle_has_published) {
  subscribe(300);
  for (const bool resets : {true, false}) {
    client writer = around.connect_quiet();
    writer.on_wire().send("PUB wide 1\r\n1\r\n");
    writer.on_wire().poll(around.now);
    if (resets)
      writer.on_wire().reset();
    else
      writer.on_wire().send_end();
    around.settle();
    EXPECT_TRUE(writer.on_wire().ended);
    for (client& each : readers) EXPECT_EQ(each.take(), "MSG wide 1 1\r\n1\r\n");
  }
}

TEST_F(wide, end_of_stream_behind_unread_messages_loses_none) {
  subscribe(300);
  for (const std::string last : {"", "PUB wide 1\r\n2\r\n", "PING\r\n"})
    for (const bool early : {false, true}) {
      client writer = around.connect_quiet();
      writer.on_wire().tells_end_early = early;
      writer.on_wire().send("PUB wide 1\r\n1\r\n" + last);
      writer.on_wire().send_end();
      around.settle();
      EXPECT_TRUE(writer.on_wire().ended);
      for (client& each : readers) EXPECT_EQ(each.take().size(), last.size() > 6 ? 2 * 17U : 17U);
    }
}

TEST_F(wide, received_bytes_are_freed_while_a_fanout_is_unfinished) {
  subscribe(300);
  client writer = around.connect_quiet();
  writer.on_wire().send("PUB wide 5000\r\n" + std::string(5000, 'x') + "\r\n");
  writer.on_wire().poll(around.now);
  EXPECT_TRUE(around.broker_->has_work());
  EXPECT_EQ(around.input_memory.blocks_in_use(), 0U);
  around.settle();
  EXPECT_EQ(readers.back().take(), "MSG wide 1 5000\r\n" + std::string(5000, 'x') + "\r\n");
}

TEST_F(wide, own_maximum_and_503_hold_across_iterations) {
  subscribe(300, R"({"verbose":false})");
  for (client& each : readers) each.send("UNSUB 1 1\r\n");
  client writer = around.connect_quiet();
  writer.send("SUB in 9\r\nPUB wide in 1\r\n1\r\nPUB wide in 1\r\n2\r\n");
  EXPECT_EQ(writer.take(), support::no_responders_for("wide", "in 9")) << "for the second";
  for (client& each : readers) EXPECT_EQ(each.take(), "MSG wide 1 in 1\r\n1\r\n");
}

TEST_F(wide, without_memory_to_keep_the_message_it_is_finished_at_once) {
  subscribe(300);
  for (client& each : readers) each.on_wire().stalled = true;
  client writer = around.connect_quiet();
  writer.send("PUB wide 0\r\n\r\n");  // every client has an open block with room
  std::vector<buffer*> taken;
  while (buffer* const block = around.memory.take(arena::block_bytes_min)) taken.push_back(block);
  const std::uint64_t split = around.counts().fanouts_split.value();
  writer.on_wire().send("PUB wide 1\r\nx\r\n");
  writer.on_wire().poll(around.now);
  EXPECT_EQ(around.counts().fanouts_split.value(), split);
  for (client& each : readers) {
    each.on_wire().drain();
    EXPECT_EQ(each.take(), "MSG wide 1 0\r\n\r\nMSG wide 1 1\r\nx\r\n");
  }
  for (buffer* const block : taken) around.memory.recycle(*block);
}

TEST_F(wide, verbose_publisher_gets_ok_before_its_own_copy) {
  subscribe(300);
  client writer = around.connect(R"({"pedantic":false})");
  EXPECT_EQ(writer.ask("SUB wide 7\r\n"), "+OK\r\n");
  const std::string got = writer.ask("PUB wide 1\r\nx\r\n");
  EXPECT_EQ(got, "+OK\r\nMSG wide 7 1\r\nx\r\n");
}

TEST_F(wide, narrow_fanouts_are_never_cut) {
  subscribe(narrow_steps);
  around.connect_quiet().send("PUB wide 1\r\nx\r\nPUB wide 0\r\n\r\n");
  EXPECT_EQ(around.counts().out_msgs.value(), 2 * narrow_steps);
  EXPECT_EQ(around.counts().fanouts_split.value(), 0U);
}

TEST_F(wide, the_oldest_unfinished_fanout_finishes_first) {
  subscribe(300);
  client one = around.connect_quiet();
  client two = around.connect_quiet();
  one.on_wire().send("PUB wide 1\r\n1\r\n");
  two.send("PUB wide 1\r\n2\r\n");
  for (client& each : readers) EXPECT_EQ(each.take(), "MSG wide 1 1\r\n1\r\nMSG wide 1 1\r\n2\r\n");
}

TEST(fanouts, every_matching_subscription_of_a_client_gets_a_copy_in_publish_order) {
  world around;
  client one = around.connect_quiet();
  one.send("SUB a.b 1\r\nSUB a.* 2\r\nSUB a.> 3\r\nSUB > 4\r\n");
  std::string text;
  for (int i = 0; i < 100; ++i) text += "PUB a.b 2\r\n" + std::to_string(10 + i % 90) + "\r\n";
  const std::string got = one.ask(text);
  std::map<std::string, std::string> by_sid;
  for (std::size_t at = 0; at + 17 <= got.size(); at += 17)
    by_sid[got.substr(at + 8, 1)] += got.substr(at + 13, 2);
  ASSERT_EQ(by_sid.size(), 4U);
  std::string wanted;
  for (int i = 0; i < 100; ++i) wanted += std::to_string(10 + i % 90);
  for (const auto& [sid, numbers] : by_sid) EXPECT_EQ(numbers, wanted) << sid;
}

TEST(fanouts, messages_are_written_once_for_all_subscribers_with_the_same_sid) {
  world around;
  std::vector<client> readers;
  const std::vector<std::string> sids{"1", "1", "2", "2", "1", "10"};
  for (const std::string& sid : sids) {
    readers.push_back(around.connect_quiet());
    readers.back().send("SUB a " + sid + "\r\n");
    readers.back().on_wire().stalled = true;
  }
  client writer = around.connect_quiet();
  std::string published;
  for (int i = 10; i < 60; ++i)
    published += "PUB a 1000\r\n" + std::to_string(i) + std::string(998, 'x') + "\r\n";
  writer.send(published);
  EXPECT_LE(around.memory.used_bytes(), 4 * 64 * 1024U) << "four texts of 50 KB";
  readers[0].on_wire().drain();
  readers[1].on_wire().reset();
  readers[3].send("UNSUB 2\r\n");
  writer.send("PUB a 1\r\n!\r\n");
  for (std::size_t i = 0; i < readers.size(); ++i) {
    readers[i].on_wire().drain();
    const std::string front = "MSG a " + sids[i] + " ";
    std::string wanted;
    for (int at = 10; at < 60; ++at)
      wanted += front + "1000\r\n" + std::to_string(at) + std::string(998, 'x') + "\r\n";
    if (i != 3) wanted += front + "1\r\n!\r\n";
    EXPECT_EQ(readers[i].take(), i == 1 ? "" : wanted) << i;
  }
}

TEST(fanouts, one_flush_per_touched_connection_and_iteration) {
  world around;
  client reader = around.connect_quiet();
  reader.send("SUB a 1\r\n");
  client writer = around.connect_quiet();
  const std::size_t before = reader.on_wire().flushes;
  std::string text;
  for (int i = 0; i < 100; ++i) text += "PUB a 0\r\n\r\n";
  writer.send(text);
  EXPECT_EQ(reader.on_wire().flushes, before + 1);
  EXPECT_EQ(reader.take().size(), 100 * 13U);
}

TEST(fanouts, messages_and_bytes_are_counted) {
  world around;
  client plain = around.connect(R"({"verbose":false})");
  plain.send("SUB a 1\r\n");
  client one = around.connect_quiet();
  one.send("SUB a 1\r\nHPUB a 22 24\r\nNATS/1.0\r\nBar: Baz\r\n\r\nhi\r\nPUB nobody 3\r\nabc\r\n");
  EXPECT_EQ(around.counts().in_msgs.value(), 2U);
  EXPECT_EQ(around.counts().in_bytes.value(), 27U);
  EXPECT_EQ(around.counts().out_msgs.value(), 2U);
  EXPECT_EQ(around.counts().out_bytes.value(), 26U) << "stripped headers are not counted";
}

TEST(queue_groups, members_are_chosen_evenly) {
  world around;
  client one = around.connect_quiet();
  one.send("SUB m q 1\r\nSUB m q 2\r\nSUB > q 3\r\nSUB m other 4\r\n");
  std::map<char, int> served;
  constexpr int messages = 3000;
  for (int i = 0; i < messages / 100; ++i) {
    std::string text;
    for (int j = 0; j < 100; ++j) text += "PUB m 0\r\n\r\n";
    const std::string got = one.ask(text);
    for (std::size_t at = 0; at + 11 <= got.size(); at += 13) ++served[got[at + 6]];
  }
  EXPECT_EQ(served['4'], messages);
  EXPECT_EQ(served['1'] + served['2'] + served['3'], messages);
  for (const char sid : {'1', '2', '3'}) {  // 1000 expected, deviation 26
    EXPECT_GT(served[sid], 870) << sid;
    EXPECT_LT(served[sid], 1130) << sid;
  }
}

TEST(queue_groups, member_that_refuses_a_message_is_skipped) {
  for (const bool other_first : {true, false}) {
    world around;
    client silent = around.connect(R"({"verbose":false,"echo":false,"headers":true})");
    client other = around.connect_quiet();
    if (other_first) other.send("SUB m q 1\r\n");
    silent.send("SUB m q 1\r\nSUB m q 2\r\n");
    if (!other_first) other.send("SUB m q 1\r\n");
    for (int i = 0; i < 20; ++i) silent.send("PUB m 0\r\n\r\n");
    EXPECT_EQ(silent.take(), "");
    EXPECT_EQ(other.take().size(), 20 * 13U) << other_first;
  }
}

TEST(queue_groups, members_maximum_ends_only_that_member) {
  world around;
  client one = around.connect_quiet();
  one.send("SUB m q 1\r\nUNSUB 1 1\r\nSUB m q 2\r\n");
  std::string text;
  for (int i = 0; i < 50; ++i) text += "PUB m 0\r\n\r\n";
  const std::string got = one.ask(text);
  EXPECT_EQ(got.size(), 50 * 13U);
  EXPECT_EQ(got.find("MSG m 1 0"), got.rfind("MSG m 1 0"));
  EXPECT_NE(got.find("MSG m 1 0"), std::string::npos);
}

// Runs are read and written with moves of fixed widths, which depend on these lengths.
TEST(runs, long_runs_arrive_whole_with_every_length_of_subject_and_payload) {
  world around;
  client reader = around.connect_quiet();
  reader.send("SUB * 1\r\n");
  client writer = around.connect_quiet();
  for (std::size_t subject_bytes = 1; subject_bytes < 40; ++subject_bytes) {
    const std::string subject(subject_bytes, 's');
    for (const std::size_t size : {0U, 1U, 9U, 25U, 26U, 27U, 57U, 58U, 59U, 200U}) {
      std::string sent;
      std::string wanted;
      for (std::size_t i = 0; i < 100; ++i) {
        const std::string payload(size + (i % 30 == 29 ? i : 0), static_cast<char>('0' + i % 70));
        const std::string tail = std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
        sent.append("PUB ").append(subject).append(" ").append(tail);
        wanted.append("MSG ").append(subject).append(" 1 ").append(tail);
      }
      writer.send(sent);
      ASSERT_EQ(reader.take(), wanted) << subject_bytes << " and " << size;
    }
  }
}

}  // namespace
}  // namespace wirebird::broker
