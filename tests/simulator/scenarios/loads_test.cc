// Random loads from seeds; WIREBIRD_SEEDS selects them.
#include "dataplane/base/random.hh"
#include "tests/simulator/scenarios/random_load.hh"
#include "tests/simulator/simulation.hh"
#include "tests/support/seeds.hh"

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
