#include "tests/mqtt/unit/sessions.hh"

namespace wirebird::mqtt::test {
namespace {

TEST_F(sessions, connack_waits_for_the_record) {
  worker.is_stopped = true;
  const device client = connect();
  EXPECT_EQ(client.first_answer, "");
  worker.is_stopped = false;
  worker.release_requests();
  EXPECT_EQ(client.send(), connack(false));
  EXPECT_EQ(count("$MQTT.sess.*"), 1U);
}

TEST_F(sessions, a_persistent_session_keeps_its_subscription_and_its_consumer) {
  const device first = connect(false);
  EXPECT_EQ(first.subscribe(1), packet(0x90, "\0\1\1"s));
  first.send(packet(0xe0, ""));
  const auto consumers = worker.jetstream.consumers;
  const device second = connect(false);
  EXPECT_EQ(second.first_answer, connack(true));
  EXPECT_TRUE(second.port->is_subscribed("t"));
  EXPECT_EQ(worker.jetstream.consumers, consumers);
  deliver(7, "kept");
  EXPECT_EQ(second.send(), publish({1}, 1, "kept"));
  EXPECT_TRUE(worker.published.empty()) << "DISCONNECT discards the will";
}

TEST_F(sessions, a_clean_session_leaves_only_its_will_and_a_shutdown_waits_for_that) {
  const device client = connect();
  client.subscribe(1);
  ASSERT_EQ(worker.jetstream.consumers.size(), 1U);
  client.port->close(close_reason::read_error, {});
  EXPECT_EQ(worker.shutdown_holds, 1U);
  worker.run(10ms);
  ASSERT_EQ(worker.published.size(), 1U);
  EXPECT_EQ(worker.published[0].payload, "gone");
  EXPECT_TRUE(worker.jetstream.consumers.empty());
  EXPECT_EQ(count(">"), 0U);
  EXPECT_EQ(worker.shutdown_holds, 0U);
}

TEST_F(sessions, a_second_connection_takes_the_session_over) {
  const device first = connect(false);
  const device second = connect(false);
  EXPECT_EQ(first.port->closed_for, close_reason::duplicate_client_id);
  EXPECT_EQ(second.first_answer, connack(true));
  EXPECT_EQ(worker.counts.mqtt_takeovers.value(), 1U);
}

TEST_F(sessions, answers_keep_their_order_but_an_overdue_pingresp_overtakes) {
  const device client = connect();
  worker.is_stopped = true;
  EXPECT_EQ(client.send(publish({1}, 1, "a") + publish({1}, 2, "b") + packet(0xc0, "")), "");
  EXPECT_EQ(client.send({}, 250ms), pingresp_packet);
  std::ranges::reverse(worker.held);
  worker.release_requests();
  EXPECT_EQ(client.send(), ack_packet(packet_type::puback, 1) + ack_packet(packet_type::puback, 2));
}

TEST_F(sessions, a_message_that_is_not_stored_is_not_acknowledged) {
  const device client = connect();
  worker.is_stopped = true;
  EXPECT_EQ(client.send(publish({1}, 1, "a"), 6s), "");
  EXPECT_EQ(client.port->closed_for, close_reason::storage_failure);
}

TEST_F(sessions, a_repeated_message_with_qos_2_is_published_once_after_its_pubrel) {
  const device client = connect();
  for (const bool is_duplicate : {false, true})
    EXPECT_EQ(client.send(publish({2, false, is_duplicate}, 5, "a")),
              ack_packet(packet_type::pubrec, 5));
  EXPECT_TRUE(worker.published.empty());
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(client.send(ack_packet(packet_type::pubrel, 5)), ack_packet(packet_type::pubcomp, 5));
  EXPECT_EQ(worker.published.size(), 1U);
  EXPECT_EQ(count("$MQTT.msgs.t"), 1U);
  EXPECT_EQ(count("$MQTT.qos2.>"), 0U);
}

TEST_F(sessions, a_subscription_with_a_consumer_gets_only_the_stored_copy) {
  const device client = connect();
  client.subscribe(1);
  EXPECT_TRUE(offer(client, "a", false));
  deliver(7, "a");
  EXPECT_EQ(client.send({}, 10s), publish({1}, 1, "a"));
  deliver(7, "a", 2);
  EXPECT_EQ(client.send(), publish({1, false, true}, 1, "a"));
  EXPECT_TRUE(worker.jetstream.acknowledgements.empty());
  client.send(ack_packet(packet_type::puback, 1));
  EXPECT_EQ(worker.jetstream.acknowledgements.size(), 1U);
}

TEST_F(sessions, ack_wait_is_extended_only_behind_the_last_acknowledged_message) {
  const device client = connect();
  client.subscribe(1);
  for (unsigned sequence = 1; sequence <= 30; ++sequence) deliver(sequence, "job");
  for (std::uint16_t id = 2; id < 30; ++id)
    if (id != 4) client.send(ack_packet(packet_type::puback, id), 5s);
  EXPECT_EQ(extensions_of(1), 0);
  EXPECT_EQ(extensions_of(4), 1) << "it had waited for 10 s before the client came to it";
  EXPECT_GE(extensions_of(30), 135s / worker.settings->ack_wait);
}

TEST_F(sessions, a_forwarded_message_arrives_once_whichever_copy_comes) {
  const device client = connect();
  client.subscribe(1);
  deliver(7, "stored first");
  EXPECT_TRUE(offer(client, "stored first", true));
  EXPECT_EQ(client.send({}, 10s), publish({1}, 1, "stored first"));
  EXPECT_TRUE(offer(client, "live first", true));
  deliver(8, "live first");
  EXPECT_EQ(client.send({}, 10s), publish({1}, 2, "live first"));
  EXPECT_TRUE(offer(client, "only live", true));
  EXPECT_EQ(client.send({}, 10s), publish({}, 0, "only live"));
}

TEST_F(sessions, many_stored_copies_can_precede_their_live_copies) {
  const device client = connect();
  client.subscribe(1);
  const auto count_stored = [this](int first, int end) {
    const auto session = service.store_of(0).sessions.begin()->second;
    for (int each = first; each < end; ++each)
      session->consumers.count_copy("t", copy_event::delivered, {"t", std::to_string(each)});
  };
  const std::size_t idle_bytes = worker.charged_bytes();
  count_stored(0, 20'000);
  EXPECT_GT(worker.charged_bytes(), idle_bytes);
  EXPECT_TRUE(offer(client, "0", true));
  EXPECT_EQ(client.send({}, 50s), "");
  EXPECT_EQ(worker.charged_bytes(), idle_bytes);
  EXPECT_EQ(worker.counts.mqtt_copy_checks_dropped.value(), 0U);

  count_stored(0, 1000);
  worker.has_memory = false;
  count_stored(1000, 3000);
  EXPECT_EQ(worker.charged_bytes(), idle_bytes);
  EXPECT_GE(worker.counts.mqtt_copy_checks_dropped.value(), 3000U - 32);
}

TEST_F(sessions, only_a_lack_of_memory_ends_the_catch_up_of_retained_messages) {
  const device client = connect();
  const std::size_t idle_bytes = worker.charged_bytes();
  retained_catch_up catch_up(*service.store_of(0).sessions.begin()->second);
  constexpr std::uint64_t topics = 120'000;
  for (std::uint64_t each = 1; each <= topics; ++each) catch_up.on_loaded(each);
  EXPECT_GT(worker.charged_bytes(), idle_bytes + topics * sizeof(topics));
  EXPECT_EQ(worker.counts.mqtt_catch_ups_dropped.value(), 0U);
  worker.has_memory = false;
  for (const char* const topic : {"a", "b"}) catch_up.on_delivered(topic);
  EXPECT_EQ(worker.charged_bytes(), idle_bytes);
  EXPECT_EQ(worker.counts.mqtt_catch_ups_dropped.value(), 1U);
}

TEST_F(sessions, a_new_subscription_gets_the_retained_message) {
  const device client = connect();
  client.send(publish({0, true}, 0, "on"));
  EXPECT_EQ(client.subscribe(0), packet(0x90, "\0\1\0"s) + publish({0, true}, 0, "on"));
}

/// The sanitizers would report a call into the freed client.
TEST_F(sessions, the_end_of_a_client_cancels_its_lookup_of_retained_messages) {
  device client = connect();
  client.send(publish({0, true}, 0, "on"));
  worker.is_stopped = true;
  client.subscribe(0);
  const std::vector<kept_message> lookup = std::exchange(worker.held, {});
  ASSERT_FALSE(lookup.empty());
  worker.is_stopped = false;
  const std::weak_ptr session = service.store_of(0).sessions.begin()->second;
  client.port->close(close_reason::read_error, {});
  client.dialect.reset();
  worker.run(10ms);
  worker.held = lookup;
  worker.release_requests();
  worker.run(10ms);
  EXPECT_TRUE(session.expired());
}

/// The broker keeps the permits of each importer apart, and finds its account in the headers.
TEST_F(sessions, the_permit_for_a_response_names_the_importer) {
  auto made = std::make_unique<fake_port>(worker);
  fake_port& port = *made;
  const auto dialect = service.accept(std::move(made));
  port.dialect = dialect.get();
  const std::string level_flags_keep_alive_properties{5, 2, 0, 60, 0};
  port.input = packet(0x10, field("MQTT") + level_flags_keep_alive_properties + field("device")) +
               packet(0x82, "\0\1\0"s + field("t") + '\0');
  port.read();
  worker.run(20ms);
  ASSERT_TRUE(port.is_subscribed("t"));
  const std::string headers = "NATS/1.0\r\nNats-Request-Info: {\"acc\":\"A\"}\r\n\r\n";
  std::string packets;
  dialect->encode({"t", {"t", "question", headers, "_R_.1"}}, packets);
  EXPECT_EQ(port.permits["_R_.1"], headers);
}

TEST_F(sessions, only_a_client_without_a_keep_alive_gets_the_probes_of_tcp) {
  EXPECT_FALSE(connect().port->uses_keepalive);
  auto owned = std::make_unique<fake_port>(worker);
  fake_port& port = *owned;
  const auto dialect = service.accept(std::move(owned));
  port.dialect = dialect.get();
  const std::string level_flags_keep_alive{4, 2, 0, 0};
  port.input = packet(0x10, field("MQTT") + level_flags_keep_alive + field("other"));
  port.read();
  worker.run(20ms);
  EXPECT_TRUE(port.uses_keepalive);
}

TEST_F(sessions, a_silent_client_is_closed_after_one_and_a_half_intervals) {
  const device client = connect();
  worker.run(89s);
  EXPECT_TRUE(client.port->is_open());
  worker.run(2s);
  EXPECT_EQ(client.port->closed_for, close_reason::stale_connection);
}

}  // namespace
}  // namespace wirebird::mqtt::test
