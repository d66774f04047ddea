#include "tests/mqtt/unit/sessions.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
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

TEST_F(turns, a_consumer_answers_just_when_its_resumed_session_stops_waiting) {
  const device first = connect(false);
  first.subscribe(1);
  first.send(packet(0xe0, ""));
  worker.is_stopped = true;
  const device second = connect(false);
  const auto is_query = [](const kept_message& each) {
    return each.subject.contains("CONSUMER.INFO");
  };
  for (int round = 0; round < 20 && std::ranges::none_of(worker.held, is_query); ++round) {
    worker.release_requests();
    worker.run();
  }
  ASSERT_TRUE(std::ranges::any_of(worker.held, is_query));
  worker.run(999ms);
  worker.now += 1ms;
  worker.is_stopped = false;
  worker.release_requests();
  deliver(7, "kept");
  EXPECT_EQ(second.send(), connack(true) + publish({1}, 1, "kept"));
}

TEST_F(turns, a_session_has_few_open_messages_while_the_heap_is_short) {
  const device reader = connect();
  reader.subscribe(1);
  std::string four;
  for (std::uint16_t id = 1; id <= 4; ++id) four += publish({1}, id, "x");
  worker.has_memory = false;
  for (unsigned sequence = 1; sequence <= 6; ++sequence) deliver(sequence, "x");
  EXPECT_EQ(reader.send(), four);
  worker.has_memory = true;
  EXPECT_EQ(reader.send(packet(0x40, "\0\1"s)), "");
  for (unsigned sequence = 5; sequence <= 6; ++sequence) deliver(sequence, "x", 2);
  EXPECT_EQ(reader.send(), publish({1}, 5, "x") + publish({1}, 6, "x"));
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
