#include "dataplane/relay/mqtt_scanner.hh"

#include "dataplane/auth/mqtt_rates.hh"

#include <algorithm>

namespace wirebird::relay {

namespace {

/// MQTT 3.1.1, section 2.2.1.
enum class packet_type : std::uint8_t {
  connect = 1,
  publish = 3,
  puback = 4,
  pubrec = 5,
  pubrel = 6,
  pubcomp = 7,
  subscribe = 8,
  unsubscribe = 10,
  pingreq = 12,
  disconnect = 14
};

packet_type type_of_packet(std::uint8_t header) noexcept {
  return static_cast<packet_type>(header >> 4);
}

constexpr std::uint8_t level_of_3_1_1 = 4;
constexpr std::uint8_t qos_bits = 0x06;
constexpr std::uint8_t will_flag = 0x04;
constexpr std::uint8_t password_flag = 0x40;
constexpr std::uint8_t user_flag = 0x80;

}  // namespace

mqtt_scanner::content mqtt_scanner::classify(std::uint8_t next) const noexcept {
  if (field_ == field::payload) return content::payload;
  const bool starts = field_ == field::header && type_of_packet(next) == packet_type::publish;
  return starts ? content::publish_start : content::other;
}

std::size_t mqtt_scanner::read(byte_view bytes) {
  const std::uint8_t first = bytes.front();
  if (field_ == field::failed) return bytes.size();
  if (field_ == field::header) {
    header_ = first;
    length_bits_ = 0;
    field_ = field::length;
    return 1;
  }
  if (field_ == field::length) {
    read_length(first);
    return 1;
  }
  std::uint32_t count = 1;
  if (prefix_left_ > 0) {
    --prefix_left_;
    field_left_ = field_left_ << 8 | first;
  } else {
    count = static_cast<std::uint32_t>(std::min<std::size_t>(bytes.size(), field_left_));
    field_left_ -= count;
    if (field_ == field::level) level_ = first;
    if (field_ == field::flags) flags_ = first;
    if (field_ == field::user)
      user_.append(reinterpret_cast<const char*>(bytes.data()),
                   std::min<std::size_t>(count, auth::mqtt_rates::name_bytes_max - user_.size()));
  }
  packet_left_ -= count;
  if (prefix_left_ > 0) return count;
  if (field_left_ > packet_left_)
    field_ = field::failed;
  else if (field_left_ == 0)
    begin(field_after(field_));
  return count;
}

/// Section 2.2.3: up to four bytes with seven bits each.
void mqtt_scanner::read_length(std::uint8_t next) noexcept {
  packet_left_ |= (next & 0x7fU) << length_bits_;
  length_bits_ += 7;
  if (next < 0x80)
    begin(first_field());
  else if (length_bits_ == 4 * 7)
    field_ = field::failed;
}

mqtt_scanner::field mqtt_scanner::first_field() const noexcept {
  const packet_type type = type_of_packet(header_);
  const bool has_connected = level_ != 0;
  if (!has_connected) return type == packet_type::connect ? field::protocol : field::failed;
  if (level_ != level_of_3_1_1) return field::failed;
  switch (type) {
    case packet_type::publish: return field::topic;
    case packet_type::puback:
    case packet_type::pubrec:
    case packet_type::pubrel:
    case packet_type::pubcomp:
    case packet_type::subscribe:
    case packet_type::unsubscribe: return field::packet_id;
    case packet_type::pingreq:
    case packet_type::disconnect: return field::header;
    default: return field::failed;
  }
}

mqtt_scanner::field mqtt_scanner::field_after(field ended) const noexcept {
  const field next_filter = packet_left_ > 0 ? field::filter : field::header;
  switch (type_of_packet(header_)) {
    case packet_type::connect: return field_after_connect(ended);
    case packet_type::publish:
      if (ended == field::topic && (header_ & qos_bits) != 0) return field::packet_id;
      return ended == field::payload ? field::header : field::payload;
    case packet_type::subscribe:
      return ended == field::filter ? field::filter_options : next_filter;
    case packet_type::unsubscribe: return next_filter;
    default: return field::header;
  }
}

/// Section 3.1.
mqtt_scanner::field mqtt_scanner::field_after_connect(field ended) const noexcept {
  switch (ended) {
    case field::protocol: return field::level;
    case field::level: return level_ == level_of_3_1_1 ? field::flags : field::foreign_connect;
    case field::flags: return field::keep_alive;
    case field::keep_alive: return field::client_id;
    case field::will_topic: return field::will_message;
    default: break;
  }
  if (ended < field::will_topic && (flags_ & will_flag) != 0) return field::will_topic;
  if (ended < field::user && (flags_ & user_flag) != 0) return field::user;
  if (ended < field::password && (flags_ & password_flag) != 0) return field::password;
  return field::header;
}

void mqtt_scanner::begin(field next) noexcept {
  const bool takes_rest = next == field::payload || next == field::foreign_connect;
  field_ = takes_rest && packet_left_ == 0 ? field::header : next;
  switch (field_) {
    case field::header:
      if (packet_left_ > 0) field_ = field::failed;
      return;
    case field::failed: return;
    case field::level:
    case field::flags:
    case field::filter_options: field_left_ = 1; break;
    case field::keep_alive:
    case field::packet_id: field_left_ = 2; break;
    case field::payload:
    case field::foreign_connect: field_left_ = packet_left_; break;
    default: prefix_left_ = 2; break;  // a string, section 1.5.3
  }
  if (prefix_left_ + field_left_ > packet_left_) field_ = field::failed;
}

}  // namespace wirebird::relay
