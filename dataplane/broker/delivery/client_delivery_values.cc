// The deliveries of values to the tables of clients with an `interval`.
#include "dataplane/broker/connection/output/output_trace.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/delivery/client_delivery.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/message/oversized_reply.hh"
#include "dataplane/broker/subjects/shadow.hh"

#include <string>

namespace wirebird::broker {
namespace {

/// returns: the subscription that the client has made, of which a set may list a shadow.
subscription& original_of(subscription& member) noexcept {
  return member.is_shadow ? *source_of(member).original : member;
}

void store_for_nats_readers(const value_reader& reader, const publication& message,
                            std::string_view subject, instant now) {
  const protocol::batch_item& item = message.item;
  value_view value{.headers = {}, .payload = {}, .size = item.total_size};
  std::string headers;
  std::string payload;
  if (message.is_shared()) {
    value.headers = headers_of(message, headers);
    static_cast<void>(payload_of(message, payload));
    value.payload = payload.append("\r\n");
  } else {
    const std::size_t bytes = item.total_size - item.header_size + 2;
    value.headers = item.headers();
    value.payload = {item.body + item.body_bytes - bytes, bytes};
  }
  reader.client->store(reader, subject, value, now);
}

}  // namespace

[[gnu::noinline]] void client_delivery::to_own_table(subscription& by, const publication& message,
                                                     const protocol::batch_item& shown) {
  if (with_.taps.is_any) [[unlikely]]
    show_to_taps(by, message, shown);
  store_for_nats_readers(*interval_of(*by.owner)->find(by), message, shown.subject,
                         with_.batch.now);
}

bool client_delivery::is_value_for(const reader_set& readers, const publication& message) const {
  if (!message.item.reply.empty()) return false;
  subscription& first = *readers.members().front();
  std::string_view subject = message.item.subject;
  if (first.is_shadow)
    subject = source_of(first).rule->to_importer.apply(subject, with_.subject_buffer);
  // The permissions of each reader decide about a guarded copy.
  if (message.from.needs_checks && may_be_guarded(subject)) return false;
  const subscription& by = original_of(first);
  if (by.is_offered && mqtt_delivery::has_qos(message)) return false;
  return is_value_subject(by.owner->dropping().held().rule(), subject);
}

std::optional<bool> client_delivery::to_table(const reader_set& readers,
                                              const publication& message) {
  subscription& first = *readers.members().front();
  publication value = message.view();
  if (first.is_shadow) value.item.subject = imported_subject(first, message);
  if (value.item.subject.empty()) return false;
  const value_reader& reader = *interval_of(*first.owner)->find(original_of(first));
  if (!reader.readers->has_memory_for(value.item.subject.size() + value.item.total_size))
    return std::nullopt;
  const message_trace* const trace = message.from.trace;
  const bool is_trace_only = trace != nullptr && trace->is_trace_only();
  bool is_taken = is_trace_only;
  value.item.count = 1;
  for (std::uint32_t i = 0; i < message.item.count && !is_trace_only; ++i) {
    value.item.body = message.item.body + std::size_t{i} * message.item.stride;
    if (store_value(readers, reader, value)) is_taken = true;
  }
  if (trace != nullptr) [[unlikely]]
    trace_value(readers, value, is_taken);
  return is_taken;
}

bool client_delivery::store_value(const reader_set& readers, const value_reader& first,
                                  const publication& message) {
  const protocol::batch_item& item = message.item;
  subscriber& target = first.client->owner();
  const instant now = with_.batch.now;
  if (target.terms().is_mqtt) {
    const std::string_view packet = mqtt_.encode_value(*first.target, message);
    if (packet.empty()) return false;
    if (with_.rules.trace)
      for (const subscription* const each : readers.members()) trace_reply(*each->owner, packet);
    first.client->store(first, item.subject, {{}, packet, item.total_size - item.header_size}, now);
    return true;
  }
  if (item.total_size > target.flow().limits.max_payload) [[unlikely]] {
    message_builder builder(with_.messages);
    if (const auto error = error_for_oversized_reply(message, target, builder)) {
      store_for_nats_readers(first, *error, item.subject, now);
      return true;
    }
  }
  if (with_.taps.is_any) [[unlikely]]
    for (subscription* const each : readers.members())
      show_to_taps(original_of(*each), message, item);
  store_for_nats_readers(first, message, item.subject, now);
  return true;
}

void client_delivery::trace_value(const reader_set& readers, const publication& message,
                                  bool is_taken) {
  message_trace& trace = *message.from.trace;
  for (const subscription* const each : readers.members()) {
    const account_state& account = *each->owner->terms().account;
    if (each->is_shadow) trace.add_stream_export(account.name, message.item.subject);
    if (each->is_shadow && !source_of(*each).rule->allows_trace) continue;
    trace.add_egress({.to = each->owner->identity(),
                      .account = account.id == trace.record().account ? "" : account.name,
                      .subscription = plain_subject(each->subject->text()),
                      .queue = {},
                      .error = is_taken ? std::string_view() : egress_closed});
  }
}

}  // namespace wirebird::broker
