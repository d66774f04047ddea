#include "protocol/mqtt/packets.hh"

#include "protocol/mqtt/topics.hh"

#include <array>

namespace wirebird::protocol::mqtt {

namespace {

/// Reads the fields of a body. Beyond its end, fields are empty and is_cut() is true.
class field_reader {
 public:
  explicit field_reader(std::string_view body) noexcept : rest_(body) {}

  std::uint8_t byte() noexcept {
    const std::string_view one = take(1);
    return one.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(one.front());
  }
  std::uint16_t number() noexcept {
    const unsigned high = byte();
    return static_cast<std::uint16_t>(high << 8U | byte());
  }
  std::string_view text() noexcept { return take(number()); }
  [[nodiscard]] std::string_view rest() const noexcept { return rest_; }
  [[nodiscard]] bool is_cut() const noexcept { return is_cut_; }

 private:
  std::string_view take(std::size_t size) noexcept {
    if (size > rest_.size()) is_cut_ = true;
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return is_cut_ ? std::string_view() : taken;
  }

  std::string_view rest_;
  bool is_cut_ = false;
};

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
                                                    {"RESERVED"}}};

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
  for (; size >= 0x80; size >>= 7U) out.push_back(static_cast<char>(size | 0x80U));
  out.push_back(static_cast<char>(size));
}

void append_uint16(std::string& out, std::size_t number) {
  out.push_back(static_cast<char>(number >> 8U));
  out.push_back(static_cast<char>(number));
}

}  // namespace

fixed_header read_fixed_header(std::string_view input, bool is_version_3_1) noexcept {
  const packet_form& form = packet_forms[static_cast<std::size_t>(type_of(input.front()))];
  if (!form.is_from_client) return {.error = "received unknown packet type"};
  // MQTT 3.1 sets DUP on any repeated packet, and leaves the other flags of most packets undefined.
  if (form.flags != any_value && form.flags != (input.front() & 0xf) && !is_version_3_1)
    return {.error = "invalid fixed header flags"};
  const fixed_header header = read_any_header(input);
  if (header.size != 0 && form.body_size != any_value &&
      form.body_size != static_cast<int>(header.body_size))
    return {.error = "invalid remaining length"};
  return header;
}

connect_packet read_connect(std::string_view body) noexcept {
  using enum connect_code;
  field_reader fields(body);
  const std::string_view name = fields.text();
  const bool is_version_3_1 = name == "MQIsdp";
  if (name != "MQTT" && !is_version_3_1)
    return {.error = "expected connect packet with protocol name \"MQTT\""};
  if (fields.byte() != (is_version_3_1 ? 3 : 4) && !fields.is_cut())
    return {.error = "unacceptable protocol version: only MQTT 3.1 and 3.1.1 are supported",
            .refusal = unacceptable_version};

  const unsigned flags = fields.byte();
  const bool has_will = (flags & 0x04U) != 0;
  const bool has_password = (flags & 0x40U) != 0;
  const bool has_user = (flags & 0x80U) != 0;
  const publish_flags of_will{static_cast<std::uint8_t>(flags >> 3U & 3U), (flags & 0x20U) != 0};
  if ((flags & 0x01U) != 0 && !is_version_3_1)
    return {.error = "connect flags reserved bit not set to 0"};
  if (has_will ? of_will.qos > 2 : of_will.bits() != 0 && !is_version_3_1)
    return {.error = "invalid Will flags"};
  if (has_password && !has_user && !is_version_3_1)
    return {.error = "password flag set but username flag is not"};

  connect_packet packet{(flags & 0x02U) != 0, fields.number(), fields.text()};
  if (has_will) packet.will = publish_packet{of_will, 0, fields.text(), fields.text()};
  packet.is_version_3_1 = is_version_3_1;
  // In MQTT 3.1, the remaining length takes precedence over these two flags.
  if (has_user && !(is_version_3_1 && fields.rest().empty())) packet.user = fields.text();
  if (has_password && !(is_version_3_1 && fields.rest().empty())) packet.password = fields.text();
  if (fields.is_cut() || !fields.rest().empty())
    return {.error = "the fields of CONNECT do not match its remaining length"};
  if (packet.client_id.empty() && !packet.is_clean)
    return {.error = "when client ID is empty, clean session flag must be set to 1",
            .refusal = identifier_rejected};
  if (!is_valid_text(packet.client_id) ||
      packet.client_id.find_first_of("\t\r\n\f") != std::string_view::npos)
    return {.error = "invalid character in client ID", .refusal = identifier_rejected};
  if (!is_valid_text(packet.user))
    return {.error = "invalid user name", .refusal = bad_credentials};
  return packet;
}

publish_packet read_publish(std::uint8_t flags, std::string_view body) noexcept {
  field_reader fields(body);
  publish_packet packet{.flags = publish_flags::of(flags), .topic = fields.text()};
  if (packet.flags.qos > 0) packet.id = fields.number();
  packet.payload = fields.rest();
  if (packet.flags.qos > 2)
    packet.error = "QoS=3 is invalid in MQTT";
  else if (fields.is_cut())
    packet.error = "invalid publish message, variable header exceeds remaining length";
  else if (packet.flags.qos > 0 && packet.id == 0)
    packet.error = zero_id_error;
  return packet;
}

filter_packet read_filters(packet_type type, std::string_view body) {
  field_reader fields(body);
  filter_packet packet{fields.number()};
  if (packet.id == 0) return {.error = zero_id_error};
  while (!fields.rest().empty()) {
    const std::string_view filter = fields.text();
    const std::uint8_t qos = type == packet_type::subscribe ? fields.byte() : std::uint8_t{0};
    if (fields.is_cut()) return {.error = "topic filter exceeds remaining length"};
    if (filter.empty()) return {.error = "topic filter cannot be empty"};
    if (!is_valid_text(filter)) return {.error = "invalid utf8 or null character in topic filter"};
    if (qos > 2) return {.error = "subscribe QoS value must be 0, 1 or 2"};
    packet.filters.push_back({subject_of_filter(filter), qos});
  }
  if (packet.filters.empty()) packet.error = "packet must contain at least 1 topic filter";
  return packet;
}

std::uint16_t read_packet_id(std::string_view body) noexcept {
  return body.size() < 2 ? std::uint16_t{0} : field_reader(body).number();
}

std::string connack_packet(connect_code code, bool has_session) {
  return {'\x20', '\x02', has_session ? '\x01' : '\x00', static_cast<char>(code)};
}

std::string ack_packet(packet_type type, std::uint16_t id) {
  std::string packet;
  append_fixed_header(packet, type, type == packet_type::pubrel ? 2 : 0, 2);
  append_uint16(packet, id);
  return packet;
}

std::string suback_packet(const filter_packet& granted) {
  std::string packet;
  append_fixed_header(packet, packet_type::suback, 0, 2 + granted.filters.size());
  append_uint16(packet, granted.id);
  for (const topic_filter& each : granted.filters) packet.push_back(static_cast<char>(each.qos));
  return packet;
}

void append_publish_front(std::string& out, publish_flags flags, std::uint16_t id,
                          std::string_view topic, std::size_t payload_size) {
  append_fixed_header(out, packet_type::publish, flags.bits(),
                      topic.size() + payload_size + (flags.qos > 0 ? 4 : 2));
  append_uint16(out, topic.size());
  out.append(topic);
  if (flags.qos > 0) append_uint16(out, id);
}

std::string describe(std::string_view packet) {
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
    const publish_packet message = read_publish(header.flags, body);
    text.append(" ").append(message.topic);
    add("QoS", message.flags.qos);
    add("size", header.body_size - (body.size() - message.payload.size()));
    if (message.id != 0) add("pi", message.id);
  } else if (!body.empty()) {
    if (header.type == subscribe || header.type == unsubscribe)
      for (const topic_filter& each : read_filters(header.type, body).filters)
        text.append(" ").append(each.subject);
    add("pi", read_packet_id(body));
  }
  return text.append("]");
}

}  // namespace wirebird::protocol::mqtt
