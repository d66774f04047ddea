#include "protocol/mqtt/packets.hh"

#include "protocol/mqtt/fields.hh"
#include "protocol/mqtt/topics.hh"

#include <algorithm>
#include <array>

namespace wirebird::protocol::mqtt {

namespace {

constexpr int any_value = -1;

struct packet_form {
  std::string_view name;
  bool is_from_client = false;
  int flags = 0;
  int body_size = any_value;
};

constexpr std::array<packet_form, 16> packet_forms{{{"RESERVED"},
                                                    {"CONNECT", true},
                                                    {"CONNACK"},
                                                    {"PUBLISH", true, any_value},
                                                    {"PUBACK", true, 0, 2},
                                                    {"PUBREC", true, 0, 2},
                                                    {"PUBREL", true, 2, 2},
                                                    {"PUBCOMP", true, 0, 2},
                                                    {"SUBSCRIBE", true, 2},
                                                    {"SUBACK"},
                                                    {"UNSUBSCRIBE", true, 2},
                                                    {"UNSUBACK"},
                                                    {"PINGREQ", true, 0, 0},
                                                    {"PINGRESP"},
                                                    {"DISCONNECT", true, 0, 0},
                                                    {"AUTH"}}};

constexpr std::string_view zero_id_error = "packet identifier cannot be 0";

fixed_header read_any_header(std::string_view input) noexcept {
  fixed_header header{type_of(input.front()), static_cast<std::uint8_t>(input.front() & 0xf)};
  for (std::size_t i = 1; i < fixed_header_bytes_max; ++i) {
    if (i == input.size()) return header;
    const auto digit = static_cast<std::uint8_t>(input[i]);
    header.body_size |= (digit & 0x7fU) << (7 * (i - 1));
    if (digit >= 0x80) continue;
    header.size = static_cast<std::uint8_t>(i + 1);
    return header;
  }
  return {.error = "malformed variable int"};
}

void append_fixed_header(std::string& out, packet_type type, unsigned flags, std::size_t size) {
  out.push_back(static_cast<char>(static_cast<unsigned>(type) << 4U | flags));
  append_variable_number(out, size);
}

/// Before MQTT 5, the server accepts such a filter, as nats-server does.
bool has_wildcard_within_level(std::string_view filter) noexcept {
  for (std::size_t i = 0; i < filter.size(); ++i)
    if ((filter[i] == '+' || filter[i] == '#') &&
        ((i > 0 && filter[i - 1] != '/') || (i + 1 < filter.size() && filter[i + 1] != '/')))
      return true;
  return false;
}

bool is_reason_for(packet_type type, reason_code reason) noexcept {
  using enum packet_type;
  if (reason == reason_code::success) return true;
  if (type == pubrel || type == pubcomp) return reason == reason_code::packet_id_not_found;
  if (type == disconnect)
    return reason == reason_code{4} || reason >= reason_code::unspecified_error;
  constexpr std::string_view of_publish = "\x10\x80\x83\x87\x90\x91\x97\x99";
  return of_publish.find(static_cast<char>(reason)) != std::string_view::npos;
}

connect_packet read_connect_fields(field_reader& fields, version level) {
  const bool is_version_3_1 = level == version::v3_1;
  const unsigned flags = fields.byte();
  const bool has_will = (flags & 0x04U) != 0;
  const bool has_password = (flags & 0x40U) != 0;
  const bool has_user = (flags & 0x80U) != 0;
  const publish_flags of_will{static_cast<std::uint8_t>(flags >> 3U & 3U), (flags & 0x20U) != 0};
  if ((flags & 0x01U) != 0 && !is_version_3_1)
    return {.error = "connect flags reserved bit not set to 0"};
  if (has_will ? of_will.qos > 2 : of_will.bits() != 0 && !is_version_3_1)
    return {.error = "invalid Will flags"};
  if (has_password && !has_user && level == version::v3_1_1)
    return {.error = "password flag set but username flag is not"};

  connect_packet packet{(flags & 0x02U) != 0, fields.number()};
  const auto section = [&] {
    return level == version::v5 ? fields.property_section() : std::string_view();
  };
  packet.properties = read_properties(section(), property_place::connect);
  if (!packet.properties.error.empty())
    return {.error = packet.properties.error, .error_code = packet.properties.error_code};
  packet.client_id = fields.text();
  if (has_will) {
    const std::string_view properties = section();
    packet.will = publish_packet{of_will, 0, fields.text(), fields.text(), properties};
  }
  // In MQTT 3.1, the remaining length takes precedence over these two flags.
  if (has_user && !(is_version_3_1 && fields.rest().empty())) packet.user = fields.text();
  if (has_password && !(is_version_3_1 && fields.rest().empty())) packet.password = fields.text();
  if (fields.is_cut() || !fields.rest().empty())
    return {.error = "the fields of CONNECT do not match its remaining length"};
  if (packet.client_id.empty() && !packet.is_clean && level != version::v5)
    return {.error = "when client ID is empty, clean session flag must be set to 1",
            .error_code = reason_code::invalid_client_id};
  if (!is_valid_text(packet.client_id) ||
      packet.client_id.find_first_of("\t\r\n\f") != std::string_view::npos)
    return {.error = "invalid character in client ID",
            .error_code = reason_code::invalid_client_id};
  if (!is_valid_text(packet.user))
    return {.error = "invalid user name", .error_code = reason_code::bad_credentials};
  return packet;
}

}  // namespace

fixed_header read_fixed_header(std::string_view input, version level) noexcept {
  const packet_type type = type_of(input.front());
  const packet_form& form = packet_forms[static_cast<std::size_t>(type)];
  if (!form.is_from_client && (type != packet_type::auth || level != version::v5))
    return {.error_code = reason_code::protocol_error, .error = "received unknown packet type"};
  // MQTT 3.1 sets DUP on any repeated packet, and leaves the other flags of most packets undefined.
  if (form.flags != any_value && form.flags != (input.front() & 0xf) && level != version::v3_1)
    return {.error = "invalid fixed header flags"};
  const fixed_header header = read_any_header(input);
  if (header.size != 0 && form.body_size != any_value &&
      form.body_size != static_cast<int>(header.body_size) &&
      (level != version::v5 || type == packet_type::pingreq ||
       static_cast<int>(header.body_size) < form.body_size))
    return {.error = "invalid remaining length"};
  return header;
}

connect_packet read_connect(std::string_view body) {
  field_reader fields(body);
  const std::string_view name = fields.text();
  if (name != "MQTT" && name != "MQIsdp")
    return {.error = "expected connect packet with protocol name \"MQTT\""};
  // A Mosquitto bridge sets the highest bit of the level. In MQTT 5 it uses the options instead.
  const unsigned level_bits = fields.byte();
  const auto level = static_cast<version>(level_bits & 0x7fU);
  if (!fields.is_cut() &&
      (name == "MQTT" ? level != version::v3_1_1 && level != version::v5 : level != version::v3_1))
    return {.error = "unacceptable protocol version: only MQTT 3.1, 3.1.1 and 5 are supported",
            .error_code = reason_code::unsupported_version};
  connect_packet packet = read_connect_fields(fields, level);
  packet.level = level;
  packet.is_bridge = level_bits > 0x7fU && level != version::v5;
  return packet;
}

publish_packet read_publish(std::uint8_t flags, std::string_view body, version level) noexcept {
  field_reader fields(body);
  publish_packet packet{.flags = publish_flags::of(flags), .topic = fields.text()};
  if (packet.flags.qos > 0) packet.id = fields.number();
  if (level == version::v5) {
    packet.properties = fields.property_section();
    if (packet.flags.qos == 0 && packet.flags.is_duplicate) packet.error = "QoS 0 cannot have DUP";
  }
  packet.payload = fields.rest();
  if (packet.flags.qos > 2)
    packet.error = "QoS=3 is invalid in MQTT";
  else if (fields.is_cut())
    packet.error = "invalid publish message, variable header exceeds remaining length";
  else if (packet.flags.qos > 0 && packet.id == 0)
    packet.error = zero_id_error;
  return packet;
}

filter_packet read_filters(packet_type type, std::string_view body, version level) {
  field_reader fields(body);
  filter_packet packet{fields.number()};
  if (packet.id == 0) return {.error = zero_id_error};
  const property_set properties = read_properties(
      level == version::v5 ? fields.property_section() : std::string_view(),
      type == packet_type::subscribe ? property_place::subscribe : property_place::unsubscribe);
  if (!properties.error.empty())
    return {.error = properties.error, .error_code = properties.error_code};
  while (!fields.rest().empty()) {
    const std::string_view filter = fields.text();
    const unsigned bits = type == packet_type::subscribe ? fields.byte() : 0U;
    const auto qos = static_cast<std::uint8_t>(level == version::v5 ? bits & 3U : bits);
    if (fields.is_cut()) return {.error = "topic filter exceeds remaining length"};
    if (filter.empty()) return {.error = "topic filter cannot be empty"};
    if (!is_valid_text(filter)) return {.error = "invalid utf8 or null character in topic filter"};
    if (qos > 2)
      return {.error = "subscribe QoS value must be 0, 1 or 2",
              .error_code = reason_code::protocol_error};
    if (bits >= 0x40) return {.error = "reserved subscription options are set"};
    const filter_options options{properties.subscription_id.value_or(0), (bits & 4U) != 0,
                                 (bits & 8U) != 0};
    if (bits >> 4U == 3)
      return {.error = "Retain Handling must be 0, 1 or 2",
              .error_code = reason_code::protocol_error};
    if (options.is_no_local && filter.starts_with("$share/"))
      return {.error = "a shared subscription cannot have No Local",
              .error_code = reason_code::protocol_error};
    packet.filters.push_back(
        {subject_of_filter(filter), qos, options, static_cast<retain_handling>(bits >> 4U)});
    if (level == version::v5 && has_wildcard_within_level(filter))
      packet.filters.back().subject.clear();
  }
  if (packet.filters.empty())
    return {.error = "packet must contain at least 1 topic filter",
            .error_code = reason_code::protocol_error};
  return packet;
}

std::uint16_t read_packet_id(std::string_view body) noexcept {
  return body.size() < 2 ? std::uint16_t{0} : field_reader(body).number();
}

packet_outcome read_outcome(std::string_view rest, packet_type type) {
  if (rest.empty()) return {};
  const auto place = type == packet_type::disconnect ? property_place::disconnect
                                                     : property_place::acknowledgement;
  field_reader fields(rest);
  packet_outcome outcome{static_cast<reason_code>(fields.byte())};
  if (!fields.rest().empty())
    outcome.properties = read_properties(fields.property_section(), place);
  if (fields.is_cut() || !fields.rest().empty())
    outcome.properties.error = "the properties do not match the remaining length";
  if (outcome.properties.error.empty() && !is_reason_for(type, outcome.code))
    outcome.properties = {.error = "the reason code is not defined for this packet",
                          .error_code = reason_code::protocol_error};
  return outcome;
}

std::string connack_packet(version level, bool has_session, const server_limits& limits) {
  std::string body{has_session && level != version::v3_1 ? '\1' : '\0', '\0'};
  if (level == version::v5) {
    using enum property_id;
    std::string section;
    if (!limits.assigned_client_id.empty())
      append_field(begin_property(section, assigned_client_id), limits.assigned_client_id);
    if (limits.maximum_packet_size != 0)
      append_uint32(begin_property(section, maximum_packet_size), limits.maximum_packet_size);
    if (limits.topic_alias_maximum != 0)
      append_uint16(begin_property(section, topic_alias_maximum), limits.topic_alias_maximum);
    if (limits.rejects_qos2) begin_property(section, maximum_qos).push_back('\1');
    append_variable_number(body, section.size());
    body.append(section);
  }
  std::string packet;
  append_fixed_header(packet, packet_type::connack, 0, body.size());
  return packet.append(body);
}

std::string refusal_packet(version level, reason_code reason) {
  if (level == version::v5) return {'\x20', '\3', '\0', static_cast<char>(reason), '\0'};
  const auto with = [](char code) { return std::string{'\x20', '\2', '\0', code}; };
  switch (reason) {
    case reason_code::unsupported_version: return with(1);
    case reason_code::invalid_client_id: return with(2);
    case reason_code::quota_exceeded:
    case reason_code::server_unavailable: return with(3);
    case reason_code::bad_credentials: return with(4);
    case reason_code::not_authorized: return with(5);
    case reason_code::qos_not_supported: return with(0x10);  // nats-server's own
    default: return {};
  }
}

std::string disconnect_packet(reason_code reason) {
  return {'\xe0', '\2', static_cast<char>(reason), '\0'};
}

std::string ack_packet(packet_type type, std::uint16_t id, reason_code reason) {
  const bool has_reason = reason != reason_code::success;
  std::string packet;
  append_fixed_header(packet, type, type == packet_type::pubrel ? 2 : 0, has_reason ? 3 : 2);
  append_uint16(packet, id);
  if (has_reason) packet.push_back(static_cast<char>(reason));
  return packet;
}

std::string filter_ack_packet(packet_type type, const filter_packet& outcome, version level) {
  const bool has_reasons = level == version::v5;
  if (type == packet_type::unsuback && !has_reasons) return ack_packet(type, outcome.id);
  std::string packet;
  append_fixed_header(packet, type, 0, outcome.filters.size() + (has_reasons ? 3 : 2));
  append_uint16(packet, outcome.id);
  if (has_reasons) packet.push_back('\0');
  for (const topic_filter& each : outcome.filters)
    packet.push_back(static_cast<char>(has_reasons ? each.qos : std::min(each.qos, refused_qos)));
  return packet;
}

[[gnu::flatten]] void append_publish_front(std::string& out, publish_flags flags, std::uint16_t id,
                                           std::string_view topic, std::size_t payload_size) {
  std::array<char, fixed_header_bytes_max + 2> front{};
  char* end = front.data();
  *end++ = static_cast<char>(static_cast<unsigned>(packet_type::publish) << 4U | flags.bits());
  std::size_t size = (topic.size() + payload_size + (flags.qos > 0 ? 4 : 2)) & body_bytes_max;
  for (; size >= 0x80; size >>= 7U) *end++ = static_cast<char>(size | 0x80U);
  *end++ = static_cast<char>(size);
  *end++ = static_cast<char>(topic.size() >> 8U);
  *end++ = static_cast<char>(topic.size());
  out.append(front.data(), static_cast<std::size_t>(end - front.data())).append(topic);
  if (flags.qos > 0) append_uint16(out, id);
}

bool append_publish(std::string& out, const publish_packet& packet, std::size_t bytes_max) {
  std::string length;
  append_variable_number(length, packet.properties.size());
  const std::size_t rest = length.size() + packet.properties.size() + packet.payload.size();
  if (!fits_publish(packet.topic.size(), rest)) return false;
  const std::size_t before = out.size();
  append_publish_front(out, packet.flags, packet.id, packet.topic, rest);
  if (out.size() - before + rest > bytes_max) {
    out.resize(before);
    return false;
  }
  out.append(length).append(packet.properties).append(packet.payload);
  return true;
}

void set_message_expiry(std::string& packet, std::uint32_t seconds) {
  const fixed_header header = read_any_header(packet);
  const std::string_view section =
      read_publish(header.flags, std::string_view(packet).substr(header.size), version::v5)
          .properties;
  if (!section.starts_with(static_cast<char>(property_id::message_expiry))) return;
  std::string value;
  append_uint32(value, seconds);
  std::ranges::copy(value, packet.begin() + (section.data() - packet.data()) + 1);
}

std::string describe(std::string_view packet, version level) {
  using enum packet_type;
  const fixed_header header = read_any_header(packet);
  const std::string_view body = packet.substr(header.size, header.body_size);
  std::string text = "[";
  text.append(packet_forms[static_cast<std::size_t>(header.type)].name);
  const auto add = [&text](std::string_view key, std::size_t value) {
    text.append(" ").append(key).append("=").append(std::to_string(value));
  };
  if (header.type == connect) {
    text.append(" clientID=").append(read_connect(body).client_id);
  } else if (header.type == connack) {
    add("rc", read_packet_id(body) & 0xffU);
  } else if (header.type == publish) {
    const publish_packet message = read_publish(header.flags, body, level);
    text.append(" ").append(message.topic);
    add("QoS", message.flags.qos);
    add("size", header.body_size - (body.size() - message.payload.size()));
    if (message.id != 0) add("pi", message.id);
  } else if (header.type == disconnect && !body.empty()) {
    add("rc", static_cast<std::uint8_t>(body.front()));
  } else if (!body.empty()) {
    if (header.type == subscribe || header.type == unsubscribe)
      for (const topic_filter& each : read_filters(header.type, body, level).filters)
        text.append(" ").append(each.subject);
    add("pi", read_packet_id(body));
  }
  return text.append("]");
}

}  // namespace wirebird::protocol::mqtt
