// Retained values, sessions and imports of MQTT with slow and failing storage.
// WIREBIRD_MQTT_SEEDS sets the number of seeds.
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/storage/storage_engine.hh"

#include <cstdlib>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

/// Node 0 has the storage, node 1 is close to it, and node 2 is far from both.
class mqtt_cluster : public ::testing::TestWithParam<unsigned> {
 protected:
  mqtt_cluster() {
    engine.delay = below(3) * 40ms;
    engine.write_delay = below(3) * 30ms;
  }

  unsigned below(unsigned limit) { return static_cast<unsigned>(sim.choices().below(limit)); }
  [[nodiscard]] static bool has_faults() { return GetParam() % 2 == 0; }

  /// Tries until the server admits the client.
  mqtt_client& log_in(std::size_t node, const mqtt_options& session = {}, const char* user = "A") {
    for (int attempt = 1;; ++attempt) {
      auto& made = sim.connect_as<mqtt_client>(node, {.user = user}, session);
      made.may_be_closed = has_faults();
      sim.run_until([&made] { return made.connack || !made.is_open(); });
      sim.expect(attempt < 30, "progress", "no login succeeds");
      if (made.connack == 0U || attempt == 30) return made;
    }
  }

  /// With even seeds, one in so many requests with this prefix fails.
  void start_faults(unsigned one_in, const char* prefix = "") {
    if (!has_faults()) return;
    engine.fault = [=, this](const engine_message& request) {
      if (request.reply.empty() || !request.subject.starts_with(prefix) || below(one_in) > 0)
        return storage_fault::none;
      return static_cast<storage_fault>(1 + below(3));
    };
  }

  /// Waits for the timeouts of lost requests, and for what follows them.
  void recover() {
    engine.fault = nullptr;
    sim.run(15s);
    sim.settle();
  }

  void expect_consumers(std::size_t count) {
    sim.expect(engine.consumers() == count, "consumers of clean sessions",
               std::to_string(engine.consumers()) + " exist instead of " + std::to_string(count));
  }

  simulation sim{GetParam(),
                 {{.workers = 2, .has_mqtt = true, .has_engine = true},
                  {.has_mqtt = true},
                  {.wire = {.delay = 100ms}, .has_mqtt = true}},
                 {.names = {"A", "B"}, .imports = {{"B", "A", "meter.*"}}}};
  storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
};

TEST_P(mqtt_cluster, subscribers_end_with_the_newest_values) {
  std::vector<mqtt_client*> doors;
  std::vector<mqtt_client*> readers;
  for (unsigned i = 0; i < 9; ++i) {
    doors.push_back(&log_in(i / 3));
    readers.push_back(&log_in(i / 3));
  }
  start_faults(20, "$JS.API.");
  for (unsigned round = 0; round < 6; ++round) {
    const std::string house = "house" + std::to_string(round) + "/";
    for (unsigned i = 0; i < 27; ++i)
      sim.script.after(below(600) * 1ms, [=, door = doors[i % 9]] {
        door->publish(house + std::to_string(i % 9), i % 3, true);
      });
    for (unsigned i = 0; i < 2; ++i)
      sim.script.after(below(900) * 1ms, [=, this, reader = readers[(round + 4 * i) % 9]] {
        reader->subscribe(house + "+", below(3));
      });
    sim.run(2s);
  }
  recover();
}

TEST_P(mqtt_cluster, a_session_gets_its_unacknowledged_messages_first) {
  const mqtt_options session{"lamp", false};
  mqtt_client* lamp = &log_in(below(3), session);
  lamp->subscribe("set/1", 1);
  lamp->subscribe("set/2", 2);
  sim.run(2s);
  sim.settle();
  start_faults(12);
  for (unsigned round = 0; round < 8; ++round) {
    mqtt_client& source = log_in(below(3));
    lamp->acknowledges = below(3) == 0;
    for (unsigned i = 0; i < 6; ++i) {
      source.publish("set/" + std::to_string(1 + i % 2), 1 + i % 2);
      sim.run(below(500) * 1ms);
    }
    if (below(2) == 0)
      lamp->reset();
    else
      lamp->disconnect();
    source.publish("set/1", 1);
    sim.run(300ms);
    lamp = &log_in(below(3), session);
  }
  lamp->reset();
  recover();
  EXPECT_TRUE(log_in(0, session).has_session);
  recover();
}

TEST_P(mqtt_cluster, each_qos_gets_the_messages_of_an_import) {
  std::vector<const subscription*> all;
  all.reserve(6);
  for (unsigned i = 0; i < 6; ++i)
    all.push_back(&log_in(below(3), {}, i < 3 ? "B" : "A").subscribe("meter/+", i % 3));
  sim.settle();
  start_faults(10);
  for (unsigned i = 0; i < 9; ++i) log_in(below(3)).publish("meter/1", i % 3);
  recover();
  EXPECT_EQ(all[1]->received, all[0]->received);
  EXPECT_EQ(all[2]->received, all[0]->received);
}

TEST_P(mqtt_cluster, only_connected_clean_sessions_keep_their_consumers) {
  const subscription& kept = log_in(2).subscribe("kept", 1);
  log_in(1).subscribe("stopped", 1);
  sim.settle();
  start_faults(6);
  for (unsigned i = 0; i < 12; ++i) {
    mqtt_client& visitor = log_in(below(3));
    visitor.subscribe("visit/#", 1 + below(2));
    sim.run(below(600) * 1ms);
    if (below(2) == 0) visitor.unsubscribe("visit/#");
    sim.run(below(300) * 1ms);
    visitor.reset();
  }
  recover();
  expect_consumers(2);
  sim[1].stop();
  recover();
  expect_consumers(1);
  engine.restart(2min, 0);
  sim.run(130s);
  log_in(0).publish("kept", 1);
  recover();
  EXPECT_EQ(kept.received, 1U);
}

unsigned seed_count() {
  const char* const text = std::getenv("WIREBIRD_MQTT_SEEDS");
  return text == nullptr ? 4 : static_cast<unsigned>(std::stoul(text));
}

INSTANTIATE_TEST_SUITE_P(seed, mqtt_cluster, ::testing::Range(1U, 1 + seed_count()),
                         ::testing::PrintToStringParamName());

TEST(mqtt_server, that_never_returns_leaves_no_consumer_of_a_clean_session) {
  simulation sim(1, {{.has_mqtt = true, .has_engine = true}});
  const storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
  sim.connect_as<mqtt_client>(0, {}).subscribe("clean", 1);
  sim.connect_as<mqtt_client>(0, {}, mqtt_options{"kept", false}).subscribe("kept", 1);
  sim.settle();
  sim[0].crash();
  sim.run(23h);
  EXPECT_EQ(engine.consumers(), 2U);
  sim.run(2h);
  EXPECT_EQ(engine.consumers(), 1U);
}

}  // namespace

}  // namespace wirebird::simulator
