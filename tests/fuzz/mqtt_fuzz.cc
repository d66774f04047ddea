// The input is read as the packets of a client, and as each kind of stored record.
#include "protocol/headers.hh"
#include "protocol/mqtt/ledger.hh"
#include "protocol/mqtt/property_headers.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/mqtt/retained_ledger.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <cstdlib>

namespace {

namespace mqtt = wirebird::protocol::mqtt;

void require(bool holds) {
  if (!holds) std::abort();
}

void check_subject(std::string_view subject) {
  require(wirebird::protocol::is_well_formed(subject));
  require(subject.find_first_of(" \t\r\n") == std::string_view::npos);
  static_cast<void>(mqtt::sparkplug_kind_of(subject));
}

/// Properties return from their headers unchanged, and add no header of the server.
void check_properties(std::string_view section, mqtt::property_place place) {
  const mqtt::property_set sent = mqtt::read_properties(section, place);
  if (!sent.error.empty()) return;
  const std::string lines = mqtt::lines_of(sent);
  if (lines.size() > mqtt::property_lines_bytes_max) return;
  const std::string block = mqtt::block_of(lines);
  require(mqtt::property_lines_in(block) == lines && lines.find("Nats-") == std::string::npos);
  std::ptrdiff_t count = 0;
  for ([[maybe_unused]] const auto& each : wirebird::protocol::headers(block)) ++count;
  require(count == std::ranges::count(lines, '\n') && count == std::ranges::count(lines, '\r'));
  const std::string written = mqtt::properties_in(block).section(0, 0);
  const mqtt::property_set again = mqtt::read_properties(written, place);
  require(again.error.empty() && again.user == sent.user &&
          again.content_type == sent.content_type);
  require(again.response_topic == sent.response_topic &&
          again.correlation_data == sent.correlation_data &&
          again.payload_format == sent.payload_format);
}

/// Any header block gives a valid packet.
void check_headers(std::string_view block) {
  const std::string section = mqtt::properties_in(block).section(0, 1);
  std::string packet;
  require(mqtt::append_publish(packet, {{}, 0, "t", "x", section}, SIZE_MAX));
  mqtt::set_message_expiry(packet, 7);
  const auto again = mqtt::read_publish(
      0, std::string_view(packet).substr(mqtt::read_fixed_header(packet).size), mqtt::version::v5);
  const auto found = mqtt::read_properties(again.properties, mqtt::property_place::publish);
  require(found.error.empty() || found.error_code == mqtt::reason_code::quota_exceeded);
  require(again.payload == "x" && found.message_expiry.value_or(7) == 7);
}

void check_publish(const mqtt::publish_packet& packet) {
  check_properties(packet.properties, mqtt::property_place::publish);
  check_properties(packet.properties, mqtt::property_place::will);
  std::string subject;
  if (!packet.error.empty() || !mqtt::subject_of_topic(packet.topic, subject)) return;
  check_subject(subject);
  std::string topic;
  mqtt::topic_of_subject(subject, topic);
  std::string written;
  mqtt::append_publish_front(written, packet.flags, packet.id, topic, packet.payload.size());
  written.append(packet.payload);
  const mqtt::fixed_header header = mqtt::read_fixed_header(written);
  const auto again =
      mqtt::read_publish(header.flags, std::string_view(written).substr(header.size));
  require(header.packet_size() == written.size() && header.flags == packet.flags.bits());
  require(again.topic == packet.topic && again.id == packet.id && again.payload == packet.payload);
  const std::string stamped = mqtt::with_timestamp(packet.payload, 300);
  require(mqtt::with_timestamp(stamped, 300) == stamped);
}

void read_packets(std::string_view input, mqtt::version level) {
  using enum mqtt::packet_type;
  while (!input.empty()) {
    static_cast<void>(mqtt::describe(input, level));
    const mqtt::fixed_header header = mqtt::read_fixed_header(input, level);
    if (header.size == 0 || header.packet_size() > input.size()) return;
    const mqtt::fixed_header cut =
        mqtt::read_fixed_header(input.substr(0, header.size - 1U), level);
    require(cut.size == 0 && cut.error.empty());
    const std::string_view body = input.substr(header.size, header.body_size);
    input.remove_prefix(header.packet_size());
    if (header.type == publish) {
      check_publish(mqtt::read_publish(header.flags, body, level));
    } else if (header.type == connect) {
      const mqtt::connect_packet packet = mqtt::read_connect(body);
      if (!packet.client_id.empty()) check_subject(mqtt::subject_of_client_id(packet.client_id));
      if (packet.will) check_publish(*packet.will);
    } else if (header.type == subscribe || header.type == unsubscribe) {
      for (const mqtt::topic_filter& each : mqtt::read_filters(header.type, body, level).filters) {
        if (!each.subject.empty()) check_subject(each.subject);
        if (!mqtt::queue_of(each.subject).empty()) check_subject(mqtt::without_share(each.subject));
      }
    } else {
      static_cast<void>(mqtt::read_outcome(body, header.type));
    }
  }
}

void read_records(const std::string& text) {
  static_cast<void>(mqtt::read_response({}, text));
  static_cast<void>(mqtt::read_ack_subject(text));
  const mqtt::stream_message stored{1, "$MQTT.rmsgs", text, text};
  if (const auto found = mqtt::read_retained(stored)) check_subject(found->subject);
  if (const auto found = mqtt::read_unreleased(stored)) check_subject(found->subject);
  const auto session = mqtt::read_session(text);
  if (!session) return;
  for (const auto& [subject, qos] : session->filters) check_subject(subject);
  const auto again = mqtt::read_session(mqtt::session_json(*session, "origin"));
  require(again && again->filters == session->filters && again->options == session->options);
  // The text leaves out the messages of shared subscriptions.
  if (session->ledger.find(mqtt::shared_consumer_prefix) != std::string::npos) return;
  auto ledger = mqtt::delivery_ledger::read(session->ledger);
  const std::size_t open = ledger.entries().size();
  if (open > 0) ledger.release(ledger.entries().rbegin()->first);
  require(mqtt::delivery_ledger::read(ledger.text(true)).entries().size() == open);
  const std::string owed = mqtt::retained_ledger::read(session->ledger, ledger).text(SIZE_MAX);
  require(mqtt::retained_ledger::read(owed, ledger).empty() == owed.empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  for (const auto level : {mqtt::version::v3_1, mqtt::version::v3_1_1, mqtt::version::v5})
    read_packets(input, level);
  check_headers(input);
  read_records(std::string(input));
  return 0;
}
