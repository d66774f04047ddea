#include "dataplane/broker/publish/mqtt_delivery.hh"

#include "dataplane/broker/flow/output_trace.hh"
#include "dataplane/broker/flow/overflow_policy.hh"
#include "dataplane/broker/publish/mapped_subject.hh"
#include "dataplane/broker/publish/message_builder.hh"
#include "dataplane/broker/publish/special_headers.hh"
#include "protocol/mqtt/property_headers.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/route/gateway.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <cstring>

namespace wirebird::broker {

namespace mqtt = protocol::mqtt;

namespace {

/// Permissions, imports and mappings on the way may have separated a message from its stored copy.
bool is_from_other_cluster(const publication& message) noexcept {
  const link_source* const link = message.from.link;
  return link != nullptr && (link->of() != link_class::route || !link->origin_name().empty());
}

/// Whether `$MQTT_msgs` of the message's account gets a message with QoS 1 or 2 too. The header
/// with the QoS remains when a stream, a service import or a NATS client passes a message on.
[[gnu::noinline]] stored_copy copy_in_own_account(const publication& message,
                                                  std::string_view subject,
                                                  std::string_view headers) {
  using enum stored_copy;
  const auto has_header = [headers](std::string_view name) {
    return headers.size() > mqtt::publish_headers(0).size() &&
           !mqtt::header_value(headers, name).empty();
  };
  if (has_header("Nats-Stream")) return none;
  // Only the request of a device has both a reply subject and a stored copy.
  if (const std::string_view reply = protocol::bare_reply(message.item.reply);
      !reply.empty() && (reply.starts_with("_R_.") || reply.starts_with("$JS.ACK.") ||
                         !has_header(mqtt::response_header)))
    return none;
  const account_state& account = *message.from.account;
  const bool is_imported = message.from.is_imported || has_header("Nats-Request-Info");
  if (is_imported && has_header(mqtt::response_header)) return none;
  if (!is_imported || has_mappings(account))
    return claims_stored_copy(headers) && !is_from_other_cluster(message) ? certain : possible;
  // A service import may carry the stored copy too.
  const std::string stored = mqtt::message_stream.subject(subject);
  const auto covers = [&](const auto& rule) { return protocol::matches(rule.subject, stored); };
  const bool is_exported =
      account.defined != nullptr && std::ranges::any_of(account.defined->service_exports, covers);
  return is_exported || is_from_other_cluster(message) ? possible : none;
}

/// Whether the stored copy of a message in `source` reaches the stream of `target`.
stored_copy copy_in_importer(const account_state& target, const account_state& source,
                             std::string_view subject) {
  const std::string stored = mqtt::message_stream.subject(subject);
  const auto covers = [&](const stream_source& each) {
    return each.exporter == source.id && protocol::matches(each.rule->local(), stored);
  };
  return std::ranges::any_of(target.streams, covers) ? stored_copy::possible : stored_copy::none;
}

}  // namespace

std::string with_time_of_death(std::string_view payload, const options& rules, instant now) {
  const duration unix_time = now.time_since_epoch() + rules.wall_clock_offset;
  return mqtt::with_timestamp(payload, static_cast<std::uint64_t>(unix_time / 1ms));
}

[[gnu::noinline]] bool mqtt_delivery::deliver(subscription& by, const publication& message,
                                              const protocol::batch_item& shown) {
  const std::string_view subject = shown.subject;
  if (mqtt::is_hidden_from(by.sid(), subject)) return false;
  if (by.is_mqtt_5) [[unlikely]] {
    encode_for(by, message, shown);
    if (packets_.empty()) return false;
  } else if (!is_encoded_ || subject != subject_) {
    encode(message, subject);
  }
  const protocol::batch_item& item = message.item;
  if (packets_.empty()) {
    with_.counts.deliveries_refused.add(item.count);
    return false;
  }
  subscriber& target = *by.owner;
  stored_copy copy = by.has_consumer ? copy_ : stored_copy::none;
  if (copy != stored_copy::none && target.terms().account != message.from.account)
    copy = copy_in_importer(*target.terms().account, *message.from.account, subject);
  const auto withholds = [&](stored_copy of) {
    return target.withhold({by.sid(), subject, packets_, of, published_qos_}, with_.batch.now);
  };
  if (copy != stored_copy::none && withholds(copy)) return true;
  if ((by.is_new && withholds(stored_copy::none)) || write_all(target)) {
    by.delivered += item.count;
    if (target.is_open())
      writer_.on_written(target, *message.from.account, item.count,
                         item.count * (item.total_size - item.header_size));
    return true;
  }
  bool is_taken = false;
  for (std::string_view rest = packets_; !rest.empty() && target.is_open();) {
    const std::string_view packet = rest.substr(0, mqtt::read_fixed_header(rest).packet_size());
    rest.remove_prefix(packet.size());
    if (deliver_one(by, message, packet)) is_taken = true;
  }
  return is_taken;
}

inline bool mqtt_delivery::prepare(const publication& message, std::string_view subject) {
  constexpr std::size_t timestamp_bytes_max = 11;
  const protocol::batch_item& item = message.item;
  const std::size_t size = item.total_size - item.header_size;
  const std::string_view headers = headers_of(message, pieces_);
  published_qos_ = mqtt::qos_in(headers);
  copy_ = published_qos_ == 0 ? stored_copy::none : copy_in_own_account(message, subject, headers);
  last_ = nullptr;
  if (subject != subject_) {
    subject_.clear();
    subject_.append(subject);
    mqtt::topic_of_subject(subject, topic_);
    // A client has to close its connection on such a topic.
    if (!mqtt::is_valid_text(topic_)) topic_.clear();
  }
  packets_.clear();
  return !topic_.empty() && mqtt::fits_publish(topic_.size(), size + timestamp_bytes_max);
}

[[gnu::noinline]] void mqtt_delivery::encode_for(const subscription& by, const publication& message,
                                                 const protocol::batch_item& shown) {
  const instant now = with_.batch.now;
  is_encoded_ = false;
  if (!prepare(message, shown.subject)) return with_.counts.deliveries_refused.add(shown.count);
  const bool is_death = mqtt::sparkplug_kind_of(shown.subject) == mqtt::sparkplug_kind::death;
  std::string header_pieces;
  std::string stamped;
  for (std::uint32_t i = 0; i < shown.count; ++i) {
    const publication one = message.only(i);
    std::string_view payload = payload_of(one, pieces_);
    if (is_death) payload = stamped = with_time_of_death(payload, with_.rules, now);
    by.owner->encode(
        {by.sid(), shown.subject, headers_of(one, header_pieces), payload, shown.reply}, packets_,
        now);
  }
  if (const char* const reply = message.item.reply.data(); shown.reply.data() != reply)
    with_.routed.remember(by.owner->id(),
                          {reply, protocol::routed_prefix_bytes + shown.reply.size()}, now);
}

[[gnu::flatten]] void mqtt_delivery::encode(const publication& message, std::string_view subject) {
  is_encoded_ = true;
  if (!prepare(message, subject)) return;
  const protocol::batch_item& item = message.item;
  const std::size_t size = item.total_size - item.header_size;
  const char* const first = payload_of(message, pieces_).data();
  const mqtt::sparkplug_kind kind = mqtt::sparkplug_kind_of(subject);
  if (kind == mqtt::sparkplug_kind::death) {
    for (std::size_t i = 0; i < item.count; ++i) {
      const auto payload =
          with_time_of_death({first + i * item.stride, size}, with_.rules, with_.batch.now);
      mqtt::append_publish_front(packets_, {}, 0, topic_, payload.size());
      packets_.append(payload);
    }
    return;
  }
  const bool retains = kind == mqtt::sparkplug_kind::birth_certificate;
  mqtt::append_publish_front(packets_, {.retains = retains}, 0, topic_, size);
  const std::size_t front = packets_.size();
  packets_.append(first, size);
  if (item.count == 1) return;
  packets_.resize(item.count * (front + size));
  for (std::size_t i = 1; i < item.count; ++i) {
    char* const packet = packets_.data() + i * (front + size);
    std::memcpy(packet, packets_.data(), front);
    std::memcpy(packet + front, first + i * item.stride, size);
  }
}

bool mqtt_delivery::write_all(subscriber& target) {
  const std::size_t bytes = packets_.size();
  if (!writer_.takes_unchecked(target, false, bytes)) return false;
  stream::send_queue& out = target.output();
  if (bytes >= shared_text_min && last_ != nullptr && last_ != &target && last_->is_open() &&
      last_->output().end_position() == last_end_ && last_->output().size() >= bytes &&
      out.append_end_of(last_->output(), bytes))
    return true;
  if (!out.append_copy(as_bytes(packets_))) return false;
  last_ = &target;
  last_end_ = out.end_position();
  return true;
}

bool mqtt_delivery::deliver_one(subscription& by, const publication& message,
                                std::string_view packet) {
  subscriber& target = *by.owner;
  const instant now = with_.batch.now;
  const std::uint32_t size = message.item.total_size - message.item.header_size;
  const bool is_behind = target.has_policy() && target.overflow().must_hold();
  const bool has_room =
      !is_behind &&
      (!with_.memory_use.output_is_full() || with_.eviction.make_room(now) ||
       with_.memory_use.may_use_spare(target.output().pinned_bytes() + packet.size()));
  if (!target.is_open()) return false;
  if (with_.rules.trace) trace_reply(target, packet);
  if (has_room && target.output().append_copy(as_bytes(packet))) {
    writer_.on_written(target, *message.from.account, 1, size);
  } else if (target.has_policy()) {
    const protocol::message_op key{.subject = subject_, .sid = by.sid(), .total_size = size};
    target.overflow().hold_message({.line = key, .tail = packet, .hides_line = true}, now);
  } else {
    target.on_delivery_failed(now);
    return false;
  }
  ++by.delivered;
  return true;
}

}  // namespace wirebird::broker
