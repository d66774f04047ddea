// The input is read as the packets of a client, and as each kind of stored record.
#include "protocol/mqtt/ledger.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/subject.hh"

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

void check_publish(const mqtt::publish_packet& packet) {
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

void read_packets(std::string_view input) {
  using enum mqtt::packet_type;
  while (!input.empty()) {
    static_cast<void>(mqtt::describe(input));
    const mqtt::fixed_header header = mqtt::read_fixed_header(input);
    if (header.size == 0 || header.packet_size() > input.size()) return;
    const mqtt::fixed_header cut = mqtt::read_fixed_header(input.substr(0, header.size - 1U));
    require(cut.size == 0 && cut.error.empty());
    const std::string_view body = input.substr(header.size, header.body_size);
    input.remove_prefix(header.packet_size());
    if (header.type == publish) {
      check_publish(mqtt::read_publish(header.flags, body));
    } else if (header.type == connect) {
      const mqtt::connect_packet packet = mqtt::read_connect(body);
      if (!packet.client_id.empty()) check_subject(packet.client_id);
      if (packet.will) check_publish(*packet.will);
    } else if (header.type == subscribe || header.type == unsubscribe) {
      for (const mqtt::topic_filter& each : mqtt::read_filters(header.type, body).filters)
        if (!each.subject.empty()) check_subject(each.subject);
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
  require(again && again->filters == session->filters);
  auto ledger = mqtt::delivery_ledger::read(session->ledger);
  const std::size_t open = ledger.entries().size();
  if (open > 0) ledger.release(ledger.entries().rbegin()->first);
  require(mqtt::delivery_ledger::read(ledger.text(true)).entries().size() == open);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  read_packets(input);
  read_records(std::string(input));
  return 0;
}
