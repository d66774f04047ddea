// How retained messages reach a client with QoS 1 and 2.
#include "dataplane/mqtt/mqtt_client.hh"
#include "dataplane/mqtt/retained_messages.hh"

#include <string>
#include <utility>

namespace wirebird::mqtt {

/// These are not held to `max_ack_pending`, because the client's acknowledgements may lie behind
/// its next SUBSCRIBE. Without a free identifier they have QoS 0, as in nats-server.
void stored_deliveries::send_retained(const std::string& sid, std::uint8_t qos,
                                      const mqtt::message& message, std::uint64_t sequence) {
  qos = std::min(qos, message.flags.qos);
  if ((qos == 2 && store_.rules().rejects_qos2) || is_withheld(store_, message)) return;
  const std::size_t bytes = ledger_entry_bytes + sid.size() + 2 * message.subject.size() +
                            message.properties.size() + message.payload.size();
  if (qos == 0 || has_quota()) return write_retained(sid, qos, message, sequence);
  if (!may_queue(bytes) || client_->subscriber.has_newer_message(message.subject))
    return write_retained(sid, 0, message, sequence);
  std::string topic;
  topic_of_subject(message.subject, topic);
  const std::uint16_t restored_id = retained.restored_id(sid, sequence);
  if (!record_.is_clean) retained.open(sid, sequence, restored_id, qos);
  quota_->retained.emplace(std::move(topic),
                           waiting_retained{sid, qos, restored_id, message, sequence, bytes});
  queued_bytes_ += bytes;
  if (!std::exchange(quota_->has_retained, true)) client_->subscriber.settle_all();
}

void stored_deliveries::drop_waiting_retained(std::string_view topic) {
  if (quota_ == nullptr) return;
  for (auto [each, end] = quota_->retained.equal_range(topic); each != end;
       each = quota_->retained.erase(each)) {
    queued_bytes_ -= each->second.bytes;
    skip_retained(each->second.sid, each->second.sequence, each->second.restored_id);
  }
}

void stored_deliveries::skip_retained(const std::string& sid, std::uint64_t sequence,
                                      std::uint16_t restored_id) {
  if (retained.close(sid, sequence)) session_.save_ledger();
  free_restored(restored_id);
}

/// The client may have got the PUBLISH, and then only a PUBREL frees its identifier.
void stored_deliveries::free_restored(std::uint16_t id) {
  const delivery_ledger::entry* const known = ledger.find(id);
  if (known == nullptr || known->at != stage::restored) return;
  if (known->qos == 1) return ledger.erase(id);
  record_release(id, {});
}

void stored_deliveries::finish_lookup(const std::string& sid, bool is_recorded) {
  if (!retained.contains(sid)) return;
  for (const std::uint16_t id : retained.finish(sid)) free_restored(id);
  if (is_recorded && !retained.contains(sid)) session_.save_ledger();
}

void stored_deliveries::write_retained(const std::string& sid, std::uint8_t qos,
                                       const mqtt::message& message, std::uint64_t sequence,
                                       std::uint16_t restored_id) {
  client_subscriber& subscriber = client_->subscriber;
  const std::string headers = block_of(message.properties);
  const bool has_qos = message.flags.qos > 0;
  if (restored_id == 0 && has_qos) restored_id = retained.restored_id(sid, sequence);
  delivery_ledger::entry* const restored = ledger.find(restored_id);
  // The client may have acknowledged the message while its repetition has waited.
  if (restored_id != 0 && (restored == nullptr || restored->at != stage::restored)) return;
  if (!subscriber.may_receive(sid, message.subject) ||
      subscriber.has_newer_message(message.subject) ||
      has_expired(expiry_in(headers), worker_.unix_ms()))
    return skip_retained(sid, sequence, restored_id);
  const std::size_t size = message.payload.size();
  std::uint16_t id = qos > 0 ? restored_id : 0;
  if (id == 0 && qos > 0 && may_queue(size)) id = ledger.add({.qos = qos, .at = stage::sent});
  qos = id == 0 ? 0 : ledger.find(id)->qos;
  const bool is_repeated = id != 0 && id == restored_id;
  std::string packet = subscriber.packet_for({sid, {message.subject, message.payload, headers}},
                                             {qos, true, is_repeated}, id);
  if (has_qos && (id == 0 || packet.empty())) skip_retained(sid, sequence, restored_id);
  if (packet.empty()) return ledger.erase(is_repeated ? 0 : id);
  client_->port->count_for_subscription(sid);
  if (id != 0) {
    ledger.find(id)->at = stage::sent;
    use_quota(id);
    if (!record_.is_clean) retained.open(sid, sequence, id, qos);
  }
  if (qos < 2) return subscriber.send_message(packet, size);
  queued_bytes_ += size;
  if (quota_ != nullptr) ++quota_->unsent_retained;
  session_.save_ledger([=, this, subject = message.subject, bytes = std::move(packet)] {
    queued_bytes_ -= size;
    if (quota_ != nullptr && --quota_->unsent_retained == 0) send_soon();
    if (!client_->subscriber.has_newer_message(subject))
      return client_->subscriber.send_message(bytes, size);
    // The client may have acknowledged the identifier without the message.
    if (const auto* const known = ledger.find(id); known == nullptr || known->at != stage::sent)
      return;
    --in_flight_;
    if (quota_ != nullptr) quota_->used.erase(id);
    is_repeated ? void(ledger.find(id)->at = stage::restored) : ledger.erase(id);
    skip_retained(sid, sequence, id);
  });
}

void stored_deliveries::send_waiting_retained() {
  while (!quota_->retained.empty() && client_ != nullptr && has_quota()) {
    const waiting_retained next =
        std::move(quota_->retained.extract(quota_->retained.begin()).mapped());
    queued_bytes_ -= next.bytes;
    write_retained(next.sid, next.qos, next.message, next.sequence, next.restored_id);
  }
  if (!quota_->retained.empty()) return;
  quota_->has_retained = false;
  session_.soon([this] { client_->subscriber.settle_all(); });
}

}  // namespace wirebird::mqtt
