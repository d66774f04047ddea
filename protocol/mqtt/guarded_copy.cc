#include "protocol/mqtt/guarded_copy.hh"

#include "protocol/mqtt/ledger.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/gateway.hh"
#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>

namespace wirebird::protocol::mqtt {

namespace {

constexpr std::size_t name_tag_size = 8;
constexpr std::string_view loaded_subjects = "$MQTT.JSA.*.API.STREAM.MSG.GET.*";

std::string_view front_token(std::string_view subject) noexcept {
  return subject.substr(0, subject.find('.'));
}

std::string deliver_subject_of(std::string_view from_hash) {
  return std::string("$MQTT.sub.").append(front_token(from_hash));
}

/// Takes the prefix of the stream off the subject, and reads the header of an imported message.
void read_stored_part(guarded_copy& copy, std::string_view block) noexcept {
  if (!copy.subject.starts_with(message_stream.prefix)) return;
  copy.subject.remove_prefix(message_stream.prefix.size());
  const std::string_view value = header_value(block, imported_header);
  copy.is_imported = !value.empty();
  copy.is_confined = value.starts_with('!');
  if (value.size() <= 2 * name_tag_size) return;
  copy.origin = value.substr(1, 2 * name_tag_size);
  copy.domain = value.substr(1 + 2 * name_tag_size);
}

std::optional<guarded_copy> read_addressed_copy(std::string_view subject,
                                                std::string_view block) noexcept {
  using enum guarded_copy::form;
  if (matches(loaded_subjects, subject))
    return guarded_copy{.kind = loaded, .address = front_token(subject.substr(reply_root.size()))};
  const std::optional<envelope> posted = read_envelope(subject);
  if (!posted) return std::nullopt;
  guarded_copy copy{posted->kind == live_envelope ? relay : job, posted->subject, posted->reply,
                    posted->address};
  if (copy.kind == job) read_stored_part(copy, block);
  return copy;
}

}  // namespace

bool may_match_envelope(std::string_view pattern) noexcept {
  return overlap("$MQTT.JSA.*.GL.*.*.>", pattern) || overlap("$MQTT.JSA.*.GM.*.*.>", pattern) ||
         overlap(loaded_subjects, pattern);
}

std::optional<guarded_copy> read_guarded_copy(std::string_view subject, std::string_view reply,
                                              std::string_view headers) noexcept {
  using enum guarded_copy::form;
  if (may_be_envelope(subject)) return read_addressed_copy(subject, headers);
  if (headers.size() <= publish_headers(1).size()) return std::nullopt;
  guarded_copy copy{write, subject, bare_reply(reply)};
  if (names_subject(copy.reply)) {
    const delivered_names names = split_ack_reply(copy.reply);
    copy = {delivery, names.subject, names.reply};
  }
  read_stored_part(copy, headers);
  return copy.is_imported ? std::optional(copy) : std::nullopt;
}

revealed_topics topics_revealed_by(std::string_view subject, std::string_view headers) noexcept {
  for (const std::string_view prefix : {message_stream.prefix, retained_stream.prefix})
    if (subject.starts_with(prefix)) return {.subject = subject.substr(prefix.size())};
  if (subject.starts_with(unreleased_stream.prefix))
    return {header_value(headers, "Nmqtt-Subject"), header_value(headers, "Nmqtt-Mapped")};
  return {.is_unknown = subject.starts_with(reply_root)};
}

bool is_confined(std::string_view block) noexcept {
  return header_value(block, imported_header).starts_with('!');
}

std::string with_confinement(std::string_view block, bool is_on) {
  std::string changed(block);
  const std::ptrdiff_t at = header_value(block, imported_header).data() - block.data();
  changed.begin()[at] = is_on ? '!' : '-';
  return changed;
}

std::string_view answer_to_refused(const guarded_copy& copy) {
  using enum guarded_copy::form;
  // A group's message is offered for 2 s, so that a permitted member can reconnect.
  constexpr std::uint64_t offers_max = 20;
  constexpr std::string_view offer_again = R"(-NAK {"delay":100000000})";
  if (copy.kind == write && copy.reply.starts_with(reply_root))
    return R"({"error":{"code":403,"description":"a leaf connection refuses their topic"}})";
  const auto info = read_ack_subject(copy.reply);
  if (!info) return {};
  const bool is_shared = !deliver_subject_of_job(copy.reply).empty();
  if (copy.kind == delivery)
    return is_shared && info->deliveries < offers_max ? offer_again : "+ACK";
  return copy.kind == job && is_shared ? offer_again : "";
}

std::string site_tag(std::string_view site) {
  std::string name(site);
  std::ranges::replace(name, ' ', '_');  // as in the handshake of a leaf connection
  return account_tag(name).substr(0, name_tag_size);
}

std::string origin_tag(std::string_view site, std::string_view account) {
  return site_tag(site) + account_tag(account).substr(0, name_tag_size);
}

std::string deliver_subject_of_job(std::string_view ack_subject) {
  const std::size_t at = ack_subject.find(shared_consumer_prefix);
  if (at == std::string_view::npos) return {};
  return deliver_subject_of(ack_subject.substr(at + shared_consumer_prefix.size()));
}

std::string deliver_subject_of_idle(std::string_view subject) {
  if (subject.starts_with(group_filter_prefix) || !matches("$MQTT.JSA.*.idle", subject)) return {};
  return deliver_subject_of(subject.substr(reply_root.size()));
}

}  // namespace wirebird::protocol::mqtt
