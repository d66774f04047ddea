#include "dataplane/broker/delivery/mqtt_delivery.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/api/session_port.hh"
#include "dataplane/broker/connection/output/output_trace.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/route/gateway.hh"

#include <cstring>

namespace wirebird::broker {

namespace mqtt = protocol::mqtt;

namespace {

/// The dialect of a subscriber, for the calls of one statement. They must not publish.
fanout_guard::scope<client_dialect> dialect_of(subscriber& client) noexcept {
  return client.flow().batch.guard.call(client.dialect());
}

std::string with_time_of_death(std::string_view payload, const options& rules, instant now) {
  const duration unix_time = now.time_since_epoch() + rules.wall_clock_offset;
  return mqtt::with_timestamp(payload, static_cast<std::uint64_t>(unix_time / 1ms));
}

}  // namespace

bool mqtt_delivery::has_qos(const publication& message) {
  std::string pieces;
  return mqtt::qos_in(headers_of(message, pieces)) > 0;
}

[[gnu::noinline]] bool mqtt_delivery::offer(subscription& by, const publication& message,
                                            const protocol::batch_item& shown,
                                            std::string_view headers, reached_as role) {
  const std::uint8_t qos = mqtt::qos_in(headers);
  if (qos == 0 && by.group == nullptr) return false;
  if (by.owner->has_policy())
    by.owner->dropping().release_value_of(by, shown.subject, with_.batch.now);
  const link_source* const link = message.from.link;
  std::string pieces;
  if (!dialect_of(*by.owner)->offer(
          {{by.sid(), {shown.subject, payload_of(message, pieces), headers, shown.reply}},
           qos,
           message.from.account->id,
           claims_stored_copy(headers),
           message.from.is_imported,
           link != nullptr && (link->of() != link_class::route || !link->origin_name().empty()),
           role == reached_as::subgroup_member}))
    return false;
  // The dialect has taken only the first message.
  for (std::uint32_t i = 1; i < shown.count && by.owner->is_open(); ++i) {
    protocol::batch_item one = shown;
    one.count = 1;
    forget_item();
    static_cast<void>(deliver(by, message.only(i), one, role));
    forget_item();
  }
  return true;
}

[[gnu::noinline]] bool mqtt_delivery::deliver(subscription& by, const publication& message,
                                              const protocol::batch_item& shown, reached_as role) {
  WIREBIRD_ASSERT(by.owner != nullptr);
  const std::string_view subject = shown.subject;
  if (mqtt::is_hidden_from(by.sid(), subject)) return false;
  subscriber& target = *by.owner;
  if (by.is_offered && offer(by, message, shown, headers_of(message, pieces_), role)) return true;
  if (by.is_encoded) [[unlikely]] {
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
  if ((by.is_withheld && dialect_of(target)->withhold(by.sid(), subject, packets_)) ||
      write_all(target)) {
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
    if (deliver_one(by, message, shown, packet)) is_taken = true;
  }
  return is_taken;
}

[[gnu::noinline]] std::string_view mqtt_delivery::encode_value(const subscription& by,
                                                               const publication& message) {
  WIREBIRD_ASSERT(message.item.count == 1);
  if (mqtt::is_hidden_from(by.sid(), message.item.subject)) return {};
  if (by.is_encoded)
    encode_for(by, message, message.item);
  else
    encode(message, message.item.subject);
  if (packets_.empty() && !by.is_encoded) with_.counts.deliveries_refused.add();
  forget_item();
  return packets_;
}

inline bool mqtt_delivery::prepare(const publication& message, std::string_view subject) {
  constexpr std::size_t timestamp_bytes_max = 11;
  const protocol::batch_item& item = message.item;
  const std::size_t size = item.total_size - item.header_size;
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
    dialect_of(*by.owner)->encode(
        {by.sid(), {shown.subject, payload, headers_of(one, header_pieces), shown.reply}},
        packets_);
  }
  if (const char* const reply = message.item.reply.data(); shown.reply.data() != reply)
    with_.routed.remember(*by.owner->terms().account, by.owner->id(),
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
                                const protocol::batch_item& shown, std::string_view packet) {
  subscriber& target = *by.owner;
  const instant now = with_.batch.now;
  const std::uint32_t size = message.item.total_size - message.item.header_size;
  const policy_path path =
      target.has_policy() ? target.dropping().choose_path(by, shown, now) : policy_path::direct;
  if (path == policy_path::interval) [[unlikely]] {
    if (with_.rules.trace) trace_reply(target, packet);
    interval_client& client = *interval_of(target);
    client.store(*client.find(by), subject_, {{}, packet, size}, now);
    return true;
  }
  const bool has_room =
      path == policy_path::direct &&
      (!with_.memory_use.output_is_full() || with_.eviction.make_room(now) ||
       with_.memory_use.may_use_spare(target.output().pinned_bytes() + packet.size()));
  if (!target.is_open()) return false;
  if (with_.rules.trace) trace_reply(target, packet);
  if (has_room && target.output().append_copy(as_bytes(packet))) {
    writer_.on_written(target, *message.from.account, 1, size);
  } else if (target.has_policy()) {
    const protocol::message_op key{.subject = subject_, .sid = by.sid(), .total_size = size};
    target.dropping().hold_message({.line = key,
                                    .tail = packet,
                                    .hides_line = true,
                                    .is_value = shown.reply.empty() && by.group == nullptr},
                                   now);
  } else {
    target.on_delivery_failed(now);
    return false;
  }
  ++by.delivered;
  return true;
}

}  // namespace wirebird::broker
