#include "tests/mqtt/unit/sessions.hh"

#include <cstddef>
#include <string>
#include <vector>

namespace wirebird::mqtt::test {
namespace {

using turns = sessions;

TEST_F(turns, a_short_backlog_starts_while_places_fill_their_memory) {
  backlog_turns all(worker);
  backlog_turns::turn longer;
  backlog_turns::turn shorter;
  std::vector<std::string> begun;
  const std::size_t full = worker.rules.heap_bytes_max;
  all.change_place_bytes(0, full);
  all.wait(longer, 1000, [&begun] { begun.emplace_back("long"); });
  all.wait(shorter, 3, [&begun] { begun.emplace_back("short"); });
  worker.run();
  all.end(shorter);
  worker.run();
  EXPECT_EQ(begun, std::vector<std::string>{"short"});
  all.change_place_bytes(full, 0);
  worker.run();
  EXPECT_EQ(begun, (std::vector<std::string>{"short", "long"}));
}

TEST_F(turns, a_smaller_message_passes_a_larger_one_that_waits_for_memory) {
  const auto send_to = [this](const std::string& consumer, unsigned sequence, std::size_t bytes) {
    const std::string reply =
        "$JS.ACK.$MQTT_msgs." + consumer + ".1." + std::to_string(sequence) + ".1.1.0";
    worker.route({worker.jetstream.consumers.at(consumer), std::string(bytes, 'x'),
                  publish_headers(1), reply},
                 nullptr, "$MQTT.msgs.t");
    worker.run();
  };
  const device first(service, worker, true, "first");
  first.subscribe(1);
  const std::string of_first = worker.jetstream.consumers.begin()->first;
  const device second(service, worker, true, "second");
  second.subscribe(1);
  const auto& consumers = worker.jetstream.consumers;
  const std::string of_second =
      consumers.begin()->first == of_first ? consumers.rbegin()->first : consumers.begin()->first;

  mqtt_store& store = service.store_of(0);
  const std::size_t all = worker.output_bytes_max();
  service.budget.change(store, 0, all);
  send_to(of_first, 1, 500'000);
  send_to(of_second, 2, 100'000);
  EXPECT_EQ(first.port->output.size() + second.port->output.size(), 0);
  const std::size_t nearly_full = (all / 5 * 2) - 1000;
  service.budget.change(store, all, nearly_full);
  worker.run();
  EXPECT_EQ(first.port->output.size(), 0);
  EXPECT_GT(second.send().size(), 100'000);
  worker.run();
  EXPECT_GT(first.send().size(), 500'000);
  service.budget.change(store, nearly_full, 0);
}

}  // namespace
}  // namespace wirebird::mqtt::test
