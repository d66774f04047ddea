#include "protocol/mqtt/property_headers.hh"

#include "protocol/base64.hh"
#include "protocol/headers.hh"
#include "protocol/mqtt/fields.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/mqtt/topics.hh"

#include <algorithm>
#include <array>

namespace wirebird::protocol::mqtt {

namespace {

constexpr std::string_view expiry_header = "Nmqtt-Expires";
constexpr std::string_view format_header = "Nmqtt-Format";
constexpr std::string_view correlation_header = "Nmqtt-Correlation";
constexpr std::string_view encoded_type_header = "Nmqtt-Content-Type";
/// The name and the value of a user property in Base64, with a dot between them.
constexpr std::string_view encoded_user_header = "Nmqtt-User";

std::string folded(std::string_view text) {
  std::string lower(text);
  for (char& letter : lower)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter | 0x20);
  return lower;
}

bool is_printable_text(std::string_view text) noexcept {
  return is_valid_text(text) && std::ranges::none_of(text, [](char letter) {
           return static_cast<std::uint8_t>(letter) < ' ' || letter == '\x7f';
         });
}

/// Some nats-servers search a whole block for the name of a header, so a value must not have one.
bool is_safe_header_value(std::string_view text) {
  constexpr auto none = std::string_view::npos;
  return is_printable_text(text) && !text.starts_with(' ') && !text.ends_with(' ') &&
         text.find("Nats-") == none && text.find("Nmqtt-") == none &&
         text.find("KV-Operation") == none && folded(text).find("nats-request-info") == none;
}

/// Whether it is a token that neither servers nor JetStream nor client libraries act on.
bool is_safe_header_name(std::string_view name) {
  static constexpr std::array<std::string_view, 7> reserved{
      "content-type", "kv-operation",  "status", "accept-encoding",
      "traceparent",  "uber-trace-id", "b3"};
  const std::string lower = folded(name);
  return !name.empty() && is_safe_header_value(name) &&
         lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~") ==
             std::string::npos &&
         !lower.starts_with("nats-") && !lower.starts_with("nmqtt-") &&
         !lower.starts_with("x-b3-") && std::ranges::find(reserved, lower) == reserved.end();
}

void append_header_line(std::string& lines, std::string_view name, std::string_view value) {
  lines.append(name).append(": ").append(value).append("\r\n");
}

bool fits_property(std::string_view text) noexcept {
  return text.size() <= UINT16_MAX && is_valid_text(text);
}

void append_user_property(std::string& out, std::string_view name, std::string_view value) {
  if (!fits_property(name) || !fits_property(value)) return;
  append_field(begin_property(out, property_id::user_property), name);
  append_field(out, value);
}

}  // namespace

std::string lines_of(const property_set& all) {
  std::string lines;
  if (all.payload_format)
    append_header_line(lines, format_header, *all.payload_format == 0 ? "0" : "1");
  if (all.content_type && is_safe_header_value(*all.content_type))
    append_header_line(lines, "Content-Type", *all.content_type);
  else if (all.content_type)
    append_header_line(lines, encoded_type_header, to_base64(*all.content_type));
  if (std::string subject; all.response_topic && subject_of_topic(*all.response_topic, subject))
    append_header_line(lines, response_header, to_base64(subject));
  if (all.correlation_data)
    append_header_line(lines, correlation_header, to_base64(*all.correlation_data));
  for (const auto& [name, value] : all.user) {
    if (is_safe_header_name(name) && is_safe_header_value(value))
      append_header_line(lines, name, value);
    else
      append_header_line(lines, encoded_user_header,
                         to_base64(name).append(".").append(to_base64(value)));
  }
  return lines;
}

std::string expiry_line(std::uint32_t seconds, std::uint64_t now) {
  std::string line;
  // With an interval of 0, the subscribers that are connected still have to get the message.
  append_header_line(line, expiry_header,
                     std::to_string(now + std::uint64_t{std::max(seconds, 1U)} * 1000));
  return line;
}

std::string property_lines_in(std::string_view block) {
  static constexpr std::array own{expiry_header,       format_header,       correlation_header,
                                  encoded_type_header, encoded_user_header, response_header,
                                  publisher_header};
  std::string lines;
  for (const auto& [name, value] : headers(block)) {
    const bool is_property = name.starts_with("Nmqtt-")
                                 ? std::ranges::find(own, name) != own.end()
                                 : name == "Content-Type" || is_safe_header_name(name);
    if (is_property && is_safe_header_value(value)) append_header_line(lines, name, value);
  }
  return lines;
}

std::string block_of(std::string_view lines) {
  return lines.empty() ? std::string() : header_writer().add_lines(lines).finish();
}

std::uint64_t expiry_in(std::string_view block) noexcept {
  if (block.find(expiry_header) == std::string_view::npos) return 0;
  return number_in(header_value(block, expiry_header));
}

std::uint32_t seconds_until(std::uint64_t expiry, std::uint64_t now) noexcept {
  if (expiry <= now) return 0;
  return static_cast<std::uint32_t>(
      std::min<std::uint64_t>((expiry - now - 1) / 1000 + 1, UINT32_MAX));
}

message_properties properties_in(std::string_view block) {
  message_properties found;
  if (block.empty() || block == publish_headers(0)) return found;
  std::optional<std::string> type;
  std::string_view format;
  bool is_from_device = false;
  for (const auto& [name, value] : headers(block)) {
    if (name.starts_with("Nmqtt-")) {
      is_from_device = true;
      if (name == expiry_header) found.expiry = number_in(value);
      if (name == format_header) format = value;
      if (name == encoded_type_header) type = from_base64(value);
      if (name == response_header) found.response_subject = from_base64(value).value_or("");
      if (name == correlation_header) found.correlation_data = from_base64(value);
      if (name == publisher_header) found.publisher = value;
      if (name == retain_line.substr(0, retain_line.find(':'))) found.retains = true;
      if (name != encoded_user_header) continue;
      const auto user_name = from_base64(value.substr(0, value.find('.')));
      const auto user_value = from_base64(value.substr(value.find('.') + 1));
      if (user_name && user_value) append_user_property(found.encoded, *user_name, *user_value);
    } else if (is_printable_text(name) && is_printable_text(value)) {
      if (!type && folded(name) == "content-type")
        type = value;
      else if (!is_from_device || !name.starts_with("Nats-"))
        append_user_property(found.encoded, name, value);
    }
  }
  if (type && fits_property(*type))
    append_field(begin_property(found.encoded, property_id::content_type), *type);
  if (!format.empty())
    begin_property(found.encoded, property_id::payload_format)
        .push_back(format == "1" ? '\1' : '\0');
  return found;
}

std::string message_properties::section(std::uint32_t subscription_id, std::uint64_t now) const {
  std::string out;
  if (expiry != 0)
    append_uint32(begin_property(out, property_id::message_expiry), seconds_until(expiry, now));
  if (subscription_id != 0)
    append_variable_number(begin_property(out, property_id::subscription_id), subscription_id);
  if (!response_subject.empty() && response_subject.size() <= UINT16_MAX) {
    std::string topic;
    topic_of_subject(response_subject, topic);
    // The response must not arrive at another subject.
    if (std::string again; subject_of_topic(topic, again) && again == response_subject)
      append_field(begin_property(out, property_id::response_topic), topic);
  }
  if (correlation_data && correlation_data->size() <= UINT16_MAX)
    append_field(begin_property(out, property_id::correlation_data), *correlation_data);
  out.append(encoded);
  return out;
}

}  // namespace wirebird::protocol::mqtt
