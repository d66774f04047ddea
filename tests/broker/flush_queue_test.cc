// When output is flushed: at once, within a budget, or gathered while more arrives.
#include "dataplane/broker/limits.hh"
#include "tests/broker/world.hh"
#include "tests/sim/work_clock.hh"

#include <algorithm>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

class flushes : public testing::Test {
 protected:
  static world_options options_for(std::size_t flush_budget_bytes, std::uint32_t fanout_budget) {
    world_options given;
    given.rules.flush_budget_bytes = flush_budget_bytes;
    given.rules.fanout_budget = fanout_budget;
    return given;
  }
  void subscribe(world& around, int count) {
    for (int i = 0; i < count; ++i) {
      readers.push_back(around.connect_quiet());
      readers.back().send("SUB wide 1\r\n");
    }
    before = total();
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
  std::vector<client> readers;
  std::size_t before = 0;
};

TEST_F(flushes, flushes_beyond_the_budget_follow_in_the_next_iteration) {
  world around(options_for(10 * flush_cost_bytes, 8192));
  subscribe(around, 40);
  client writer = around.connect_quiet();
  writer.on_wire().send("PUB wide 1\r\nx\r\n");
  around.step();
  EXPECT_EQ(total() - before, 10U);
  EXPECT_TRUE(around.broker_->has_work());
  around.step();
  EXPECT_EQ(total() - before, 20U);
  around.settle();
  EXPECT_EQ(total() - before, 40U);
  for (client& each : readers) EXPECT_EQ(each.take(), "MSG wide 1 1\r\nx\r\n");
}

TEST_F(flushes, large_outputs_use_the_budget_up_sooner) {
  world around(options_for(10 * flush_cost_bytes, 8192));
  subscribe(around, 10);
  client writer = around.connect_quiet();
  writer.send(messages(1, 3 * flush_cost_bytes));
  writer.on_wire().send(messages(1, 3 * flush_cost_bytes));
  before = total();
  around.step();
  EXPECT_EQ(total() - before, 3U) << "each costs four times what an empty one does";
  around.settle();
}

TEST_F(flushes, output_of_a_wide_fanout_gathers_while_more_is_coming) {
  world around(options_for(1 << 30, 500));
  subscribe(around, 100);
  client writer = around.connect_quiet();
  // 200 messages of 118 bytes are 23,600 for each: less than bulk_bytes_max.
  writer.on_wire().send(messages(200, 100));
  for (int i = 0; i < 5; ++i) around.step();
  EXPECT_EQ(total() - before, 0U);
  EXPECT_GT(around.counts().out_msgs.value(), 100 * 100U);
  around.settle();
  EXPECT_EQ(total() - before, 100U) << "once each, when nothing more came";
  for (client& each : readers) EXPECT_EQ(each.take().size(), 200 * 118U);
}

TEST_F(flushes, gathered_output_leaves_when_it_is_worth_a_system_call) {
  world around(options_for(1 << 30, 500));
  subscribe(around, 100);
  client writer = around.connect_quiet();
  writer.send(messages(1000, 100));
  const std::size_t pieces = (total() - before) / readers.size();
  EXPECT_GE(pieces, 1000 * 118 / bulk_bytes_max);
  EXPECT_LE(pieces, 1000 * 118 / bulk_bytes_max + 1);
}

TEST_F(flushes, gathered_output_leaves_after_a_while) {
  world around(options_for(1 << 30, 500));
  subscribe(around, 100);
  client writer = around.connect_quiet();
  writer.on_wire().send(messages(100, 100));
  around.step();
  around.step();
  EXPECT_EQ(total() - before, 0U);
  around.now += bulk_wait_max;
  around.step();
  EXPECT_GE(total() - before, 99U);
  around.settle();
}

TEST_F(flushes, a_reply_does_not_wait_behind_gathered_output) {
  world around(options_for(1 << 30, 500));
  subscribe(around, 100);
  client writer = around.connect_quiet();
  writer.on_wire().send(messages(100, 100));
  around.step();
  around.step();
  client& one = readers.front();
  one.on_wire().send("PING\r\n");
  around.step();
  EXPECT_EQ(total() - before, 1U);
  const std::string got = one.take();
  EXPECT_NE(got.find("PONG\r\n"), std::string::npos);
  EXPECT_EQ(got.substr(0, 4), "MSG ") << "what was written before it comes before it";
  around.settle();
}

TEST_F(flushes, a_reply_does_not_wait_behind_bulk_output_that_is_due) {
  world around(options_for(4 * flush_cost_bytes, 1 << 20));
  subscribe(around, 100);
  client writer = around.connect_quiet();
  client other = around.connect_quiet();
  writer.on_wire().send(messages(400, 100));
  around.step();
  ASSERT_LT(total() - before, 10U);
  other.on_wire().send("PING\r\n");
  around.step();
  EXPECT_EQ(other.take(), "PONG\r\n");
  EXPECT_LT(total() - before, 10U);
  around.settle();
  for (client& each : readers) EXPECT_EQ(each.take().size(), 400 * 118U);
}

TEST_F(flushes, fanouts_slow_down_while_flushing_is_behind) {
  world around(options_for(1, 400));
  subscribe(around, 100);
  client writer = around.connect_quiet();
  for (client& each : readers) each.on_wire().send("PING\r\n");  // prompt output for all
  around.step();
  around.step();                             // the next budget is decided while flushing is behind
  writer.on_wire().send(messages(10, 490));  // each as much as one step copies
  const std::uint64_t sent = around.counts().out_msgs.value();
  around.step();
  around.step();
  const std::uint64_t made = around.counts().out_msgs.value() - sent;
  EXPECT_GE(made, 100U);
  EXPECT_LE(made, 400U) << "a quarter of the budget in each step, once for new and once for old";
  around.settle();
}

/// Iterations with a clock, in which every flush takes a whole slice.
class timed_flushes : public flushes {
 protected:
  timed_flushes() { budget.set_clock(clock); }
  void add_readers(int count) {
    subscribe(home, count);
    for (client& each : readers) each.on_wire().on_flush = [this] { clock.spend(budget.slice()); };
  }
  /// One iteration, in which `text` is backlogged input. returns: the flushes of the readers.
  std::size_t step(const std::string& text) {
    before = total();
    budget.begin_iteration(home.now);
    if (!text.empty()) {
      budget.on_bulk_input();
      budget.on_input_left();
      source.on_wire().send(text);
    }
    for (const auto& each : home.wires) each->poll(home.now);
    home.broker_->flush(home.now, budget);
    return total() - before;
  }

  sim::work_clock clock;
  stream::work_budget budget;
  world home;
  client source = home.connect_quiet();
};

TEST_F(timed_flushes, slow_wide_fanout_yields_to_sparse_clients) {
  subscribe(home, 640);
  budget.begin_iteration(home.now);
  budget.on_sparse_input();
  clock = sim::work_clock(10 * budget.slice());
  step("");
  step(messages(1, 100));
  EXPECT_EQ(home.counts().out_msgs.value(), narrow_steps + narrow_steps / 2)
      << "one stride when read, and a shorter one when resumed";
  home.settle();
  EXPECT_EQ(home.counts().out_msgs.value(), 640U);
}

TEST_F(timed_flushes, input_waits_for_slow_output_for_a_bounded_time) {
  budget.set_output_behind(true);
  budget.begin_iteration(home.now);
  EXPECT_EQ(budget.grant_backlog({}), duration::zero());
  budget.begin_iteration(home.now + budget.slice());
  EXPECT_EQ(budget.grant_backlog({}), duration::zero());
  budget.begin_iteration(home.now + 20 * budget.slice());
  EXPECT_GT(budget.grant_backlog({}), duration::zero());
}

TEST_F(timed_flushes, busy_output_gathers_until_the_input_ends) {
  add_readers(1);
  EXPECT_EQ(step(messages(10, 100)), 1U) << "it was idle";
  for (int i = 0; i < 5; ++i) EXPECT_EQ(step(messages(10, 100)), 0U);
  EXPECT_TRUE(home.broker_->has_work());
  EXPECT_EQ(step(""), 1U);
  EXPECT_EQ(readers.front().take().size(), 60 * 118U);
  EXPECT_FALSE(home.broker_->has_work());
}

TEST_F(timed_flushes, busy_output_leaves_by_age_by_size_and_with_a_reply) {
  add_readers(1);
  EXPECT_EQ(step(messages(10, 100)), 1U) << "it was idle";
  EXPECT_EQ(step(messages(10, 100)), 0U);
  home.now += 5ms;
  EXPECT_EQ(step(messages(10, 100)), 1U);
  EXPECT_EQ(step(messages(1100, 100)), 0U);
  EXPECT_EQ(step(messages(1100, 100)), 1U);
  EXPECT_EQ(step(messages(10, 100)), 0U);
  readers.front().on_wire().send("PING\r\n");
  EXPECT_EQ(step(messages(10, 100)), 1U);
}

TEST_F(timed_flushes, a_lone_message_and_the_output_of_an_idle_connection_do_not_wait) {
  add_readers(1);
  EXPECT_EQ(step(messages(1, 100)), 1U);
  EXPECT_EQ(step(messages(1, 50'000)), 1U);
  EXPECT_EQ(step(messages(10, 100)), 1U);
  home.now += 100ms;
  EXPECT_EQ(step(messages(10, 100)), 1U);
}

TEST_F(timed_flushes, a_lone_message_to_many_does_not_wait_for_more) {
  add_readers(100);
  EXPECT_EQ(step(messages(1, 100)), 1U);
}

TEST_F(timed_flushes, gathered_output_does_not_wait_behind_a_wide_fanout) {
  client single = home.connect_quiet();
  single.send("SUB one 1\r\n");
  add_readers(100);
  std::string burst;
  for (int i = 0; i < 30; ++i) burst += "PUB one 1000\r\n" + std::string(1000, 'x') + "\r\n";
  source.send(burst);
  EXPECT_FALSE(single.take().empty());
  EXPECT_EQ(step(burst + messages(2, 20'000)), 1U);
  EXPECT_EQ(step(""), 1U);
  EXPECT_FALSE(single.take().empty());
  home.settle();
}

TEST_F(timed_flushes, large_outputs_take_turns_and_hold_input_back_for_a_bounded_time) {
  add_readers(20);
  source.send(messages(10, 100));
  std::size_t flushed = step(messages(2000, 100));
  EXPECT_EQ(flushed, 1U);
  EXPECT_EQ(budget.grant_backlog({}), duration::zero());
  EXPECT_EQ(step("PING\r\n"), 1U);
  EXPECT_EQ(source.take(), "PONG\r\n");
  for (++flushed; flushed < 20 && budget.is_output_behind(); ++flushed) EXPECT_EQ(step(""), 1U);
  EXPECT_LT(flushed, 20U);
  home.settle();
  for (client& each : readers) EXPECT_EQ(each.take().size(), 2010 * 118U);
}

}  // namespace
}  // namespace wirebird::broker
