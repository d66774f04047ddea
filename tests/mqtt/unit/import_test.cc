#include "tests/mqtt/unit/fake_broker.hh"

namespace wirebird::mqtt::test {
namespace {

struct importer : testing::Test {
  importer() {
    respond("$JS.API.INFO", R"({"limits":{"max_storage":-1}})");
    queue.on_login();
  }

  void respond(const std::string& subject, const std::optional<std::string>& response) {
    jetstream.fixed_responses[subject] = [response] { return response; };
  }
  /// Adds a message of about 1000 bytes for each letter.
  void add(std::string_view letters, const std::string& subject = "$MQTT.msgs.t") {
    for (const char each : letters) {
      const std::string headers = stored_headers({}, has_ids ? worker.unique_text() : "");
      queue.add({kept_message(internal_message{subject, std::string(900, each), headers}),
                 {},
                 [this, each](const api_response& outcome) {
                   if (!outcome.failed()) acknowledged += each;
                 },
                 has_ids});
    }
    worker.run();
  }
  std::string stored() const {
    std::string letters;
    for (const stream_message& each : jetstream.find(">")) letters += each.payload.front();
    return letters;
  }
  std::string sent_with_qos_0() const {
    std::string letters;
    for (const kept_message& each : worker.published) letters += each.payload.front();
    return letters;
  }
  /// The stream has three replicas, and the reported usage never follows its size.
  void expect_five_messages_to_fit(const std::string& account) {
    respond("$JS.API.INFO", account);
    jetstream.fixed_responses[stream_info] = [this] {
      return R"({"config":{"num_replicas":3},"state":)" +
             object_of("bytes", 1000 * jetstream.messages.size()) + "}";
    };
    add("abcdefg");
    EXPECT_EQ(stored(), "abcde");
    EXPECT_EQ(sent_with_qos_0(), "fg");
    EXPECT_EQ(worker.counts.mqtt_imports_unstored.value(), 2U);
    EXPECT_EQ(worker.counts.mqtt_storage_errors.value(), 2U);
    jetstream.messages.clear();
    worker.run(1s);
    add("h");
    EXPECT_EQ(stored(), "h");
  }

  const std::string stream_info = "$JS.API.STREAM.INFO.$MQTT_msgs";
  fake_worker worker;
  fake_jetstream& jetstream = worker.jetstream;
  mqtt_service service{worker};
  import_queue& queue = service.store_of(0).imports;
  std::string acknowledged;
  bool has_ids = true;
};

TEST_F(importer, an_election_delays_the_acknowledgements_and_keeps_the_order) {
  add("a");
  jetstream.has_leader = false;
  add("bc");
  worker.run(18s);
  EXPECT_TRUE(queue.accepts("$MQTT.msgs.t"));
  EXPECT_EQ(acknowledged, "a");
  jetstream.has_leader = true;
  add("d");
  worker.run(1s);
  EXPECT_EQ(stored(), "abcd");
  EXPECT_EQ(acknowledged, "abcd");
  EXPECT_EQ(sent_with_qos_0(), "");
  EXPECT_EQ(worker.shutdown_holds, 0U);
}

TEST_F(importer, a_lost_write_is_not_overtaken_and_a_lost_response_doubles_nothing) {
  add("a");
  worker.is_stopped = true;
  add("bc");
  jetstream.handle(std::exchange(worker.held, {}).front());
  worker.is_stopped = false;
  add("d");
  worker.run(1s);
  EXPECT_EQ(stored(), "abcd");
  EXPECT_EQ(acknowledged, "abcd");
}

TEST_F(importer, an_unanswered_write_without_an_id_is_not_repeated) {
  has_ids = false;
  add("a");
  worker.is_stopped = true;
  add("b");
  jetstream.handle(std::exchange(worker.held, {}).front());
  worker.is_stopped = false;
  worker.run(6s);
  EXPECT_EQ(stored(), "ab");
  EXPECT_EQ(acknowledged, "ab");
}

TEST_F(importer, a_long_outage_is_counted_and_logged_and_delays_publishers_once) {
  add("a");
  jetstream.has_leader = false;
  add("bc");
  worker.run(21s);
  EXPECT_EQ(acknowledged, "abc");
  EXPECT_EQ(sent_with_qos_0(), "bc");
  EXPECT_FALSE(queue.accepts("$MQTT.msgs.t"));
  EXPECT_EQ(worker.counts.mqtt_imports_abandoned.value(), 3U);
  EXPECT_EQ(worker.counts.mqtt_storage_errors.value(), 3U);
  EXPECT_EQ(worker.logged.size(), 1U);
  jetstream.has_leader = true;
  worker.run(1s);
  EXPECT_TRUE(queue.accepts("$MQTT.msgs.t"));
}

TEST_F(importer, a_missing_stream_delays_no_publisher_and_is_no_error) {
  jetstream.has_leader = false;
  respond(stream_info, R"({"error":{"err_code":10059}})");
  add("a");
  EXPECT_EQ(acknowledged, "a");
  EXPECT_FALSE(queue.accepts("$MQTT.msgs.t"));
  EXPECT_EQ(worker.counts.mqtt_storage_errors.value(), 0U);
  worker.route({"$MQTT.JSA.other.SP.device.1", R"({"seq":1})"});
  EXPECT_TRUE(queue.accepts("$MQTT.msgs.t")) << "a login has created the stream";
}

TEST_F(importer, a_stream_that_may_not_exist_gets_its_copies_without_holding_publishers) {
  jetstream.has_leader = false;
  add("a");
  worker.run(300ms);
  add("b");
  EXPECT_EQ(acknowledged, "ab");
  jetstream.has_leader = true;
  worker.run(1s);
  EXPECT_EQ(stored(), "ab");
  EXPECT_EQ(acknowledged, "ab");
}

TEST_F(importer, a_refused_or_dropped_subject_is_no_outage) {
  worker.routes.exports.deny = {{"$MQTT.msgs.dropped", ""}};
  respond("$MQTT.msgs.refused", R"({"error":{"code":403}})");
  respond("$MQTT.msgs.dropped", std::nullopt);
  add("a", "$MQTT.msgs.refused");
  EXPECT_EQ(acknowledged, "a");
  add("b", "$MQTT.msgs.dropped");
  add("c");
  worker.run(200ms);
  EXPECT_EQ(sent_with_qos_0(), "ab");
  EXPECT_EQ(stored(), "c");
  EXPECT_FALSE(queue.accepts("$MQTT.msgs.dropped"));
  respond("$MQTT.msgs.another", std::nullopt);
  add("d", "$MQTT.msgs.another");
  EXPECT_EQ(acknowledged, "abcd");
  EXPECT_TRUE(queue.accepts("$MQTT.msgs.t"));
}

TEST_F(importer, a_busy_leader_may_ignore_writes_that_no_rule_denies) {
  worker.routes.exports.deny = {{"other.>", ""}};
  add("a");
  respond("$MQTT.msgs.t", std::nullopt);
  add("bc");
  worker.run(3s);
  jetstream.fixed_responses.erase("$MQTT.msgs.t");
  worker.run(1s);
  EXPECT_EQ(stored(), "abc");
  EXPECT_EQ(sent_with_qos_0(), "");
}

TEST_F(importer, each_new_leader_may_ignore_writes_again) {
  add("a");
  jetstream.fixed_responses[stream_info] = [this] {
    const auto term = worker.now.time_since_epoch() / 2s;
    return R"({"cluster":)" + object_of("leader", "n1", "leader_since", std::to_string(term)) + "}";
  };
  respond("$MQTT.msgs.t", std::nullopt);
  add("b");
  worker.run(15s);
  jetstream.fixed_responses.erase("$MQTT.msgs.t");
  worker.run(1s);
  EXPECT_EQ(stored(), "ab");
}

TEST_F(importer, a_leader_whose_interest_is_late_is_awaited) {
  add("a");
  jetstream.has_leader = false;
  respond(stream_info, R"({"cluster":{"leader":"n2"}})");
  add("b");
  worker.run(15s);
  jetstream.has_leader = true;
  worker.run(1s);
  EXPECT_EQ(stored(), "ab");
}

TEST_F(importer, the_rules_of_another_server_delay_publishers_only_once) {
  add("a");
  respond("$MQTT.msgs.dropped", std::nullopt);
  add("b", "$MQTT.msgs.dropped");
  worker.run(6s);
  EXPECT_EQ(sent_with_qos_0(), "b");
  worker.run(1min);
  add("c", "$MQTT.msgs.dropped");
  EXPECT_EQ(acknowledged, "abc");
  EXPECT_TRUE(queue.accepts("$MQTT.msgs.t"));
}

TEST_F(importer, a_full_queue_pauses_publishers_but_not_the_accounts_own_clients) {
  add("a");
  worker.is_stopped = true;
  add(std::string(7000, 'a'));
  ASSERT_TRUE(queue.is_busy());
  bool is_free = false;
  queue.when_free([&] { is_free = true; });
  worker.run(2s);
  EXPECT_FALSE(is_free);
  EXPECT_FALSE(service.store_of(0).is_busy());
  worker.run(20s);
  EXPECT_TRUE(is_free);
}

TEST_F(importer, a_shutdown_neither_waits_for_an_election_nor_acknowledges_the_message) {
  add("a");
  jetstream.has_leader = false;
  add("b");
  service.prepare_shutdown(2s);
  worker.run(2500ms);
  EXPECT_EQ(worker.shutdown_holds, 0U);
  EXPECT_EQ(acknowledged, "a");
  EXPECT_EQ(worker.counts.mqtt_imports_abandoned.value(), 1U);
}

TEST_F(importer, an_unknown_quota_admits_no_burst) {
  respond("$JS.API.INFO", R"({"error":{"err_code":10008}})");
  add(std::string(100, 'a'));
  worker.run(10s);
  EXPECT_LT(stored().size(), 70U);
  respond("$JS.API.INFO", "{}");
  worker.run(2s);
  EXPECT_EQ(stored().size(), 100U);
}

TEST_F(importer, the_limit_of_an_account_counts_each_replica) {
  expect_five_messages_to_fit(R"({"storage":3000,"limits":{"max_storage":24000}})");
}

TEST_F(importer, the_limit_of_a_tier_counts_one_replica) {
  expect_five_messages_to_fit(R"({"tiers":{"R3":{"storage":3000,"limits":{"max_storage":8000}}}})");
}

}  // namespace
}  // namespace wirebird::mqtt::test
