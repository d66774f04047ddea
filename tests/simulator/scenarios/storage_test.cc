// MQTT clients and the scripted storage engine.
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/storage/storage_engine.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

class stored_mqtt : public ::testing::Test {
 protected:
  mqtt_client& device(std::size_t node, const mqtt_options& session = {}) {
    return sim.connect_as<mqtt_client>(node, {}, session);
  }

  simulation sim{
      1, {{.workers = 3, .has_mqtt = true, .has_engine = true}, {.workers = 2, .has_mqtt = true}}};
  storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
};

TEST_F(stored_mqtt, each_qos_reaches_each_qos_with_slow_storage) {
  engine.delay = 80ms;
  std::vector<const subscription*> all{&sim.connect(1).subscribe("door.*")};
  for (unsigned qos = 0; qos < 3; ++qos) all.push_back(&device(qos % 2).subscribe("door/+", qos));
  sim.settle();
  mqtt_client& sensor = device(0);
  for (unsigned i = 0; i < 9; ++i) sensor.publish("door/front", i % 3);
  sim.settle();
  for (const subscription* const each : all) EXPECT_EQ(each->received, 9U);
}

TEST_F(stored_mqtt, a_session_and_a_retained_message_survive_a_restart_of_the_engine) {
  mqtt_client& before = device(0, {"lamp", false});
  before.subscribe("lamp/set", 1);
  sim.settle();
  before.disconnect();
  sim.settle();
  const message& sent = device(0).publish("lamp/set", 1, true);
  sim.settle();
  engine.restart(1s, 0);
  sim.run(2s);
  mqtt_client& after = device(1, {"lamp", false});
  mqtt_client& other = device(1);
  other.subscribe("lamp/#");
  sim.run_until([&] { return !after.received.empty() && !other.received.empty(); }, 1s);
  EXPECT_TRUE(after.has_session && after.received.at(0).what == &sent);
  EXPECT_TRUE(other.received.at(0).is_retained);
}

TEST_F(stored_mqtt, a_message_that_is_not_stored_is_not_acknowledged) {
  for (const storage_fault each : {storage_fault::lost_request, storage_fault::unavailable}) {
    engine.fault = nullptr;
    mqtt_client& sensor = device(0);
    sim.settle();
    sensor.may_be_closed = true;
    engine.fault = [each](const engine_message&) { return each; };
    const message& sent = sensor.publish("reading", 1);
    sim.run_until([&] { return sensor.was_closed(); });
    EXPECT_FALSE(sent.confirmed);
  }
}

}  // namespace

}  // namespace wirebird::simulator
