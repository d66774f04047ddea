#include "dataplane/broker/mqtt/stored_deliveries.hh"

#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

namespace {

/// About what the ledger and its index need for one identifier.
constexpr std::size_t ledger_entry_bytes = 320;

}  // namespace

void stored_deliveries::acknowledge(std::string_view ack_subject) {
  if (!ack_subject.empty()) session_.store().send({ack_subject});
}

bool stored_deliveries::may_queue(std::size_t bytes) const noexcept {
  const client_state& state = session_.store().context().state;
  return queued_bytes_ < state.rules.max_pending &&
         state.heap.may_take(std::max(charge_.bytes(),
                                      state.tenants.charged_heap_bytes(session_.store().account())),
                             bytes);
}

void stored_deliveries::on_message(const std::string& sid, const std::string& consumer,
                                   std::uint8_t qos, const internal_message& message,
                                   instant offered_at) {
  const auto info = mqtt::read_ack_subject(message.reply);
  mqtt_client& client = *session_.client();
  if (info && recovery_ != nullptr) count_recovered(consumer, info->sequence);
  // A reload may have forbidden the subscription. Its messages then stay in the stream.
  if (!info || !message.subject.starts_with(mqtt::message_stream.prefix) ||
      !client.is_subscribed(sid) || !client.may_use_consumers())
    return;
  const std::string_view subject = message.subject.substr(mqtt::message_stream.prefix.size());
  qos = std::min(qos, mqtt::qos_in(message.headers));
  std::uint16_t id = ledger.id_of(consumer, info->sequence);
  if (qos == 0 || !client.may_receive(sid, subject)) return acknowledge(message.reply);
  if (id == 0 && !mqtt::is_shared(sid))
    session_.count_copy(sid, copy_event::delivered, {subject, message.payload});
  if (session_.catch_up != nullptr) session_.catch_up->on_delivered(subject);
  if (id == 0 && ledger.was_received(consumer, *info))
    return session_.when_saved([this, reply = std::string(message.reply)] { acknowledge(reply); });
  // JetStream offers the message again after `ack_wait`.
  if (!may_queue(message.payload.size())) return;

  std::string stamped;
  const std::string_view payload = client.outgoing_payload(subject, message.payload, stamped);
  const outgoing_message outgoing{sid, subject, message.headers, payload};
  if (id == 0) {
    id = ledger.add({consumer, *info, qos, stage::queued, std::string(message.reply),
                     offered_at.time_since_epoch()});
    if (id != 0) enqueue(id, {qos, false, info->deliveries > 1}, outgoing);
    return;
  }
  mqtt::delivery_ledger::entry& known = *ledger.find(id);
  known.ack_subject = message.reply;
  known.offered_at = offered_at.time_since_epoch();
  // MQTT 5 repeats a packet only on a new connection.
  if (known.at == stage::sent && !client.is_version_5()) {
    client.send_message(client.packet_for(outgoing, {known.qos, false, true}, id), payload.size());
  } else if (known.at == stage::restored) {
    known.at = stage::queued;
    enqueue(id, {known.qos, false, true}, outgoing);
  }
}

bool stored_deliveries::is_ending(instant offered_at) const noexcept {
  const mqtt_context& context = session_.store().context();
  return context.now - offered_at >= context.rules().ack_wait / 16 * 15;
}

void stored_deliveries::report_progress() {
  mqtt_context& context = session_.store().context();
  const instant now = context.now;
  const duration ack_wait = context.rules().ack_wait;
  will_report_ = now == acknowledged_at_;  // so that the next acknowledgements cause no search
  // returns: whether `ack_wait` begins again.
  const auto extend = [&](std::string_view ack_subject, instant offered_at) {
    if (offered_at >= acknowledged_at_ || now - offered_at >= ack_wait || ack_subject.empty())
      return false;
    will_report_ = true;
    if (now - offered_at < ack_wait / 2) return false;
    session_.store().send({ack_subject, mqtt::progress_report});
    return true;
  };
  for (const auto& [id, each] : ledger.entries())
    if (extend(each.ack_subject, instant(each.offered_at)))
      ledger.find(id)->offered_at = now.time_since_epoch();
  for (const auto& [consumer, member] : members)
    for (auto& [sequence, each] : member->waiting)
      if (extend(each.message.reply, each.offered_at)) each.offered_at = now;
  if (will_report_)
    context.after(std::clamp<duration>(ack_wait / 4, 1ms, 2s),
                  session_.while_connected([this] { report_progress(); }));
}

void stored_deliveries::discard(std::uint16_t id) {
  acknowledge(ledger.find(id)->ack_subject);
  ledger.erase(id);
}

bool stored_deliveries::has_quota() const noexcept {
  return quota_ == nullptr || quota_->used.size() < session_.client()->receive_maximum();
}

void stored_deliveries::use_quota(std::uint16_t id) {
  ++in_flight_;
  if (!session_.client()->is_version_5()) return;
  if (quota_ == nullptr) quota_ = std::make_unique<send_quota>();
  quota_->used.insert(id);
}

/// These are not held to `max_ack_pending`, because the client's acknowledgements may lie behind
/// its next SUBSCRIBE. Without a free identifier they have QoS 0, as in nats-server.
void stored_deliveries::send_retained(std::string_view sid, std::uint8_t qos,
                                      const mqtt::message& message) {
  qos = std::min(qos, message.flags.qos);
  if (qos == 2 && session_.store().context().rules().rejects_qos2) return;
  const std::size_t bytes = ledger_entry_bytes + sid.size() + 2 * message.subject.size() +
                            message.properties.size() + message.payload.size();
  if (qos == 0 || has_quota()) return write_retained(sid, qos, message);
  if (!may_queue(bytes) || session_.client()->has_newer_message(message.subject))
    return write_retained(sid, 0, message);
  std::string topic;
  mqtt::topic_of_subject(message.subject, topic);
  quota_->retained.emplace(std::move(topic),
                           waiting_retained{std::string(sid), qos, message, bytes});
  queued_bytes_ += bytes;
}

void stored_deliveries::drop_waiting_retained(std::string_view topic) {
  if (quota_ == nullptr) return;
  for (auto [each, end] = quota_->retained.equal_range(topic); each != end;
       each = quota_->retained.erase(each))
    queued_bytes_ -= each->second.bytes;
}

void stored_deliveries::write_retained(std::string_view sid, std::uint8_t qos,
                                       const mqtt::message& message) {
  mqtt_client& client = *session_.client();
  const std::string headers = mqtt::block_of(message.properties);
  if (!client.may_receive(sid, message.subject) || client.has_newer_message(message.subject) ||
      mqtt::has_expired(mqtt::expiry_in(headers), session_.store().context().unix_ms()))
    return;
  const std::size_t size = message.payload.size();
  std::uint16_t id = 0;
  if (qos > 0 && may_queue(size)) id = ledger.add({.qos = qos, .at = stage::sent});
  if (id == 0) qos = 0;
  std::string packet =
      client.packet_for({sid, message.subject, headers, message.payload}, {qos, true}, id);
  if (packet.empty()) return ledger.erase(id);
  if (id != 0) use_quota(id);
  if (qos < 2) return session_.client()->send_message(packet, size);
  queued_bytes_ += size;
  if (quota_ != nullptr) ++quota_->unsent_retained;
  session_.save_ledger([this, size, id, subject = message.subject, bytes = std::move(packet)] {
    queued_bytes_ -= size;
    if (quota_ != nullptr && --quota_->unsent_retained == 0)
      session_.store().context().soon(session_.while_connected([this] { send_queued(); }));
    if (!session_.client()->has_newer_message(subject))
      return session_.client()->send_message(bytes, size);
    // The client may have acknowledged the identifier without the message.
    if (const auto* const known = ledger.find(id); known == nullptr || known->at != stage::sent)
      return;
    ledger.erase(id);
    --in_flight_;
    if (quota_ != nullptr) quota_->used.erase(id);
  });
}

void stored_deliveries::release() {
  is_held_ = false;
  send_queued();
}

void stored_deliveries::enqueue(std::uint16_t id, mqtt::publish_flags flags,
                                const outgoing_message& message) {
  std::string packet = session_.client()->packet_for(message, flags, id);
  if (packet.empty()) return discard(id);
  // A delivery that has begun does not expire. An entry of an earlier connection has no count.
  const bool must_finish =
      flags.is_duplicate && (flags.qos == 2 || ledger.find(id)->message.deliveries == 0);
  queue_.push_back({id, flags.qos < 2, message.payload.size(), std::move(packet),
                    must_finish ? 0 : mqtt::expiry_in(message.headers)});
  queued_bytes_ += queue_.back().bytes.size();
  if (flags.qos < 2) return send_queued();
  session_.save_ledger([this, added = &queue_.back()] {
    added->is_recorded = true;
    send_queued();
  });
}

void stored_deliveries::send_queued() {
  constexpr std::size_t charge_step = 16 * 1024;
  const std::size_t window = session_.store().context().rules().max_ack_pending;
  while (quota_ != nullptr && !quota_->retained.empty() && session_.client() != nullptr &&
         has_quota()) {
    const waiting_retained next =
        std::move(quota_->retained.extract(quota_->retained.begin()).mapped());
    queued_bytes_ -= next.bytes;
    write_retained(next.sid, next.qos, next.message);
  }
  for (; !is_held_ && !queue_.empty() && queue_.front().is_recorded && in_flight_ < window &&
         session_.client() != nullptr &&
         (quota_ == nullptr || (has_quota() && quota_->unsent_retained == 0));
       queue_.pop_front()) {
    queued_packet& next = queue_.front();
    queued_bytes_ -= next.bytes.size();
    // Another member of its group may get this message.
    if (const auto& known = *ledger.find(next.id);
        known.consumer.starts_with(mqtt::shared_consumer_prefix) &&
        is_ending(instant(known.offered_at))) {
      ledger.erase(next.id);
      continue;
    }
    if (next.expiry != 0) {
      const std::uint32_t left =
          mqtt::seconds_until(next.expiry, session_.store().context().unix_ms());
      if (left == 0) {
        discard(next.id);
        continue;
      }
      if (session_.client()->is_version_5()) mqtt::set_message_expiry(next.bytes, left);
    }
    ledger.find(next.id)->at = stage::sent;
    use_quota(next.id);
    session_.client()->send_message(next.bytes, next.payload_bytes);
  }
  const std::size_t bytes = queued_bytes_ + ledger.entries().size() * ledger_entry_bytes;
  charge_.set(session_.store().account().record, bytes - bytes % charge_step);
}

void stored_deliveries::on_acknowledged(mqtt::packet_type type, std::uint16_t id) {
  using enum mqtt::packet_type;
  const mqtt::delivery_ledger::entry* const known = ledger.find(id);
  if (type == pubrec && (known == nullptr || pubrels_.contains(id)))
    return session_.client()->send(mqtt::ack_packet(pubrel, id));
  if (known == nullptr || known->at == stage::queued ||
      (type == pubcomp) != (known->at == stage::released))
    return;
  if (known->at == stage::sent) --in_flight_;
  const auto member = members.find(known->consumer);
  const auto freed = member == members.end() ? nullptr : member->second->shared_from_this();
  if (type == pubrec) {
    on_pubrec(id, *known);
  } else {
    // A message of an earlier connection can be acknowledged only when JetStream repeats it.
    const bool awaits_repeat = known->ack_subject.empty() && !known->consumer.empty();
    const bool was_recorded = known->qos == 2 || awaits_repeat;
    acknowledge(known->ack_subject);
    if (awaits_repeat) ledger.release(id);
    ledger.erase(id);
    pubrels_.erase(id);
    if (quota_ != nullptr) quota_->used.erase(id);
    if (was_recorded) session_.save_ledger([] {});
  }
  acknowledged_at_ = session_.store().context().now;
  if (!will_report_) report_progress();
  send_queued();
  if (freed != nullptr) freed->serve();
}

void stored_deliveries::on_pubrec(std::uint16_t id, const mqtt::delivery_ledger::entry& known) {
  const std::string consumer = known.consumer;
  record_release(id, known.ack_subject);
  if (!ledger.take_wants_floor(consumer)) return;
  const auto on_info = [this, consumer](const mqtt::api_response& response) {
    ledger.set_floor(consumer, mqtt::number_at(response.json, "ack_floor", "stream_seq"));
  };
  session_.store().query(consumer, session_.while_connected(on_info));
}

void stored_deliveries::on_stored_pubrel(const internal_message& message) {
  if (!mqtt::read_ack_subject(message.reply)) return;
  const auto id = static_cast<std::uint16_t>(
      mqtt::number_in(mqtt::header_value(message.headers, mqtt::pubrel_header)));
  // A ledger knows all open PUBRELs, so this one counts only after a nats-server had the session.
  if (id == 0 || session_.had_ledger() || ledger.find(id) != nullptr)
    return acknowledge(message.reply);
  record_release(id, std::string(message.reply));
}

/// Until the ledger is stored, only a redelivery would lead to the PUBREL after a crash.
void stored_deliveries::record_release(std::uint16_t id, std::string ack_subject) {
  ledger.release(id);
  session_.save_ledger([this, id, reply = std::move(ack_subject)] {
    acknowledge(reply);
    send_pubrel(id);
  });
}

void stored_deliveries::send_pubrel(std::uint16_t id) {
  const mqtt::delivery_ledger::entry* const known = ledger.find(id);
  if (known == nullptr || known->at != stage::released || session_.client() == nullptr) return;
  pubrels_[id] = session_.store().context().now;
  session_.client()->send(mqtt::ack_packet(mqtt::packet_type::pubrel, id));
  repeat_pubrels();
}

void stored_deliveries::repeat_pubrels() {
  if (session_.client() == nullptr || session_.client()->is_version_5()) return;
  if (pubrels_.empty() || std::exchange(will_repeat_, true)) return;
  mqtt_context& context = session_.store().context();
  context.after(std::min<duration>(context.rules().ack_wait, 1s),
                session_.while_connected([this, &context] {
                  for (const auto& [id, sent] : pubrels_)
                    if (context.now - sent >= context.rules().ack_wait) send_pubrel(id);
                  will_repeat_ = false;
                  repeat_pubrels();
                }));
}

void stored_deliveries::free_window(const std::string& consumer) {
  for (const auto& [id, each] : ledger.entries()) {
    if (each.consumer != consumer || each.at != stage::sent) continue;
    ledger.find(id)->at = stage::restored;
    --in_flight_;
  }
  session_.store().context().soon(session_.while_connected([this] { send_queued(); }));
}

void stored_deliveries::resume() {
  for (const auto& [id, each] : ledger.entries()) {
    if (each.at != stage::released || session_.client() == nullptr) continue;
    use_quota(id);
    --in_flight_;  // `max_ack_pending` applies only until PUBREC
  }
  for (const auto& [id, each] : ledger.entries()) send_pubrel(id);
}

void stored_deliveries::hand_over() {
  for (const auto& [id, each] : ledger.entries())
    if (each.at == stage::released)
      session_.store().send(
          {session_.pubrel_subject(),
           {},
           mqtt::header_writer().add(mqtt::pubrel_header, std::to_string(id)).finish()});
}

void stored_deliveries::return_shared() {
  const mqtt_context& context = session_.store().context();
  const duration ended = context.now.time_since_epoch() - context.rules().ack_wait;
  // Another member may have a message whose offer has ended, and would get it twice.
  for (const auto& [id, each] : ledger.entries())
    if (each.consumer.starts_with(mqtt::shared_consumer_prefix) &&
        std::exchange(ledger.find(id)->offered_at, ended) > ended)
      return_to_group(session_.store(), each.ack_subject);
}

}  // namespace wirebird::broker
