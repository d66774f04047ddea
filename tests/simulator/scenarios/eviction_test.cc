// Which subscribers are closed when backlogs fill a worker's memory for output.
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/options.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::simulator {
namespace {

constexpr std::size_t mib = std::size_t{1} << 20U;
constexpr std::size_t message_bytes = 32 * std::size_t{1024};

/// The new backlogs fill the memory before their readers count as stuck. The download has the
/// largest backlog then, but its rate is known.
TEST(eviction, spares_a_steady_reader_while_new_backlogs_fill_the_memory) {
  simulation sim(1, {{.configure = [](broker::options& rules) { rules.max_publisher_wait = 1ms; },
                      .arena_bytes = 64 * mib}});
  const std::size_t machine = sim.add_machine({}, 64, 16 * 1024);
  nats_client& download = sim.connect(0, {.machine = machine});
  download.subscribe("download");
  download.bytes_per_second = mib;
  std::vector<nats_client*> stopped;
  std::vector<nats_client*> sources;
  for (int i = 0; i < 24; ++i) {
    stopped.push_back(&sim.connect(0, {.machine = machine}));
    stopped.back()->subscribe("other." + std::to_string(i));
    stopped.back()->may_be_closed = true;
    sources.push_back(&sim.connect(0));
  }
  sim.settle();

  constexpr std::size_t download_messages = 6 * mib / message_bytes;
  sim.connect(0).flood("download", message_bytes, download_messages);
  sim.run(2s);
  for (std::size_t i = 0; i < stopped.size(); ++i) {
    stopped[i]->stop_reading();
    sources[i]->flood("other." + std::to_string(i), message_bytes, 2 * mib / message_bytes);
  }
  const duration until_eviction =
      sim.run_until([&] { return sim.count("slow_consumers_output_limit") > 0; }, 5s);
  EXPECT_LT(until_eviction, broker::eviction_wait_min);
  sim.run_until([&] { return download.received == download_messages || !download.is_open(); }, 20s);
  EXPECT_TRUE(download.is_open());
}

}  // namespace
}  // namespace wirebird::simulator
