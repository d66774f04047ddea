#include "protocol/loss_notice.hh"

#include "protocol/arguments.hh"
#include "protocol/mqtt/fields.hh"
#include "protocol/mqtt/packets.hh"

#include <algorithm>

namespace wirebird::protocol {
namespace {

constexpr std::string_view notice_version = "NATS/1.0";

bool is_same_letter(char one, char other) noexcept {
  const auto lower = [](char of) { return of >= 'A' && of <= 'Z' ? of - 'A' + 'a' : int{of}; };
  return lower(one) == lower(other);
}

/// Libraries differ in the blanks that they accept around a name.
bool is_loss_name(std::string_view name) noexcept {
  const auto is_padding = [](char of) { return static_cast<unsigned char>(of) <= ' '; };
  while (!name.empty() && is_padding(name.front())) name.remove_prefix(1);
  while (!name.empty() && is_padding(name.back())) name.remove_suffix(1);
  return std::ranges::equal(name, loss_header, is_same_letter);
}

/// Libraries also differ in what ends a line, so CR or LF alone does.
std::string_view take_any_line(std::string_view& text) noexcept {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  return line;
}

}  // namespace

bool mentions_loss_header(std::string_view text) noexcept {
  return !std::ranges::search(text, loss_header, is_same_letter).empty();
}

bool can_take_loss_header(std::string_view block) noexcept {
  return block.empty() || block.starts_with(notice_version);
}

std::string with_loss_header(std::string_view block, std::uint64_t count) {
  std::string made;
  if (block.empty()) block = notice_version;
  bool is_removed = false;
  for (std::string_view line = take_any_line(block); !line.empty(); line = take_any_line(block)) {
    // A line that begins with a blank continues the previous one.
    is_removed =
        is_loss_name(line.substr(0, line.find(':'))) || (is_removed && is_blank(line.front()));
    if (!is_removed) made.append(line).append("\r\n");
  }
  if (count != 0)
    made.append(loss_header).append(": ").append(std::to_string(count)).append("\r\n");
  return made.append("\r\n");
}

std::string without_loss_property(std::string_view encoded) {
  std::string kept;
  for (mqtt::field_reader fields(encoded); !fields.rest().empty();) {
    const std::string_view before = fields.rest();
    const auto id = static_cast<mqtt::property_id>(fields.byte());
    bool is_removed = false;
    if (id == mqtt::property_id::user_property) is_removed = is_loss_name(fields.text());
    if (id == mqtt::property_id::payload_format)
      fields.byte();
    else
      fields.text();
    if (!is_removed) kept.append(before.substr(0, before.size() - fields.rest().size()));
  }
  return kept;
}

std::string with_loss_property(std::string_view packet, std::uint64_t count,
                               std::size_t bytes_max) {
  mqtt::field_reader fields(packet);
  const auto flags = static_cast<std::uint8_t>(fields.byte() & 0xfU);
  fields.variable_number();
  mqtt::publish_packet parts = mqtt::read_publish(flags, fields.rest(), mqtt::version::v5);
  std::string properties(parts.properties);
  mqtt::append_field(mqtt::begin_property(properties, mqtt::property_id::user_property),
                     loss_header);
  mqtt::append_field(properties, std::to_string(count));
  parts.properties = properties;
  std::string made;
  return mqtt::append_publish(made, parts, bytes_max) ? made : std::string();
}

}  // namespace wirebird::protocol
