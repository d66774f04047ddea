// Slow readers with `interval`, `max_unsent` and `report_loss`, wherever their publisher is.
#include "dataplane/auth/rules.hh"
#include "tests/simulator/scenarios/pressure_paths.hh"
#include "tests/simulator/simulation.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::simulator {
namespace {

using protocol::slow_consumer_policy;

constexpr std::uint64_t unsent_bytes = 8 * 1024;

user_options user_with(std::string name, std::string account, auth::slow_consumer_rule rule) {
  return {std::move(name), std::move(account),
          [rule](auth::user& user) { user.flow.slow_consumer = rule; }};
}

account_options readers_in(const std::string& account) {
  const auto reporting = [](slow_consumer_policy policy) {
    return auth::slow_consumer_rule{
        .policy = policy, .max_pending = 20'000, .max_unsent = unsent_bytes, .report_loss = true};
  };
  return {{"A", "B"},
          {{"B", "A", "px.>"}},
          {user_with("screen", account,
                     {.policy = slow_consumer_policy::keep_last,
                      .interval = 20ms,
                      .subjects = {"px.*"},
                      .max_unsent = unsent_bytes}),
           user_with("oldest", account, reporting(slow_consumer_policy::drop_oldest)),
           user_with("newest", account, reporting(slow_consumer_policy::drop_newest)),
           user_with("last", account,
                     {.policy = slow_consumer_policy::keep_last, .max_unsent = unsent_bytes})}};
}

/// Publishes ten ticks each millisecond, on random ones of ten subjects.
void add_ticks(simulation& sim, nats_client& feed, duration length) {
  for (duration at = 1ms; at <= length; at += 1ms)
    sim.script.after(at, [&sim, &feed] {
      for (int i = 0; i < 10; ++i)
        feed.publish("px." + std::to_string(sim.choices().below(10)), sim.choices().below(200),
                     sim.choices().chance(1, 4));
    });
}

void serve_readers(std::uint64_t seed, const std::string& path) {
  const bool imports = path == "import";
  simulation sim(seed, nodes_for(imports ? "route" : path), readers_in(imports ? "B" : "A"));
  const std::size_t last = sim.nodes.size() - 1;
  const std::size_t machine = sim.add_machine({}, 64, 16 * 1024);
  const auto add_reader = [&](const char* user) -> nats_client& {
    nats_client& reader = sim.connect(last, {.user = user, .machine = machine});
    reader.subscribe("px.>");
    return reader;
  };
  std::vector<nats_client*> screens;
  screens.reserve(5);
  for (int i = 0; i < 5; ++i) screens.push_back(&add_reader("screen"));
  const std::array lossy{&add_reader("oldest"), &add_reader("newest")};
  nats_client& feed = sim.connect(0, {.user = "A", .worker = 0});
  sim.settle();

  duration oldest_value{};
  std::size_t others = 0;
  screens[0]->on_message = [&](const delivery& got) {
    if (got.subject == "px.other.news")
      ++others;
    else
      oldest_value = std::max(oldest_value, got.latency());
  };
  std::size_t reported = 0;
  for (nats_client* const each : lossy) {
    each->bytes_per_second = 300'000;
    each->on_message = [&](const delivery& got) { reported += reported_loss(got.headers); };
  }
  add_ticks(sim, feed, 200ms);
  for (duration at = 5ms; at <= 200ms; at += 5ms)
    sim.script.after(at, [&feed] { feed.publish("px.other.news"); });
  sim.script.after(sim.choices().below(200) * 1ms, [&] { screens[1]->ping(); });
  sim.script.after(sim.choices().below(200) * 1ms,
                   [&] { screens[2]->unsubscribe(*screens[2]->subscriptions[0]); });
  sim.script.after(sim.choices().below(200) * 1ms, [&] { screens[3]->reset(); });
  sim.run(700ms);
  EXPECT_EQ(others, 40U);
  EXPECT_LT(oldest_value, 30ms);
  EXPECT_LE(screens[0]->received - others, 10 * (200 / 20 + 1U));
  EXPECT_GE(screens[0]->received - others, 10 * (200 / 25U));
  feed.publish("px.end");  // carries the notice of the last gap
  sim.run(10ms);
  EXPECT_GT(reported, 1000U);
  EXPECT_EQ(reported, sim.count("policy_dropped_msgs"));
}

class reader_path : public testing::TestWithParam<std::string> {};

TEST_P(reader_path, screens_get_current_values_and_other_readers_learn_their_losses) {
  const auto seeds = support::seeds_up_to(1);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed)
    serve_readers(seed, GetParam());
}

INSTANTIATE_TEST_SUITE_P(all, reader_path,
                         testing::Values("worker", "lane", "route", "import", "leaf", "gateway"),
                         [](const auto& of) { return of.param; });

TEST(short_pipeline, a_slow_reader_is_behind_by_little_more_than_its_own_buffer) {
  simulation sim(1, {{}}, readers_in("A"));
  nats_client& reader =
      sim.connect(0, {.user = "last", .machine = sim.add_machine({}, 64, 16 * 1024)});
  reader.subscribe("px.>");
  nats_client& feed = sim.connect(0, {.user = "A"});
  sim.settle();
  reader.bytes_per_second = 300'000;
  add_ticks(sim, feed, 1s);
  sim.run(800ms);
  duration oldest{};
  reader.on_message = [&](const delivery& got) { oldest = std::max(oldest, got.latency()); };
  sim.run(200ms);
  // Both buffers take 80 ms to read, and 256 KiB would take 870 ms.
  EXPECT_LT(oldest, 150ms);
  EXPECT_GT(oldest, 0ms);
}

/// Sends a burst to a reader at this distance. returns: the time in which its last 4 MB arrive.
duration end_of_burst(const auth::slow_consumer_rule& policy, duration delay, std::size_t count) {
  simulation sim(1, {{}}, {{"A"}, {}, {user_with("reader", "A", policy)}});
  const std::size_t machine = sim.add_machine({.delay = delay}, 64, 4 * 1024 * 1024);
  nats_client& reader = sim.connect(0, {.user = "reader", .machine = machine});
  reader.subscribe("px.>");
  nats_client& feed = sim.connect(0, {.user = "A"});
  sim.settle();
  feed.flood("px.bulk", 2000, count);
  sim.run_until([&] { return reader.received >= count - 2000; }, 5s);
  const duration taken = sim.run_until([&] { return reader.received == count; }, 5s);
  EXPECT_EQ(sim.count("policy_dropped_msgs"), 0U);
  return taken;
}

TEST(short_pipeline, keep_last_replaces_nothing_in_a_burst_for_a_reader_that_keeps_up) {
  const auth::slow_consumer_rule policy{.policy = slow_consumer_policy::keep_last,
                                        .max_unsent = unsent_bytes};
  for (const duration delay : {duration(3us), duration(500us)})
    EXPECT_LT(end_of_burst(policy, delay, 2000), 25ms);
}

TEST(short_pipeline, a_long_line_keeps_its_rate) {
  const auth::slow_consumer_rule policy{.policy = slow_consumer_policy::drop_oldest,
                                        .max_unsent = unsent_bytes};
  EXPECT_LT(end_of_burst(policy, 10ms, 6000), end_of_burst({}, 10ms, 6000) * 5 / 4);
}

}  // namespace
}  // namespace wirebird::simulator
