#include "protocol/mqtt/ledger.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/mqtt/topics.hh"

#include <gtest/gtest.h>

namespace wirebird::protocol::mqtt {
namespace {

using namespace std::literals;

std::string field(std::string_view text) {
  return std::string{'\0', static_cast<char>(text.size())}.append(text);
}

std::string connect_body(char flags, std::initializer_list<std::string_view> fields,
                         char level = 4) {
  std::string body = field("MQTT").append({level, flags, '\1', '\2'});
  for (const std::string_view each : fields) body += field(each);
  return body;
}

TEST(mqtt_packets, lengths_are_read_as_written_at_each_boundary) {
  for (const std::size_t size : {3U, 127U, 128U, 16383U, 16384U, 2097151U, 2097152U, 268435455U}) {
    std::string front;
    append_publish_front(front, {}, 0, "a", size - 3);
    EXPECT_EQ(read_fixed_header(front).body_size, size);
    EXPECT_EQ(read_fixed_header(front).size, front.size() - 3);
    EXPECT_EQ(read_fixed_header(front.substr(0, front.size() - 4)).size, 0);
  }
}

TEST(mqtt_packets, invalid_types_flags_and_lengths_are_errors) {
  for (const auto header : {"\0"sv, "\xf0"sv, "\x20"sv, "\x11"sv, "\x60"sv, "\x80"sv, "\x40\3"sv,
                            "\xc0\1"sv, "\x30\xff\xff\xff\xff"sv})
    EXPECT_NE(read_fixed_header(header).error, "");
  EXPECT_NE(read_publish(6, "\0\1a\0\1"sv).error, "");
  EXPECT_NE(read_publish(2, "\0\1a\0\0"sv).error, "");
  EXPECT_NE(read_publish(2, "\0\1a\1"sv).error, "");
  EXPECT_NE(read_publish(0, "\0\2a"sv).error, "");
  for (const auto body : {""sv, "\0\1"sv, "\0\0\0\1a\0"sv, "\0\1\0\1a"sv, "\0\1\0\1a\3"sv,
                          "\0\1\0\0\0"sv, "\0\1\0\1\xff\0"sv})
    EXPECT_NE(read_filters(packet_type::subscribe, body).error, "");
}

TEST(mqtt_packets, connect_needs_exactly_its_fields) {
  const std::string body = connect_body('\xee', {"id", "topic", "gone", "ann", "secret"});
  const connect_packet packet = read_connect(body);
  ASSERT_TRUE(packet.will) << packet.error;
  EXPECT_EQ(std::tuple(packet.client_id, packet.will->topic, packet.will->payload, packet.user,
                       packet.password),
            std::tuple("id", "topic", "gone", "ann", "secret"));
  EXPECT_EQ(packet.keep_alive_seconds, 258);
  EXPECT_EQ(packet.will->flags.bits(), 3U);
  for (std::size_t size = 0; size < body.size(); ++size)
    EXPECT_NE(read_connect(body.substr(0, size)).error, "");
  EXPECT_NE(read_connect(body + "x").error, "");
  EXPECT_EQ(describe(std::string{'\x10', static_cast<char>(body.size())}.append(body)),
            "[CONNECT clientID=id]");
}

TEST(mqtt_packets, some_errors_of_connect_have_a_code) {
  using enum reason_code;
  EXPECT_EQ(read_connect(connect_body(2, {}, 6)).error_code, unsupported_version);
  for (const char* const id : {"", "a\r\nPUB", "\xff"})
    EXPECT_EQ(read_connect(connect_body(0, {id})).error_code, invalid_client_id);
  EXPECT_EQ(read_connect(connect_body('\x82', {"a", "\xff"})).error_code, bad_credentials);
}

TEST(mqtt_topics, are_spelt_as_by_nats_server) {
  std::string text;
  for (const auto& [topic, subject] : {std::pair{"a/b", "a.b"},
                                       {"/", "/./"},
                                       {"/a", "/.a"},
                                       {"a/", "a./"},
                                       {"a//b", "a./.b"},
                                       {"a///", "a./././"},
                                       {" /. ./.%20", "/%20.///%20//.//%20"},
                                       {"a.b/.", "a//b.//"}}) {
    EXPECT_TRUE(subject_of_topic(topic, text));
    EXPECT_EQ(text, subject);
    topic_of_subject(subject, text);
    EXPECT_EQ(text, topic);
  }
  for (const auto topic : {""sv, "a\tb"sv, "a\n"sv, "+"sv, "a/#"sv, "\0"sv, "\x7f"sv, "\xc0\x80"sv})
    EXPECT_FALSE(subject_of_topic(topic, text));
  EXPECT_EQ(subject_of_filter("+/a/#"), "*.a.>");
  EXPECT_EQ(subject_of_filter("#/a"), "");
  EXPECT_TRUE(is_hidden_from("* fwc", "$a"));
  EXPECT_FALSE(is_hidden_from("$a.>", "$a.b"));
}

TEST(mqtt_topics, sparkplug) {
  EXPECT_EQ(sparkplug_kind_of("spBv1//0.g.DBIRTH.n.d"), sparkplug_kind::birth);
  EXPECT_EQ(sparkplug_kind_of("spBv1//0.g.NDEATH.n"), sparkplug_kind::death);
  EXPECT_EQ(sparkplug_kind_of("spBv1//0.g.NDEATH"), sparkplug_kind::none);
  EXPECT_EQ(with_timestamp("\x12\1x\x08\1\x18\2", 300), "\x12\1x\x08\xac\2\x18\2");
  EXPECT_EQ(with_timestamp("\x18\2", 1), "\x18\2\x08\1");
  EXPECT_EQ(with_timestamp("\x12\5x", 1), "\x12\5x");
}

TEST(mqtt_records, a_session_keeps_unknown_settings_and_drops_unsafe_entries) {
  const auto found = read_session(R"({"id":"a","subs":{"a.\u003e":1,"a b":1},"cons":{"x":null,
      "y":{"durable_name":"y","deliver_subject":"secret"},
      "z":{"durable_name":"z","deliver_subject":"$MQTT.sub.z","more":["}\""]}}})");
  ASSERT_TRUE(found);
  EXPECT_EQ(session_json(*found, "o"),
            R"({"origin":"o","id":"a","subs":{"a.\u003e":1},"cons":{)"
            R"("z":{"durable_name":"z","deliver_subject":"$MQTT.sub.z","more":["}\""]}}})");
}

TEST(mqtt_records, both_forms_of_an_ack_subject) {
  for (const char* const subject : {"$JS.ACK.s.c.2.7.9.55.0", "$JS.ACK.d.h.s.c.2.7.9.55.0.x"}) {
    const delivery_info info = read_ack_subject(subject).value_or(delivery_info{});
    EXPECT_EQ(std::tuple(info.deliveries, info.sequence, info.time), std::tuple(2U, 7U, 55U));
  }
  EXPECT_FALSE(read_ack_subject("$JS.ACK.s.c"));
}

TEST(mqtt_ledger, knows_identifiers_and_received_messages_after_a_restart) {
  delivery_ledger before;
  for (const std::uint64_t sequence : {5U, 6U, 8U})
    EXPECT_NE(before.add({"c", {1, sequence, 9}, 2}), 0);
  before.release(1);
  before.erase(1);
  before.release(3);
  delivery_ledger after = delivery_ledger::read(before.text(false));
  for (std::uint64_t sequence = 4; sequence < 10; ++sequence)
    EXPECT_EQ(after.was_received("c", {2, sequence, 9}), sequence == 5 || sequence == 8);
  EXPECT_FALSE(after.was_received("c", {1, 5, 10})) << "a newer message with an old sequence";
  EXPECT_EQ(after.id_of("c", 6), 2);
  EXPECT_EQ(after.entries().at(3).at, delivery_ledger::stage::released);
  EXPECT_EQ(after.add({}), 4);
}

TEST(mqtt_ledger, stays_bounded_and_never_reuses_an_open_identifier) {
  delivery_ledger ledger;
  ASSERT_EQ(ledger.add({}), 1);
  for (std::uint64_t sequence = 2; sequence < 140'000; sequence += 2) {
    const std::uint16_t id = ledger.add({"c", {1, sequence, 1}, 2});
    ASSERT_GT(id, 1);
    ledger.release(id);
    ledger.erase(id);
  }
  EXPECT_LT(ledger.text(false).size(), 10'000U);
  EXPECT_TRUE(ledger.take_wants_floor("c"));
  ledger.set_floor("c", 139'990);
  EXPECT_LT(ledger.text(false).size(), 100U);
}

TEST(mqtt_responses, the_spelling_of_an_acknowledgement_does_not_matter) {
  for (const std::string json :
       {R"({"stream":"$MQTT_msgs","seq":7})", R"({"stream":"s","domain":"hub","seq":7})",
        R"({"stream":"s","domain":"a\u0026b","seq":7})", R"({"stream":"s","seq":-7})",
        R"({"stream":"s","seq":7,"duplicate":true})", R"({"stream":"s","seq":})",
        R"({"stream":"s","seq":)", R"({"stream":"s","seq":99999999999999999999})"}) {
    const auto fields = [](const api_response& of) {
      return std::tuple(of.error, of.sequence, of.domain, of.is_duplicate);
    };
    EXPECT_EQ(fields(read_response({}, json)), fields(read_response({}, " " + json))) << json;
  }
}

}  // namespace
}  // namespace wirebird::protocol::mqtt
