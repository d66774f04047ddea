#include "tests/simulator/clients/mqtt_client.hh"

#include "protocol/mqtt/packets.hh"
#include "protocol/subject.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>

namespace wirebird::simulator {

namespace {

using protocol::mqtt::packet_type;

unsigned first_byte_of(packet_type type, unsigned flags = 0) {
  return static_cast<unsigned>(type) << 4U | flags;
}

std::string two_bytes(std::size_t value) {
  return {static_cast<char>(value >> 8U), static_cast<char>(value)};
}

std::string with_length(const std::string& text) {
  return two_bytes(text.size()) + text;
}

std::string with_variable_length(const std::string& text) {
  std::string length;
  std::size_t left = text.size();
  for (; left >= 128; left /= 128) length += static_cast<char>(left % 128 + 128);
  return length + static_cast<char>(left) + text;
}

void skip_properties(std::string_view& body) {
  std::size_t size = 0;
  for (unsigned shift = 0, next = 128; next >= 128; shift += 7, body.remove_prefix(1)) {
    next = static_cast<std::uint8_t>(body.at(0));
    size |= std::size_t{next % 128} << shift;
  }
  body = body.substr(size);
}

std::uint16_t take_two_bytes(std::string_view& body) {
  check(body.size() >= 2, "an MQTT packet is complete");
  return load_be16(as_bytes(std::exchange(body, body.substr(2))).data());
}

std::string subject_of(std::string topic) {
  std::ranges::replace(topic, '/', '.');
  std::ranges::replace(topic, '+', '*');
  std::ranges::replace(topic, '#', '>');
  return topic;
}

}  // namespace

mqtt_client::mqtt_client(simulation& world, node& server, const client_options& given,
                         const mqtt_options& session)
    : client(world, server, given, mqtt_port), login(session) {
  const bool has_will = !session.will_topic.empty();
  const auto flags = static_cast<char>((session.is_clean ? 0x02U : 0) | (user.empty() ? 0 : 0xc0U) |
                                       (has_will ? 0x04U | session.will_qos << 3U : 0));
  const bool is_version_5 = session.receive_maximum != 0;
  std::string body = with_length("MQTT") + (is_version_5 ? '\5' : '\4') + flags + two_bytes(0);
  std::string properties = '\x21' + two_bytes(session.receive_maximum);
  if (const std::uint32_t seconds = session.session_expiry_seconds; seconds != 0)
    properties += '\x11' + two_bytes(seconds >> 16U) + two_bytes(seconds);
  if (session.packet_bytes_max != 0)
    properties += '\x27' + two_bytes(0) + two_bytes(session.packet_bytes_max);
  body += property_block(properties);
  body += with_length(session.client_id.empty() ? "device" + std::to_string(number)
                                                : session.client_id);
  if (has_will) body += property_block() + with_length(session.will_topic) + with_length("will");
  if (!user.empty()) body += with_length(user) + with_length("secret");
  send_packet(first_byte_of(packet_type::connect), body);
}

void mqtt_client::send_packet(unsigned first_byte, const std::string& body) {
  send(static_cast<char>(first_byte) + with_variable_length(body));
}

std::string mqtt_client::property_block(const std::string& properties) const {
  return login.receive_maximum != 0 ? with_variable_length(properties) : "";
}

std::string mqtt_client::expect(moment& confirmed, bool* is_refused) {
  if (++last_id_ == 0) ++last_id_;
  unconfirmed_[last_id_] = {&confirmed, is_refused};
  return two_bytes(last_id_);
}

subscription& mqtt_client::subscribe(const std::string& filter, unsigned qos) {
  subscription& made =
      world_.record.add(subscription{.owner = this, .subject = subject_of(filter), .qos = qos});
  if (subscription* const replaced = std::exchange(filters_[filter], &made))
    replaced->ended = made.sent;
  if (!login.is_checked) made.ended = made.sent;
  send_packet(first_byte_of(packet_type::subscribe, 2), expect(made.confirmed, &made.is_refused) +
                                                            property_block() + with_length(filter) +
                                                            static_cast<char>(qos));
  return made;
}

void mqtt_client::unsubscribe(const std::string& filter) {
  subscription& gone = *filters_.at(filter);
  gone.ended = unsubscribed_[gone.subject] = world_.record.stamp();
  send_packet(first_byte_of(packet_type::unsubscribe, 2),
              expect(gone.end_confirmed) + property_block() + with_length(filter));
}

bool mqtt_client::has_unsubscribed(const subscription& filter) const {
  const auto found = unsubscribed_.find(filter.subject);
  return found != unsubscribed_.end() && filter.sent < found->second;
}

message& mqtt_client::publish(const std::string& topic, unsigned qos, bool retains,
                              std::size_t bytes) {
  message& made = world_.record.add(message{.publisher = this,
                                            .subject = subject_of(topic),
                                            .bytes = bytes,
                                            .qos = qos,
                                            .is_retained = retains});
  send_packet(first_byte_of(packet_type::publish, qos << 1U | (retains ? 1U : 0U)),
              with_length(topic) + (qos > 0 ? expect(made.confirmed, &made.is_refused) : "") +
                  property_block() + payload_of(made));
  if (is_open() && qos < 2) made.stream_end = sent_bytes();
  return made;
}

void mqtt_client::publish_unrecorded(const std::string& topic, unsigned qos, bool retains,
                                     const std::string& payload, const std::string& properties) {
  send_packet(first_byte_of(packet_type::publish, qos << 1U | (retains ? 1U : 0U)),
              with_length(topic) + (qos > 0 ? expect(unrecorded_confirmed_) : "") +
                  property_block(properties) + payload);
}

void mqtt_client::acknowledge(const mqtt_delivery& got) {
  const auto own = std::find_if(received.rbegin(), received.rend(),
                                [&got](const auto& each) { return each.id == got.id; });
  if (own != received.rend()) own->is_acknowledged = true;
  if (got.qos > 0)
    send_packet(first_byte_of(got.qos == 1 ? packet_type::puback : packet_type::pubrec),
                two_bytes(got.id));
}

void mqtt_client::resume_acknowledging() {
  if (std::exchange(acknowledges, true)) return;
  for (mqtt_delivery& each : received) {
    if (each.is_acknowledged) continue;
    acknowledge(each);
    each.is_acknowledged = true;
  }
}

void mqtt_client::disconnect() {
  send_packet(first_byte_of(packet_type::disconnect), "");
  close();
}

void mqtt_client::flush() {
  ++pings_;
  send_packet(first_byte_of(packet_type::pingreq), "");
}

void mqtt_client::on_end() {
  for (const auto& [filter, each] : filters_)
    if (!each->ended) each->ended = world_.record.stamp();
}

std::size_t mqtt_client::parse(std::string_view unparsed) {
  const byte_view bytes = as_bytes(unparsed);
  std::size_t size = 0;
  for (std::size_t at = 1; at < bytes.size() && at < 5; ++at) {
    size |= std::size_t{bytes[at] % 128U} << (7 * (at - 1));
    if (bytes[at] >= 128) continue;
    if (bytes.size() <= at + size) break;
    on_packet(bytes[0], unparsed.substr(at + 1, size));
    return at + 1 + size;
  }
  return 0;
}

void mqtt_client::on_packet(unsigned first_byte, std::string_view body) {
  const auto type = static_cast<packet_type>(first_byte >> 4U);
  if (type == packet_type::publish) return on_publish(first_byte % 16, body);
  if (type == packet_type::disconnect) return;
  if (type == packet_type::pingresp)
    return world_.expect(pings_-- > 0, "protocol", "a PINGRESP without a PINGREQ");
  const std::uint16_t id = take_two_bytes(body);
  // The reason code follows the properties in a SUBACK, and precedes them elsewhere.
  const bool is_refusal =
      !body.empty() && (type == packet_type::suback ? body.back() : body.front()) < 0;
  if (type == packet_type::connack) {
    connack = id % 256U;
    has_session = id >= 256;
  } else if (type == packet_type::pubrec && !is_refusal) {
    send_packet(first_byte_of(packet_type::pubrel, 2), two_bytes(id));
  } else if (type == packet_type::pubrel) {
    send_packet(first_byte_of(packet_type::pubcomp), two_bytes(id));
  } else if (const auto answered = unconfirmed_.extract(id)) {
    *answered.mapped().confirmed = world_.record.stamp();
    if (!is_refusal) return;
    if (answered.mapped().is_refused != nullptr) *answered.mapped().is_refused = true;
    world_.expect(may_be_closed, "isolation", "a filter of " + describe(*this) + " was refused");
    for (const auto& [filter, each] : filters_)
      if (&each->confirmed == answered.mapped().confirmed) each->ended = each->confirmed;
  } else {
    world_.checks.fail("protocol", describe(*this) + " got an unknown acknowledgement");
  }
}

void mqtt_client::on_publish(unsigned flags, std::string_view body) {
  const auto said = protocol::mqtt::publish_flags::of(flags);
  mqtt_delivery got{.qos = said.qos,
                    .is_retained = said.retains,
                    .is_duplicate = said.is_duplicate,
                    .at = world_.record.stamp()};
  const std::size_t topic_bytes = take_two_bytes(body);
  got.topic = std::exchange(body, body.substr(topic_bytes)).substr(0, topic_bytes);
  if (got.qos > 0) got.id = take_two_bytes(body);
  if (login.receive_maximum != 0) skip_properties(body);
  message* const what = world_.record.find_message(body);
  got.what = what;
  if (what != nullptr ? body != payload_of(*what) : !body.empty() && !accepts_unrecorded)
    return world_.checks.fail("intact", describe(*this) + " got a changed payload on " + got.topic);
  if (what != nullptr && !got.is_retained && login.is_checked) report(got, *what, body);
  if (what == nullptr && login.is_checked && on_unrecorded)
    for (const auto& [filter, each] : filters_)
      if (protocol::matches(each->subject, subject_of(got.topic)))
        on_unrecorded(*each, subject_of(got.topic), body);
  received.push_back(got);
  if (acknowledges) acknowledge(got);
  if (on_message) on_message(got);
}

/// A PUBLISH does not name its filter, so it counts for the first one that lacks the message.
void mqtt_client::report(const mqtt_delivery& got, message& what, std::string_view payload) {
  const std::string subject = subject_of(got.topic);
  subscription* to = nullptr;
  for (const auto& [filter, each] : filters_)
    if (!each->end_confirmed && protocol::matches(each->subject, subject) &&
        (to == nullptr || to->has(what)))
      to = each;
  if (to == nullptr || (to->has(what) && (got.qos == 1 || got.is_duplicate))) return;
  world_.checks.on_delivery({what, *to, subject, "", "", payload, got.at});
}

}  // namespace wirebird::simulator
