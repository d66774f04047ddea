#include "dataplane/mqtt/mqtt_session.hh"
#include "tests/mqtt/unit/fake_broker.hh"

namespace wirebird::mqtt::test {
namespace {

using namespace std::string_literals;

std::string field(const std::string& text) {
  return std::string{'\0', static_cast<char>(text.size())} + text;
}
std::string packet(unsigned first, const std::string& body) {
  return std::string{static_cast<char>(first), static_cast<char>(body.size())} + body;
}
std::string connack(bool has_session) {
  return connack_packet(version::v3_1_1, has_session, {});
}
std::string publish(publish_flags flags, std::uint16_t id, std::string_view payload) {
  std::string bytes;
  append_publish(bytes, flags, id, "t", payload);
  return bytes;
}

/// An MQTT 3.1.1 client with the ID `device` and the will `gone`.
struct device {
  device(mqtt_service& service, fake_worker& worker, bool is_clean) {
    auto made = std::make_unique<fake_port>(worker);
    port = made.get();
    dialect = service.accept(std::move(made));
    port->dialect = dialect.get();
    const std::string level_flags_keep_alive{4, static_cast<char>(is_clean ? 6 : 4), 0, 60};
    first_answer = send(packet(0x10, field("MQTT") + level_flags_keep_alive + field("device") +
                                         field("will") + field("gone")));
  }

  /// returns: what the server has sent since the last call.
  std::string send(const std::string& bytes = {}, duration wait = 10ms) const {
    port->input += bytes;
    port->read();
    port->worker.run(wait);
    return std::exchange(port->output, {});
  }
  std::string subscribe(char qos, const std::string& filter = "t") const {
    return send(packet(0x82, "\0\1"s + field(filter) + qos));
  }

  fake_port* port;
  std::unique_ptr<broker::client_dialect> dialect;
  std::string first_answer;
};

struct sessions : testing::Test {
  device connect(bool is_clean = true) { return {service, worker, is_clean}; }
  /// The only consumer delivers the message with this sequence.
  void deliver(unsigned sequence, std::string_view payload, unsigned deliveries = 1) {
    const auto& [name, subject] = *worker.jetstream.consumers.begin();
    const std::string reply = "$JS.ACK.$MQTT_msgs." + name + "." + std::to_string(deliveries) +
                              "." + std::to_string(sequence) + ".1.1.0";
    worker.route({subject, payload, publish_headers(1), reply}, nullptr, "$MQTT.msgs.t");
  }
  /// The fan-out offers the live copy. returns: whether the session has taken it.
  bool offer(const device& to, std::string_view payload, bool is_forwarded) {
    const std::string_view headers =
        is_forwarded ? "NATS/1.0\r\nNmqtt-Pub: 1\r\n\r\n" : publish_headers(1);
    worker.is_in_fanout = true;
    const bool is_taken =
        to.dialect->offer({{"t", {"t", payload, headers}}, 1, 0, !is_forwarded, false, false});
    worker.is_in_fanout = false;
    return is_taken;
  }
  std::size_t count(std::string_view filter) const { return worker.jetstream.find(filter).size(); }
  /// returns: how often the server has restarted `ack_wait` for this sequence.
  std::ptrdiff_t extensions_of(unsigned sequence) const {
    const std::string end =
        "." + std::to_string(sequence) + ".1.1.0 " + std::string(progress_report);
    return std::ranges::count_if(worker.jetstream.acknowledgements,
                                 [&end](const std::string& each) { return each.ends_with(end); });
  }

  fake_worker worker;
  mqtt_service service{worker};
};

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

TEST_F(sessions, skipped_jobs_that_other_members_take_over_leave_the_window) {
  worker.settings->max_ack_pending = 64;
  const device client = connect(false);
  client.subscribe(1, "$share/g/t");
  for (std::uint16_t id = 1; id <= 40; ++id) {
    deliver(id, "job");
    ASSERT_EQ(client.send(), publish({1}, id, "job"));
    if (id % 2 == 0) client.send(ack_packet(packet_type::puback, id), 20s);
  }
}

/// A member of a group that has more jobs than it may hold.
struct busy_group : sessions {
  busy_group() {
    client.subscribe(1, "$share/g/t");
    for (unsigned sequence = 1; sequence <= 1500; ++sequence) deliver(sequence, "job");
  }

  /// returns: how many jobs the client holds after it has acknowledged so many at once, and waited.
  std::size_t held_after(std::size_t count, duration wait = 100ms) {
    std::string packets;
    for (; count > 0; --count) packets += ack_packet(packet_type::puback, ++acknowledged);
    received += client.send(packets, wait).size() / publish({1}, 1, "job").size();
    return received - acknowledged;
  }

  const device client = connect(false);
  std::size_t received = 0;
  std::uint16_t acknowledged = 0;
};

TEST_F(busy_group, a_member_that_works_steadily_leaves_the_backlog_to_later_ones) {
  EXPECT_EQ(held_after(0, 5s), 64U);
  for (int i = 0; i < 200; ++i) ASSERT_EQ(held_after(1, 50ms), 64U);
}

TEST_F(busy_group, the_window_follows_the_batches_of_a_member) {
  EXPECT_EQ(held_after(0), 64U);
  EXPECT_EQ(held_after(64, 2s), 256U);
  EXPECT_EQ(held_after(256, 2s), 512U);
  for (int i = 0; i < 50; ++i) held_after(10, 500ms);
  EXPECT_EQ(held_after(10), 64U) << "the member has become slow";
}

TEST_F(busy_group, a_member_that_awaits_a_larger_batch_gets_it_when_a_job_is_repeated) {
  EXPECT_EQ(held_after(0), 64U);
  deliver(1, "job", 2);
  EXPECT_EQ(held_after(0), 512U + 1);
}

TEST_F(busy_group, the_window_of_a_member_grows_as_the_others_leave) {
  std::vector<std::string>& others = worker.announced["members"];
  for (int i = 0; i < 40; ++i) others.push_back("store." + std::to_string(i) + ".0");
  held_after(0);
  held_after(64);
  held_after(64);
  for (const auto& [count, window] : {std::pair(40U, 64U), {6U, 128U}, {1U, 341U}, {0U, 512U}}) {
    others.resize(count);
    EXPECT_EQ(held_after(0), window);
  }
}

TEST_F(busy_group, beside_a_hung_member_the_window_is_half_of_the_rest) {
  worker.announced["members"] = {"store.1.512"};
  EXPECT_EQ(held_after(0), 64U);
  EXPECT_EQ(held_after(64), 256U);
  EXPECT_EQ(held_after(256), 256U);
}

TEST_F(sessions, passes_between_members_do_not_use_up_ack_wait) {
  /// Returns each job to its sender, with its age or, like release 0.3.0, without.
  struct busy_member final : broker::local_client::listener {
    void on_message(std::uint64_t, const internal_message& job) override {
      const envelope passed = *read_envelope(job.subject);
      const std::string_view tag =
          keeps_age ? passed.tag : passed.tag.substr(0, passed.tag.find('-'));
      const kept_message kept({passed.subject, job.payload, job.headers, passed.reply});
      store->worker.after(delay, [this, kept, text = std::string(tag)] {
        store->post({store->id(), stored_envelope, text}, kept.view());
      });
      ++passes;
    }
    mqtt_store* store = nullptr;
    bool keeps_age = true;
    duration delay{};
    int passes = 0;
  } other;
  worker.settings->max_ack_pending = 2;
  const device client = connect(false);
  client.subscribe(1, "$share/g/t");
  other.store = &service.store_of(0);
  const auto connection = worker.make_client(other);
  connection->subscribe("$MQTT.JSA.other.>", 1, {});
  const std::uint64_t listener = worker.sid_of(worker.jetstream.consumers.begin()->second);
  worker.announced["idle"] = {"other." + std::to_string(listener)};
  deliver(1, "fills the window");
  deliver(2, "passed");
  worker.run(10s);
  const std::ptrdiff_t extensions = extensions_of(2);
  EXPECT_GE(extensions, 10);
  EXPECT_LT(extensions, other.passes / 4);
  other.keeps_age = false;
  worker.run(2s);
  EXPECT_GT(extensions_of(2), extensions);
  other.keeps_age = true;
  other.delay = 5s;
  worker.jetstream.acknowledgements.clear();
  worker.run(26s);
  EXPECT_GE(extensions_of(2), 5) << "the time on the way counts too";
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
