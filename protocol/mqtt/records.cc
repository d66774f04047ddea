#include "protocol/mqtt/records.hh"

#include "protocol/base64.hh"
#include "protocol/headers.hh"
#include "protocol/hex.hh"
#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"
#include "protocol/mqtt/property_headers.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>

namespace wirebird::protocol::mqtt {

namespace {

char flags_digit(publish_flags flags) noexcept {
  return hex_digit_of(flags.bits());
}

/// Any client with the permission can write records, so their subjects are checked like input.
bool is_usable_subject(std::string_view subject) noexcept {
  return subject.size() <= subject_bytes_max && is_well_formed(subject) &&
         subject.find_first_of(" \t\r\n") == std::string_view::npos;
}

}  // namespace

header_writer& header_writer::add(std::string_view name, std::string_view value) {
  if (!value.empty() && value.find_first_of("\r\n") == std::string_view::npos)
    block_.append(name).append(":").append(value).append("\r\n");
  return *this;
}

[[gnu::noinline]] std::string_view header_value(std::string_view block,
                                                std::string_view name) noexcept {
  for (const auto& each : headers(block))
    if (each.name == name) return each.value;
  return {};
}

std::string_view publish_headers(std::uint8_t qos) noexcept {
  static constexpr std::array<std::string_view, 3> blocks{"NATS/1.0\r\nNmqtt-Pub:0\r\n\r\n",
                                                          "NATS/1.0\r\nNmqtt-Pub:1\r\n\r\n",
                                                          "NATS/1.0\r\nNmqtt-Pub:2\r\n\r\n"};
  return blocks[qos];
}

std::string_view publish_headers(const message& of, std::string& buffer, std::string_view lines) {
  const std::string_view plain = publish_headers(of.flags.qos);
  if (of.properties.empty() && lines.empty()) return plain;
  buffer.reserve(plain.size() + lines.size() + of.properties.size());
  buffer.assign(plain.substr(0, plain.size() - 2)).append(lines);
  return buffer.append(of.properties).append("\r\n");
}

std::string stored_headers(const message& of, std::string_view id) {
  std::string buffer;
  const std::string line = id.empty() ? std::string() : "Nats-Msg-Id:" + std::string(id) + "\r\n";
  return std::string(publish_headers(of, buffer, line));
}

[[gnu::flatten]] std::uint8_t qos_in(std::string_view header_block) noexcept {
  if (header_block.empty() || header_block == publish_headers(0)) return 0;
  if (header_block == publish_headers(1)) return 1;
  if (header_block == publish_headers(2)) return 2;
  const std::uint64_t qos = number_in(header_value(header_block, publish_header).substr(0, 1));
  return static_cast<std::uint8_t>(std::min<std::uint64_t>(qos, 2));
}

std::string account_tag(std::string_view account_name) {
  std::uint64_t hash = 0xcbf29ce484222325;  // FNV-1a
  for (const char letter : account_name)
    hash = (hash ^ static_cast<std::uint8_t>(letter)) * 0x100000001b3;
  std::string tag;
  for (; tag.size() < 16; hash >>= 4U) tag.push_back(hex_digit_of(hash));
  return tag;
}

std::string subject_of_client_id(std::string_view id) {
  if (id.find_first_of(" .*>") == std::string_view::npos) return std::string(id);
  std::string subject;
  for (const char letter : id) {
    switch (letter) {
      case ' ': subject.append("%20"); break;
      case '%': subject.append("%25"); break;
      case '*': subject.append("%2A"); break;
      case '.': subject.append("%2E"); break;
      case '>': subject.append("%3E"); break;
      default: subject.push_back(letter);
    }
  }
  return subject.append(".%");
}

std::string unreleased_headers(const message& of, std::string_view unmapped) {
  return header_writer()
      .add(publish_header, std::string{'2', flags_digit(of.flags)})
      .add("Nmqtt-Subject", of.subject)
      .add("Nmqtt-Mapped", unmapped == of.subject ? std::string_view() : unmapped)
      .add_lines(of.properties)
      .finish();
}

std::optional<message> read_unreleased(const stream_message& stored) {
  const std::string_view value = header_value(stored.headers, publish_header);
  const std::string_view subject = header_value(stored.headers, "Nmqtt-Subject");
  if (!value.starts_with('2') || !is_usable_subject(subject)) return std::nullopt;
  return message{std::string(subject),
                 stored.payload,
                 {2, (number_in(value.substr(1, 1), 16) & 1U) != 0},
                 {},
                 {},
                 property_lines_in(stored.headers)};
}

header_writer retained_headers(const message& of) {
  std::string topic;
  topic_of_subject(of.subject, topic);
  std::string flags(of.payload.empty() ? 1 : 0, '-');
  flags.push_back(flags_digit(of.flags));
  header_writer block;
  block.add("Nmqtt-RTopic", topic).add("Nmqtt-RFlags", flags);
  block.add("Nmqtt-ROrigin", of.origin).add("Nmqtt-RSource", of.user);
  std::string_view lines = of.properties;
  if (lines.ends_with(retain_line)) lines.remove_suffix(retain_line.size());
  block.add_lines(lines);
  return block;
}

std::optional<message> read_retained(const stream_message& stored) {
  message found;
  std::uint64_t flags = 0;
  if (const auto digits = header_value(stored.headers, "Nmqtt-RFlags"); !digits.empty()) {
    flags = number_in(digits, 16);
    found.payload = stored.payload;
    found.user = header_value(stored.headers, "Nmqtt-RSource");
    found.origin = header_value(stored.headers, "Nmqtt-ROrigin");
    found.properties = property_lines_in(stored.headers);
  } else {
    const std::array wanted{json_member{"subject", &found.subject}, json_member{"flags", &flags},
                            json_member{"msg", &found.payload}, json_member{"source", &found.user},
                            json_member{"origin", &found.origin}};
    if (!read_json_object(stored.payload, wanted)) return std::nullopt;
    found.payload = from_base64(found.payload).value_or("");
  }
  if (stored.subject.starts_with(retained_stream.prefix))
    found.subject = stored.subject.substr(retained_stream.prefix.size());
  found.flags = publish_flags::of(static_cast<unsigned>(flags));
  if (flags > 0xf || found.flags.qos > 2 || found.payload.empty() ||
      !is_usable_subject(found.subject))
    return std::nullopt;
  return found;
}

std::optional<consumer_record> read_consumer(std::string_view json) {
  constexpr std::size_t name_bytes_max = 255;
  consumer_record found{.json = std::string(json)};
  std::int64_t threshold = 0;
  const std::array wanted{json_member{"durable_name", &found.name},
                          json_member{"deliver_subject", &found.deliver_subject},
                          json_member{"max_ack_pending", &found.max_ack_pending},
                          json_member{"mem_storage", &found.is_volatile},
                          json_member{"inactive_threshold", &threshold}};
  if (!read_json_object(found.json, wanted)) return std::nullopt;
  const std::string& subject = found.deliver_subject;
  if (!is_usable_subject(found.name) || found.name.size() > name_bytes_max ||
      found.name.find_first_of(".*>") != std::string::npos || !is_usable_subject(subject) ||
      !is_literal(subject) ||
      !(subject.starts_with("$MQTT.sub.") || subject.starts_with("$MQTT.deliver.pubrel.")))
    return std::nullopt;
  found.is_volatile = found.is_volatile || threshold > 0;
  return found;
}

std::optional<session_record> read_session(std::string_view json) {
  constexpr std::size_t owner_bytes_max = 64;
  session_record found;
  std::uint64_t expiry = never_expires;
  const std::array wanted{json_member{"id", &found.client_id},
                          json_member{"clean", &found.is_clean},
                          json_member{"wirebird_ledger", &found.ledger},
                          json_member{"origin", &found.origin},
                          json_member{"wirebird_owner", &found.owner},
                          json_member{"wirebird_expiry", &expiry},
                          json_member{"wirebird_ended", &found.ended_at},
                          json_member{"wirebird_will", &found.will},
                          json_member{"wirebird_local", &found.is_local}};
  if (!read_json_object(json, wanted)) return std::nullopt;
  if (found.owner.size() > owner_bytes_max || !is_usable_subject(found.owner) ||
      found.owner.find_first_of(".*>") != std::string::npos)
    found.owner.clear();
  raw_members members = split_object(json);
  for (const auto& [subject, qos] : split_object(members["subs"]))
    if (is_usable_subject(subject) && is_valid_subscription(subject))
      found.filters[subject] =
          static_cast<std::uint8_t>(std::min<std::uint64_t>(number_in(qos), 2));
  found.expiry_seconds = static_cast<std::uint32_t>(std::min<std::uint64_t>(expiry, never_expires));
  for (const auto& [subject, text] : split_object(members["wirebird_options"]))
    if (const std::uint64_t bits = number_in(text); found.filters.contains(subject))
      found.options[subject] = {static_cast<std::uint32_t>(bits >> 2U & subscription_id_max),
                                (bits & 1U) != 0, (bits & 2U) != 0};
  raw_members consumers = split_object(members["cons"]);
  consumers[pubrel_sid] = members["pubrel"];
  for (const auto& [sid, configuration] : consumers)
    if (auto consumer = read_consumer(configuration)) found.consumers[sid] = std::move(*consumer);
  for (const auto& [sid, sequence] : split_object(members["wirebird_backlogs"]))
    if (sid != pubrel_sid && found.consumers.contains(sid))
      found.backlog_ends[sid] = number_in(sequence);
  return found;
}

std::string session_json(const session_record& record, std::string_view origin) {
  const auto append_member = [](std::string& object, std::string_view key, std::string_view json) {
    object.push_back(object.empty() ? '{' : ',');
    append_json_string(object, key);
    object.append(":").append(json);
  };
  std::string filters;
  for (const auto& [subject, qos] : record.filters)
    append_member(filters, subject, std::to_string(qos));
  std::string options;
  for (const auto& [subject, each] : record.options)
    append_member(options, subject,
                  std::to_string(each.identifier << 2U | (each.keeps_retain ? 2U : 0U) |
                                 (each.is_no_local ? 1U : 0U)));
  std::string consumers;
  for (const auto& [sid, consumer] : record.consumers)
    if (sid != pubrel_sid) append_member(consumers, sid, consumer.json);
  std::string backlogs;
  for (const auto& [sid, sequence] : record.backlog_ends)
    append_member(backlogs, sid, std::to_string(sequence));

  json_object_writer out;
  out.add("origin", origin);
  out.add("id", record.client_id);
  if (record.is_clean) out.add("clean", true);
  if (!filters.empty()) out.add_json("subs", filters + "}");
  if (!consumers.empty()) out.add_json("cons", consumers + "}");
  if (const auto pubrel = record.consumers.find(pubrel_sid); pubrel != record.consumers.end())
    out.add_json("pubrel", pubrel->second.json);
  out.add_if_set("wirebird_ledger", record.ledger);
  out.add_if_set("wirebird_owner", record.owner);
  if (record.is_local) out.add("wirebird_local", true);
  if (!options.empty()) out.add_json("wirebird_options", options + "}");
  if (!backlogs.empty()) out.add_json("wirebird_backlogs", backlogs + "}");
  if (record.may_expire()) out.add("wirebird_expiry", std::uint64_t{record.expiry_seconds});
  out.add_unless_zero("wirebird_ended", record.ended_at);
  out.add_if_set("wirebird_will", record.will);
  return std::move(out).finish();
}

}  // namespace wirebird::protocol::mqtt
