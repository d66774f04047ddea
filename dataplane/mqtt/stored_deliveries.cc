#include "dataplane/mqtt/stored_deliveries.hh"

#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "protocol/mqtt/guarded_copy.hh"

namespace wirebird::mqtt {

namespace {

/// About what the ledger and its index need for one identifier.
constexpr std::size_t ledger_entry_bytes = 320;

}  // namespace

void stored_deliveries::acknowledge(std::string_view ack_subject) {
  if (!ack_subject.empty()) store_.send({ack_subject});
}

bool stored_deliveries::may_queue(std::size_t bytes) const noexcept {
  return queued_bytes_ < worker_.rules.max_pending &&
         worker_.may_take(std::max(charge_.bytes(), store_.account.charged_bytes()), bytes);
}

void stored_deliveries::on_message(const std::string& sid, const std::string& consumer,
                                   std::uint8_t qos, const internal_message& message,
                                   instant offered_at) {
  const auto info = read_ack_subject(message.reply);
  client_subscriber& subscriber = client_->subscriber;
  if (info && recovery_ != nullptr) count_recovered(consumer, info->sequence);
  // A reload may have forbidden the subscription. Its messages then stay in the stream.
  if (!info || !message.subject.starts_with(message_stream.prefix) ||
      !client_->port->is_subscribed(sid) || !subscriber.may_use_consumers())
    return;
  const std::string_view subject = message.subject.substr(message_stream.prefix.size());
  qos = std::min(qos, qos_in(message.headers));
  std::uint16_t id = ledger.id_of(consumer, info->sequence);
  if (qos == 0 || !subscriber.may_receive(sid, subject) ||
      (has_imported_header(message.headers) &&
       (is_confined(message.headers) ||
        !accounts::permits_imported(worker_.rules.route.imports, store_.account.definition(),
                                    subject))))
    return acknowledge(message.reply);
  if (id == 0 && !is_shared(sid))
    session_.consumers.count_copy(sid, copy_event::delivered,
                                  {subject, message.payload, message.headers});
  session_.note_delivered(subject);
  if (id == 0 && ledger.was_received(consumer, *info))
    return session_.when_saved([this, reply = std::string(message.reply)] { acknowledge(reply); });
  // JetStream offers the message again after `ack_wait`.
  if (!may_queue(message.payload.size())) return;

  std::string buffer;
  const outgoing_message outgoing{
      sid, subscriber.stamped({subject, message.payload, message.headers}, buffer)};
  if (id == 0) {
    id = ledger.add({consumer, *info, qos, stage::queued, std::string(message.reply),
                     offered_at.time_since_epoch()});
    if (id != 0) enqueue(id, {qos, false, info->deliveries > 1}, outgoing);
    return;
  }
  delivery_ledger::entry& known = *ledger.find(id);
  known.ack_subject = message.reply;
  known.offered_at = offered_at.time_since_epoch();
  // MQTT 5 repeats a packet only on a new connection.
  if (known.at == stage::sent && !client_->is_version_5()) {
    known.last_position = ++sent_position_;
    subscriber.send_message(subscriber.packet_for(outgoing, {known.qos, false, true}, id),
                            outgoing.content.payload.size());
  } else if (known.at == stage::restored) {
    known.at = stage::queued;
    enqueue(id, {known.qos, false, true}, outgoing);
  }
}

bool stored_deliveries::is_ending(instant offered_at) const noexcept {
  // JetStream's timer has started before the offer, so it ends a little earlier than ours.
  return worker_.now - offered_at >= store_.rules().ack_wait / 16 * 15;
}

void stored_deliveries::report_progress() {
  const instant now = worker_.now;
  const duration ack_wait = store_.rules().ack_wait;
  will_report_ = now == acknowledged_at_;  // so that the next acknowledgements cause no search
  // A report is due after half of `ack_wait`, so this leaves a quarter for its way to the engine.
  const duration interval = std::clamp<duration>(ack_wait / 4, 1ms, 2s);
  // returns: whether `ack_wait` begins again.
  const auto extend = [&](std::string_view ack_subject, instant offered_at, duration from_age) {
    if (offered_at >= acknowledged_at_ || now - offered_at >= ack_wait || ack_subject.empty())
      return false;
    will_report_ = true;
    if (now - offered_at < from_age) return false;
    store_.send({ack_subject, progress_report});
    return true;
  };
  std::vector<std::uint16_t> taken_over;
  for (const auto& [id, each] : ledger.entries()) {
    const std::uint64_t position = each.at == stage::queued ? UINT64_MAX : each.last_position;
    // A skipped job whose repeat has gone to another member must not fill the window for ever.
    if (position < acknowledged_position_ && each.at == stage::sent &&
        each.consumer.starts_with(shared_consumer_prefix)) {
      will_report_ = true;
      if (now - instant(each.offered_at) >= ack_wait + interval) taken_over.push_back(id);
    }
    if (position < reported_position_) continue;
    // A client that works in parallel may only just have begun a message that it has skipped since
    // the last report. If that message had to wait, its `ack_wait` restarts one last time.
    if (extend(each.ack_subject, instant(each.offered_at),
               position < acknowledged_position_ ? interval : ack_wait / 2))
      ledger.find(id)->offered_at = now.time_since_epoch();
  }
  for (const std::uint16_t id : taken_over) ledger.erase(id);
  in_flight_ -= taken_over.size();
  if (!taken_over.empty()) session_.soon([this] { send_queued(); });
  reported_position_ = acknowledged_position_;
  for (const auto& [consumer, member] : members)
    for (auto& [sequence, each] : member->waiting)
      if (extend(each.message.reply, each.offered_at, ack_wait / 2)) each.offered_at = now;
  if (will_report_) session_.after(interval, [this] { report_progress(); });
}

void stored_deliveries::discard(std::uint16_t id) {
  acknowledge(ledger.find(id)->ack_subject);
  ledger.erase(id);
}

bool stored_deliveries::has_quota() const noexcept {
  return quota_ == nullptr || quota_->used.size() < client_->receive_maximum;
}

void stored_deliveries::use_quota(std::uint16_t id) {
  ++in_flight_;
  if (!client_->is_version_5()) return;
  if (quota_ == nullptr) quota_ = std::make_unique<send_quota>();
  quota_->used.insert(id);
}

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
    if (quota_ != nullptr && --quota_->unsent_retained == 0)
      session_.soon([this] { send_queued(); });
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

void stored_deliveries::release() {
  is_held_ = false;
  send_queued();
}

void stored_deliveries::enqueue(std::uint16_t id, publish_flags flags,
                                const outgoing_message& message) {
  std::string packet = client_->subscriber.packet_for(message, flags, id);
  if (packet.empty()) return discard(id);
  // A delivery that has begun does not expire. An entry of an earlier connection has no count.
  const bool must_finish =
      flags.is_duplicate && (flags.qos == 2 || ledger.find(id)->message.deliveries == 0);
  queue_.push_back({id, flags.qos < 2, message.content.payload.size(), std::move(packet),
                    must_finish ? 0 : expiry_in(message.content.headers)});
  queued_bytes_ += queue_.back().bytes.size();
  if (flags.qos < 2) return send_queued();
  session_.save_ledger([this, added = &queue_.back()] {
    added->is_recorded = true;
    send_queued();
  });
}

void stored_deliveries::send_queued() {
  constexpr std::size_t charge_step = 16 * 1024;
  const std::size_t window = store_.rules().max_ack_pending;
  while (quota_ != nullptr && !quota_->retained.empty() && client_ != nullptr && has_quota()) {
    const waiting_retained next =
        std::move(quota_->retained.extract(quota_->retained.begin()).mapped());
    queued_bytes_ -= next.bytes;
    write_retained(next.sid, next.qos, next.message);
  }
  if (awaits_quota() && quota_->retained.empty()) {
    quota_->has_retained = false;
    session_.soon([this] { client_->subscriber.settle_all(); });
  }
  for (; !is_held_ && !queue_.empty() && queue_.front().is_recorded && in_flight_ < window &&
         client_ != nullptr && (quota_ == nullptr || (has_quota() && quota_->unsent_retained == 0));
       queue_.pop_front()) {
    queued_packet& next = queue_.front();
    queued_bytes_ -= next.bytes.size();
    delivery_ledger::entry& known = *ledger.find(next.id);
    // Another member of its group may get this message.
    if (known.consumer.starts_with(shared_consumer_prefix) &&
        is_ending(instant(known.offered_at))) {
      ledger.erase(next.id);
      continue;
    }
    if (next.expiry != 0) {
      const std::uint32_t left = seconds_until(next.expiry, worker_.unix_ms());
      if (left == 0) {
        discard(next.id);
        continue;
      }
      if (client_->is_version_5()) set_message_expiry(next.bytes, left);
    }
    known.at = stage::sent;
    known.first_position = known.last_position = ++sent_position_;
    use_quota(next.id);
    client_->subscriber.send_message(next.bytes, next.payload_bytes);
  }
  const std::size_t bytes = queued_bytes_ + ledger.entries().size() * ledger_entry_bytes;
  store_.account.charge(charge_, bytes - bytes % charge_step);
}

bool stored_deliveries::may_be_answered(std::uint16_t id, packet_type type) {
  using enum packet_type;
  const auto* const known = ledger.find(id);
  if (type == pubrel || known == nullptr) return true;
  if (known->at == stage::released) return type != puback;
  return known->at != stage::sent || type == (known->qos == 1 ? puback : pubrec);
}

void stored_deliveries::on_acknowledged(packet_type type, std::uint16_t id) {
  using enum packet_type;
  const delivery_ledger::entry* const known = ledger.find(id);
  if (type == pubrec && (known == nullptr || pubrels_.contains(id)))
    return client_->send(ack_packet(pubrel, id));
  // A job that another member has taken over still counts against the Receive Maximum.
  if (known == nullptr && quota_ != nullptr && quota_->used.erase(id) > 0) return send_queued();
  if (known == nullptr || known->at == stage::queued ||
      (type == pubcomp) != (known->at == stage::released))
    return;
  if (known->at == stage::sent) --in_flight_;
  acknowledged_position_ = std::max(acknowledged_position_, known->first_position);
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
    if (was_recorded) session_.save_ledger();
  }
  acknowledged_at_ = worker_.now;
  if (!will_report_) report_progress();
  send_queued();
  if (freed != nullptr) freed->on_acknowledged();
}

void stored_deliveries::on_pubrec(std::uint16_t id, const delivery_ledger::entry& known) {
  const std::string consumer = known.consumer;
  record_release(id, known.ack_subject);
  if (!ledger.take_wants_floor(consumer)) return;
  const auto on_info = [this, consumer](const api_response& response) {
    ledger.set_floor(consumer, number_at(response.json, "ack_floor", "stream_seq"));
  };
  store_.query(consumer, session_.while_connected(on_info));
}

void stored_deliveries::on_stored_pubrel(const internal_message& message) {
  if (!read_ack_subject(message.reply)) return;
  const auto id =
      static_cast<std::uint16_t>(number_in(header_value(message.headers, pubrel_header)));
  // A ledger knows all open PUBRELs, so this one counts only after a nats-server had the session.
  if (id == 0 || had_ledger || ledger.find(id) != nullptr) return acknowledge(message.reply);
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
  const delivery_ledger::entry* const known = ledger.find(id);
  if (known == nullptr || known->at != stage::released || client_ == nullptr) return;
  pubrels_[id] = worker_.now;
  client_->send(ack_packet(packet_type::pubrel, id));
  repeat_pubrels();
}

void stored_deliveries::repeat_pubrels() {
  if (client_ == nullptr || client_->is_version_5()) return;
  if (pubrels_.empty() || std::exchange(will_repeat_, true)) return;
  session_.after(std::min<duration>(store_.rules().ack_wait, 1s), [this] {
    for (const auto& [id, sent] : pubrels_)
      if (worker_.now - sent >= store_.rules().ack_wait) send_pubrel(id);
    will_repeat_ = false;
    repeat_pubrels();
  });
}

void stored_deliveries::free_window(const std::string& consumer) {
  for (const auto& [id, each] : ledger.entries()) {
    if (each.consumer != consumer || each.at != stage::sent) continue;
    ledger.find(id)->at = stage::restored;
    --in_flight_;
  }
  session_.soon([this] { send_queued(); });
}

void stored_deliveries::resume() {
  for (const auto& [id, each] : ledger.entries()) {
    if (each.at != stage::released || client_ == nullptr) continue;
    use_quota(id);
    --in_flight_;  // `max_ack_pending` applies only until PUBREC
  }
  for (const auto& [id, each] : ledger.entries()) send_pubrel(id);
}

void stored_deliveries::hand_over() {
  for (const auto& [id, each] : ledger.entries())
    if (each.at == stage::released)
      store_.send({session_.pubrel_subject(),
                   {},
                   header_writer().add(pubrel_header, std::to_string(id)).finish()});
}

void stored_deliveries::return_shared() {
  const duration ended = worker_.now.time_since_epoch() - store_.rules().ack_wait;
  // Another member may have a message whose offer has ended, and would get it twice.
  for (const auto& [id, each] : ledger.entries())
    if (each.consumer.starts_with(shared_consumer_prefix) &&
        std::exchange(ledger.find(id)->offered_at, ended) > ended)
      return_to_group(store_, each.ack_subject);
}

}  // namespace wirebird::mqtt
