// How retained messages reach a client with QoS 1 and 2.
#include "dataplane/mqtt/mqtt_client.hh"

#include <utility>

namespace wirebird::mqtt {

/// These are not held to `max_ack_pending`, because the client's acknowledgements may lie behind
/// its next SUBSCRIBE. Without a free identifier they have QoS 0, as in nats-server.
void stored_deliveries::send_retained(std::string_view sid, std::uint8_t qos,
                                      const mqtt::message& message) {
  qos = std::min(qos, message.flags.qos);
  if (qos == 2 && store_.rules().rejects_qos2) return;
  const std::size_t bytes = ledger_entry_bytes + sid.size() + 2 * message.subject.size() +
                            message.properties.size() + message.payload.size();
  if (qos == 0 || has_quota()) return write_retained(sid, qos, message);
  if (!may_queue(bytes) || client_->subscriber.has_newer_message(message.subject))
    return write_retained(sid, 0, message);
  std::string topic;
  topic_of_subject(message.subject, topic);
  quota_->retained.emplace(std::move(topic),
                           waiting_retained{std::string(sid), qos, message, bytes});
  queued_bytes_ += bytes;
  if (!std::exchange(quota_->has_retained, true)) client_->subscriber.settle_all();
}

void stored_deliveries::drop_waiting_retained(std::string_view topic) {
  if (quota_ == nullptr) return;
  for (auto [each, end] = quota_->retained.equal_range(topic); each != end;
       each = quota_->retained.erase(each))
    queued_bytes_ -= each->second.bytes;
}

void stored_deliveries::write_retained(std::string_view sid, std::uint8_t qos,
                                       const mqtt::message& message) {
  client_subscriber& subscriber = client_->subscriber;
  const std::string headers = block_of(message.properties);
  if (!subscriber.may_receive(sid, message.subject) ||
      subscriber.has_newer_message(message.subject) ||
      has_expired(expiry_in(headers), worker_.unix_ms()))
    return;
  const std::size_t size = message.payload.size();
  std::uint16_t id = 0;
  if (qos > 0 && may_queue(size)) id = ledger.add({.qos = qos, .at = stage::sent});
  if (id == 0) qos = 0;
  std::string packet =
      subscriber.packet_for({sid, {message.subject, message.payload, headers}}, {qos, true}, id);
  if (packet.empty()) return ledger.erase(id);
  if (id != 0) use_quota(id);
  if (qos < 2) return client_->subscriber.send_message(packet, size);
  queued_bytes_ += size;
  if (quota_ != nullptr) ++quota_->unsent_retained;
  session_.save_ledger([this, size, id, subject = message.subject, bytes = std::move(packet)] {
    queued_bytes_ -= size;
    if (quota_ != nullptr && --quota_->unsent_retained == 0) send_soon();
    if (!client_->subscriber.has_newer_message(subject))
      return client_->subscriber.send_message(bytes, size);
    // The client may have acknowledged the identifier without the message.
    if (const auto* const known = ledger.find(id); known == nullptr || known->at != stage::sent)
      return;
    ledger.erase(id);
    --in_flight_;
    if (quota_ != nullptr) quota_->used.erase(id);
  });
}

void stored_deliveries::send_waiting_retained() {
  while (!quota_->retained.empty() && client_ != nullptr && has_quota()) {
    const waiting_retained next =
        std::move(quota_->retained.extract(quota_->retained.begin()).mapped());
    queued_bytes_ -= next.bytes;
    write_retained(next.sid, next.qos, next.message);
  }
  if (!quota_->retained.empty()) return;
  quota_->has_retained = false;
  session_.soon([this] { client_->subscriber.settle_all(); });
}

}  // namespace wirebird::mqtt
