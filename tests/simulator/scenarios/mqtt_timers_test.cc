// The timers of MQTT 5 sessions whose devices have left.
#include "dataplane/base/heap.hh"
#include "dataplane/broker/options.hh"
#include "protocol/mqtt/fields.hh"
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/storage/storage_engine.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

class mqtt_timers : public ::testing::Test {
 protected:
  struct visit_options {
    std::string client_id;
    std::uint32_t expiry_seconds;
    std::string filter{};  ///< for a subscription with QoS 1
    std::string will{};    ///< it is retained under the client ID when the session expires
    std::string user = "A";
  };

  static std::string packet(char first_byte, const std::string& body) {
    std::string bytes(1, first_byte);
    protocol::mqtt::append_variable_number(bytes, body.size());
    return bytes + body;
  }

  void visit(std::size_t node, const visit_options& as) {
    using namespace std::string_literals;
    using protocol::mqtt::append_field;
    std::string connect = "\0\4MQTT\5"s + (as.will.empty() ? '\xc0' : '\xe4') + "\0\0\5\x11"s;
    protocol::mqtt::append_uint32(connect, as.expiry_seconds);
    append_field(connect, as.client_id);
    if (!as.will.empty()) {
      append_field(connect.append("\5\x18\xff\xff\xff\xff"), as.client_id);
      append_field(connect, as.will);
    }
    append_field(connect, as.user);
    append_field(connect, "secret");
    auto& device = sim.connect_as<client>(node, {.user = as.user}, mqtt_port);
    device.send(packet('\x10', connect));
    sim.run_until([&device] { return !device.input.empty(); });
    ASSERT_EQ(device.input.substr(3, 1), "\0"s) << as.client_id;
    if (!as.filter.empty()) {
      std::string subscribe = "\0\1\0"s;
      append_field(subscribe, as.filter);
      device.send(packet('\x82', subscribe + '\1'));
      sim.run_until([&device] { return device.input.ends_with("\x90\4\0\1\0\1"s); });
    }
    device.reset();
    sim.run(10ms);
  }

  stored_stream& stream(const char* name, const char* account = "A") {
    return engine.accounts.at(account).streams.at(name);
  }

  simulation sim{
      1, {{.has_mqtt = true, .has_engine = true}, {.has_mqtt = true}}, {.names = {"A", "B"}}};
  storage_engine& engine = sim.keep<storage_engine>(sim, 0U);
};

TEST_F(mqtt_timers, an_hourly_sweep_deletes_the_sessions_of_a_server_that_has_left) {
  visit(0, {"kept", 100'000, "t"});
  visit(1, {"early", 600, "t"});
  visit(1, {"late", 4000, "$share/g/t"});
  sim[1].stop();
  sim.run(59min);
  EXPECT_EQ(engine.consumers(), 3U);
  sim.run(2min);
  EXPECT_EQ(engine.consumers(), 2U);
  sim.run(1h);
  EXPECT_EQ(engine.consumers(), 1U);
  EXPECT_EQ(stream("$MQTT_sess").messages.size(), 1U);
}

TEST_F(mqtt_timers, a_session_expires_although_its_last_write_fails) {
  using enum storage_fault;
  for (storage_fault planned : {lost_response, lost_request, unavailable}) {
    visit(0, {"device", 10, "t"});
    engine.fault = [&planned](const engine_message& request) {
      return request.subject.starts_with("$MQTT.sess.") ? std::exchange(planned, none) : none;
    };
    sim.run(9s);
    EXPECT_NE(planned, none);
    EXPECT_EQ(engine.consumers(), 1U);
    sim.run(30s);
    engine.fault = nullptr;
    EXPECT_EQ(planned, none);
    EXPECT_EQ(engine.consumers(), 0U);
    EXPECT_EQ(stream("$MQTT_sess").messages.size(), 0U);
  }
}

TEST_F(mqtt_timers, the_delayed_wills_of_one_account_leave_memory_for_other_accounts) {
  constexpr std::size_t free_bytes = 6'000'000;
  constexpr std::size_t devices = 120;
  const std::string will(60'000, 'x');
  visit(0, {"first", 1});
  const std::size_t limit = heap_bytes() + free_bytes;
  stored_stream& published = stream("$MQTT_rmsgs");
  for (std::size_t i = 0; i < devices; ++i) {
    // The engine shares the heap of this process, and keeps each will in a session record.
    published.messages.clear();
    std::size_t stored = 0;
    for (const auto& [sequence, each] : stream("$MQTT_sess").messages)
      stored += each.payload.size();
    sim[0].reload([=](broker::options& rules) { rules.heap_bytes_max = 2 * (limit + stored); });
    visit(0, {std::to_string(i), 60, "t", will});
  }
  const std::size_t delayed_bytes = (devices - published.last_sequence) * will.size();
  EXPECT_LE(delayed_bytes, free_bytes / 2);
  EXPECT_GE(delayed_bytes, free_bytes / 4);
  visit(0, {"other", 60, "t", will, "B"});
  EXPECT_EQ(stream("$MQTT_rmsgs", "B").last_sequence, 0U);
  sim.run(70s);
  EXPECT_EQ(published.last_sequence, devices);
  EXPECT_EQ(stream("$MQTT_rmsgs", "B").last_sequence, 1U);
  EXPECT_EQ(engine.consumers(), 0U);
}

}  // namespace

}  // namespace wirebird::simulator
