// When output is flushed: at once, in turns, or gathered while more arrives.
#include "tests/broker/world.hh"

#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

/// Every flush of a reader takes more than a slice.
class flushes : public testing::Test {
 protected:
  /// Stands for busy connections whose input waits.
  struct backlog final : stream::task {
    explicit backlog(sim::scheduler& of) : tasks(of) {}
    void step(instant) override {
      tasks.clock.spend(overdue);
      tasks.wake(*this, stream::work_class::input);
    }
    sim::scheduler& tasks;
  };

  void add_readers(int count) {
    for (int i = 0; i < count; ++i) {
      readers.push_back(home.connect_quiet());
      readers.back().send("SUB wide 1\r\n");
    }
    for (client& each : readers) each.on_wire().on_flush = [this] { home.tasks.clock.spend(40us); };
  }
  /// Makes the source and the readers busy.
  void warm_up() {
    source.send(messages(300, 100));
    for (client& each : readers) EXPECT_EQ(each.take().size(), 300 * 118U);
  }
  /// One iteration with this input. returns: the flushes of the readers.
  std::size_t step(const std::string& text) {
    const std::size_t before = total();
    source.on_wire().send(text);
    home.step();
    return total() - before;
  }
  std::size_t total() {
    std::size_t sum = 0;
    for (client& each : readers) sum += each.on_wire().flushes;
    return sum;
  }
  static std::string messages(int count, std::size_t size) {
    std::string text;
    const std::string body(size, 'x');
    for (int i = 0; i < count; ++i)
      text += "PUB wide " + std::to_string(size) + "\r\n" + body + "\r\n";
    return text;
  }

  world home;
  client source = home.connect_quiet();
  std::vector<client> readers;
  backlog more{home.tasks};
};

TEST_F(flushes, busy_output_gathers_until_the_input_ends) {
  add_readers(1);
  warm_up();
  for (int i = 0; i < 5; ++i) EXPECT_EQ(step(messages(10, 100)), 0U);
  EXPECT_TRUE(home.broker_->has_work());
  EXPECT_EQ(step(""), 1U);
  EXPECT_EQ(readers.front().take().size(), 50 * 118U);
  EXPECT_FALSE(home.broker_->has_work());
}

TEST_F(flushes, busy_output_leaves_by_age_by_size_and_with_a_reply) {
  add_readers(1);
  warm_up();
  home.tasks.wake(more, stream::work_class::input);
  const auto two_steps = [this](const std::string& text) {
    const std::size_t first = step(text);
    return first + step("");
  };
  EXPECT_EQ(two_steps(messages(10, 100)), 0U);
  home.now += stream::policy::narrow_gathering.age;
  EXPECT_EQ(two_steps(messages(10, 100)), 1U);
  EXPECT_EQ(two_steps(messages(1100, 100)), 0U);
  EXPECT_EQ(two_steps(messages(1100, 100)), 1U);
  EXPECT_EQ(two_steps(messages(10, 100)), 0U);
  readers.front().on_wire().send("PING\r\n");
  EXPECT_EQ(step(""), 1U);
}

TEST_F(flushes, a_lone_message_and_the_output_of_an_idle_connection_do_not_wait) {
  add_readers(1);
  EXPECT_EQ(step(messages(1, 100)), 1U);
  EXPECT_EQ(step(messages(1, 50'000)), 1U);
  EXPECT_EQ(step(messages(200, 100)), 1U);
  home.now += 200ms;
  EXPECT_EQ(step(messages(200, 100)), 1U);
}

TEST_F(flushes, a_lone_message_to_many_leaves_in_turns_and_lets_a_reply_pass) {
  add_readers(100);
  EXPECT_EQ(step(messages(1, 100)), 1U);
  EXPECT_EQ(step("PING\r\n"), 1U);
  EXPECT_EQ(source.take(), "PONG\r\n");
  home.settle();
  for (client& each : readers) EXPECT_EQ(each.take().size(), 118U);
}

TEST_F(flushes, output_of_a_wide_fanout_gathers_up_to_a_size_or_an_age) {
  add_readers(100);
  EXPECT_EQ(step(messages(100, 100)), 0U);
  EXPECT_EQ(step(messages(100, 100)), 0U);
  EXPECT_EQ(step(messages(100, 100)), 1U);
  home.settle();
  EXPECT_EQ(step(messages(10, 100)), 0U);
  home.now += stream::policy::wide_gathering.age;
  EXPECT_EQ(step(messages(10, 100)), 1U);
}

TEST_F(flushes, gathered_output_does_not_wait_behind_a_wide_fanout) {
  client single = home.connect_quiet();
  single.send("SUB one 1\r\n");
  add_readers(100);
  std::string burst;
  for (int i = 0; i < 30; ++i) burst += "PUB one 1000\r\n" + std::string(1000, 'x') + "\r\n";
  source.send(burst);
  EXPECT_FALSE(single.take().empty());
  EXPECT_EQ(step(messages(2, 20'000) + burst), 1U);
  EXPECT_EQ(step(""), 1U);
  EXPECT_FALSE(single.take().empty());
}

TEST_F(flushes, a_wide_fanout_does_not_outrun_its_flushes) {
  add_readers(100);
  EXPECT_EQ(step(messages(300, 1000)), 1U);
  EXPECT_LT(readers.back().on_wire().output().size(), 140'000U);
  home.settle();
  for (client& each : readers) EXPECT_EQ(each.take().size(), 300 * 1019U);
}

TEST_F(flushes, a_burst_does_not_gather_beyond_a_part_of_max_pending) {
  add_readers(1);
  warm_up();
  options rules;
  rules.max_pending = 64 * 1024;
  home.broker_->apply(rules, home.identity, false, home.now);
  EXPECT_EQ(step(messages(10, 100)), 0U);
  EXPECT_EQ(step(messages(30, 100)), 1U);
}

}  // namespace
}  // namespace wirebird::broker
