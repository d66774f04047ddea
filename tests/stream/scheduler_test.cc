// The division of a worker's time, with a deterministic clock.
#include "dataplane/stream/scheduler.hh"

#include "tests/sim/work_clock.hh"

#include <deque>

#include <gtest/gtest.h>

namespace wirebird::stream {
namespace {

using namespace std::chrono_literals;

/// A task that always has more to do.
struct endless_task final : task {
  endless_task(sim::scheduler& in, work_class as, duration each) : tasks(in), own(as), cost(each) {
    tasks.wake(*this, own);
  }
  void step(instant) override {
    ++steps;
    tasks.clock.spend(cost);
    if (is_urgent) tasks.mark_urgent();
    tasks.wake(*this, own);
  }
  sim::scheduler& tasks;
  work_class own;
  duration cost;
  bool is_urgent = false;
  int steps = 0;
};

class scheduling : public testing::Test {
 protected:
  /// returns: the longest of these iterations.
  duration iterate(int count) {
    duration longest{};
    for (int i = 0; i < count; ++i) {
      const instant began = tasks.clock.read();
      tasks.iterate(now);
      longest = std::max(longest, tasks.clock.read() - began);
    }
    return longest;
  }
  void receive(std::size_t bytes) {
    tasks.begin(now);
    meter.measure(tasks, bytes, [] { return true; });
  }
  void fill_every_class(duration cost) {
    for (int i = 0; i <= static_cast<int>(work_class::background); ++i)
      all.emplace_back(tasks, static_cast<work_class>(i), cost);
  }

  sim::scheduler tasks{0ns};
  input_meter meter;
  instant now{1h};
  std::deque<endless_task> all;
};

TEST_F(scheduling, all_classes_share_one_deadline) {
  fill_every_class(5us);
  EXPECT_LE(iterate(100), 3 * policy::long_slice);
  for (const endless_task& each : all) EXPECT_GT(each.steps, 500);
}

TEST_F(scheduling, a_long_interactive_step_shortens_the_rest_of_its_iteration) {
  struct long_task final : task {
    explicit long_task(sim::scheduler& in) : tasks(in) {}
    void step(instant) override {
      while (tasks.has_time()) tasks.clock.spend(650us);
    }
    sim::scheduler& tasks;
  } wide_fanout(tasks);
  const endless_task busy(tasks, work_class::input, 10us);
  tasks.wake(wide_fanout);
  EXPECT_EQ(iterate(1), 3 * policy::long_slice);
}

TEST_F(scheduling, every_class_progresses_when_each_deadline_has_passed) {
  tasks.clock = sim::work_clock(10ms);
  fill_every_class(0us);
  iterate(60);
  for (const endless_task& each : all) EXPECT_GE(each.steps, 10);
}

TEST_F(scheduling, classes_share_time_and_not_steps) {
  endless_task cheap(tasks, work_class::transition, 2us);
  endless_task costly(tasks, work_class::input, 40us);
  endless_task urgent(tasks, work_class::flush, 40us);
  urgent.is_urgent = true;
  iterate(800);
  EXPECT_NEAR(cheap.steps, 20 * costly.steps, 240);
  EXPECT_NEAR(urgent.steps, policy::urgent_shares * costly.steps, 80);
}

TEST_F(scheduling, an_overload_of_quiet_clients_leaves_a_backlog_half_of_the_time) {
  struct brief_task final : task {
    explicit brief_task(sim::work_clock& of) : clock(of) {}
    void step(instant) override { clock.spend(2us); }
    sim::work_clock& clock;
  } brief(tasks.clock);
  const endless_task quiet(tasks, work_class::interactive, 5us);
  const endless_task backlog(tasks, work_class::flush, 5us);
  for (int i = 0; i < 200; ++i) {
    tasks.wake(brief, work_class::input);
    iterate(1);
  }
  EXPECT_GT(backlog.steps, quiet.steps * 3 / 4);
  EXPECT_GE(quiet.steps, backlog.steps);
}

TEST_F(scheduling, quiet_clients_take_turns_when_the_lanes_use_up_the_first_part) {
  const endless_task quiet(tasks, work_class::interactive, 1us);
  const endless_task busy(tasks, work_class::input, 1us);
  for (int i = 0; i < 200; ++i) {
    tasks.begin(now);
    while (tasks.has_time()) tasks.clock.spend(10us);
    tasks.run([] {});
  }
  EXPECT_NEAR(quiet.steps, busy.steps, busy.steps / 10.0);
}

TEST_F(scheduling, neither_an_idle_time_nor_a_preemption_shifts_the_shares_for_long) {
  endless_task first(tasks, work_class::input, 100ms);
  iterate(100);
  first.cost = policy::long_slice;
  endless_task second(tasks, work_class::background, policy::long_slice);
  iterate(20);
  EXPECT_NEAR(second.steps, 10, 1);
}

TEST_F(scheduling, slices_are_short_only_beside_a_quiet_connection) {
  endless_task busy(tasks, work_class::input, 10us);
  receive(100);
  EXPECT_EQ(iterate(10), policy::short_slice);
  now += policy::active_time;
  receive(64 * 1024);
  EXPECT_EQ(iterate(10), policy::long_slice);
}

TEST_F(scheduling, a_lone_message_reads_no_clock) {
  struct once final : task {
    void step(instant) override {}
  } flush;
  tasks.clock = sim::work_clock(1ns);
  receive(100);
  tasks.wake(flush);
  tasks.run([] {});
  EXPECT_FALSE(tasks.has_work());
  EXPECT_EQ(tasks.clock.read(), instant(1ns));
}

TEST_F(scheduling, the_rate_and_not_the_size_of_reads_makes_a_connection_busy) {
  const auto class_after = [this](std::size_t bytes, duration gap) {
    for (int i = 0; i < 100; ++i, now += gap) receive(bytes);
    return meter.class_at(now, false);
  };
  EXPECT_EQ(class_after(10, 1ms), work_class::transition) << "it has not been answered";
  meter.on_output();
  EXPECT_EQ(class_after(1100, 5us), work_class::interactive);
  EXPECT_EQ(class_after(64 * 1024, 100ms), work_class::interactive);
  EXPECT_EQ(class_after(4096, 1ms), work_class::input);
  EXPECT_EQ(class_after(10, 1s), work_class::transition);
}

}  // namespace
}  // namespace wirebird::stream
