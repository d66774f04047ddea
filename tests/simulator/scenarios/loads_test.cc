// Random loads from seeds; WIREBIRD_SEEDS selects them.
#include "dataplane/base/random.hh"
#include "tests/simulator/clients/load_client.hh"
#include "tests/simulator/scenarios/pressure_paths.hh"
#include "tests/simulator/scenarios/random_load.hh"
#include "tests/simulator/simulation.hh"
#include "tests/support/seeds.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::simulator {
namespace {

void play_seeds(void (&play)(std::uint64_t, const load_choice&), std::uint64_t usual_count) {
  const auto [first, last] = support::seeds_up_to(usual_count);
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    random choices(seed);
    play(seed,
         [&choices](std::size_t count) { return static_cast<unsigned>(choices.below(count)); });
  }
}

TEST(random_loads, a_steady_reader_gets_the_burst_of_many_publishers) {
  play_seeds(play_many_publishers, 12);
}

TEST(random_loads, a_small_site_keeps_its_reader) {
  play_seeds(play_small_site, 4);
}

TEST(random_loads, similar_subjects_with_fast_viewers_do_not_wait) {
  play_seeds(play_mixed_viewers, 3);
}

TEST(random_loads, a_site_buffers_a_burst_from_afar) {
  play_seeds(play_burst_from_afar, 4);
}

TEST(random_loads, slow_uploads_finish_and_delay_no_client) {
  play_seeds(play_slow_uploads, 4);
}

TEST(random_loads, a_reader_that_takes_steps_gets_the_burst) {
  play_seeds(play_stepwise_reader, 4);
}

constexpr std::size_t mebibyte = std::size_t{1} << 20U;

/// Connects so many clients to the first node, spread over its workers.
std::vector<load_client*> connect_crowd(simulation& sim, unsigned count) {
  sim.checks.waive("short iterations");
  std::vector<load_client*> all;
  all.reserve(count);
  for (unsigned i = 0; i < count; ++i) {
    sim.run(100us);  // so that no SYN is dropped
    all.push_back(&sim.connect_as<load_client>(0, {.worker = i % sim[0].options.workers}));
  }
  return all;
}

/// returns: the number of messages that a new reader has got.
const std::size_t& add_counting_reader(simulation& sim, std::size_t node, std::uint64_t rate) {
  auto& received = sim.keep<std::size_t>(0U);
  auto& reader = sim.connect_as<load_client>(node, {});
  reader.subscribe("load");
  reader.on_message = [&received](std::string_view) { ++received; };
  sim.settle();
  reader.bytes_per_second = rate;
  return received;
}

/// A peer whose segments are dropped backs off, and may then miss its PINGs.
void play_crowded_input(std::uint64_t seed, const load_choice& choose) {
  constexpr std::size_t bytes = 900'000;
  simulation sim(seed, {{.arena_bytes = 16 * mebibyte}});
  const std::vector<load_client*> cameras = connect_crowd(sim, 56 + choose(8));
  const std::size_t& received = add_counting_reader(sim, 0, 40'000'000);
  for (load_client* const each : cameras)
    each->flood("load", 2, [] { return std::string(bytes, 'x'); });
  sim.run_until([&] { return received == 2 * cameras.size(); }, 5s);
  sim.expect(sim.count("tcp.receive_dropped") == 0, "closed windows", "segments were dropped");
}

TEST(random_loads, crowded_input_closes_windows_and_drops_nothing) {
  play_seeds(play_crowded_input, 1);
}

/// Its ACKs are overdue, and those that follow show a rate like that of a thin line.
void play_paused_site(std::uint64_t seed, const load_choice& choose) {
  const bool is_leaf = seed % 2 == 0;
  const bool are_many = seed % 4 >= 2;
  const std::size_t bytes = are_many ? 8000 : 1000;
  std::vector<node_options> nodes = nodes_for(is_leaf ? "leaf" : "route");
  for (node_options& each : nodes)
    each.configure = [](broker::options& rules) { rules.route.connections_max = 1; };
  nodes[0].limits_rings = false;
  nodes[0].wire.receive_ring = 16 * 1024;
  nodes[1].arena_bytes = 13 * mebibyte;
  nodes[1].wire.delay = 300us;
  simulation sim(seed, nodes);
  const std::vector<load_client*> sensors = connect_crowd(sim, are_many ? 100 : 4);
  const std::size_t& received = add_counting_reader(sim, 1, 5'000'000);
  sim[1].freeze(1500ms + choose(10) * 100ms);
  const std::size_t per_sensor = 14'000'000 / bytes / sensors.size();
  // With a second space in their lines, messages are published one by one.
  for (load_client* const each : sensors)
    each->flood("load ", per_sensor, [bytes] { return std::string(bytes, 'x'); });
  sim.run_until([&] { return received == per_sensor * sensors.size() || sim.checks.has_failed(); },
                12s);
}

TEST(random_loads, a_paused_site_keeps_its_reader) {
  play_seeds(play_paused_site, 4);
}

/// What the uploads have queued meanwhile arrives at once, as from a fast line.
void play_paused_worker(std::uint64_t seed, const load_choice& choose) {
  simulation sim(seed, {{.arena_bytes = 48 * mebibyte}});
  const std::vector<load_client*> cameras = connect_crowd(sim, 80 + choose(8));
  const std::size_t& received = add_counting_reader(sim, 0, 0);
  for (load_client* const each : cameras) {
    each->begin_upload("load", std::string(900'000, 'x'));
    sim.script.every(200ms, [each] { return each->send_part(25'000); });
  }
  for (int i = 0; i < 5; ++i) {
    sim.run(100ms);
    sim[0].freeze(450ms);
    sim.run(450ms);
  }
  // They need about 45 s, and four times as long if they finish one at a time.
  sim.run_until([&] { return received == cameras.size(); }, 75s);
}

TEST(random_loads, slow_messages_finish_together_after_a_paused_worker) {
  play_seeds(play_paused_worker, 1);
}

/// The output of a distant client with a steady feed is never empty.
TEST(patience, ends_when_a_reader_has_caught_up) {
  simulation sim(1, {{}});
  nats_client& reader =
      sim.connect(0, {.machine = sim.add_machine({.delay = 10ms}, 64, 16 * 1024)});
  reader.subscribe("feed");
  reader.may_be_closed = true;
  nats_client& feed = sim.connect(0);
  sim.settle();
  sim.script.every(10ms, [&] {
    feed.publish("feed", 1000);
    return true;
  });
  reader.stop_reading();
  sim.run(4500ms);
  reader.resume_reading();
  sim.run(3s);
  ASSERT_TRUE(reader.is_open());
  reader.stop_reading();
  feed.flood("feed", 10'000, 600);
  sim.run(12s);
  EXPECT_EQ(sim.count("slow_consumers_write_deadline"), 1U);
}

}  // namespace
}  // namespace wirebird::simulator
