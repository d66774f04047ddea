#include "dataplane/mqtt/stored_deliveries.hh"

#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "protocol/mqtt/guarded_copy.hh"

namespace wirebird::mqtt {

namespace {

constexpr std::size_t open_in_shortage_max = 4;

/// Each unacknowledged message has an entry in the ledger. These entries must leave room for other
/// sessions and subscriptions.
bool is_heap_short(const mqtt_store& store) noexcept {
  const std::size_t part = store.worker.rules.heap_bytes_max / 8;
  return !store.worker.may_take(part + std::max(part, store.account.charged_bytes()), 0);
}

}  // namespace

void stored_deliveries::acknowledge(std::string_view ack_subject) {
  if (!ack_subject.empty()) store_.send({ack_subject});
}

bool stored_deliveries::may_queue(std::size_t bytes) const noexcept {
  return queued_bytes_ < worker_.rules.max_pending &&
         worker_.may_take(std::max(charge_.bytes(), store_.account.charged_bytes()), bytes);
}

bool stored_deliveries::screen(stored_offer& offer, bool has_arrived) {
  const internal_message& message = offer.message;
  const std::string_view subject = message.subject.substr(message_stream.prefix.size());
  offer.qos = std::min(offer.qos, qos_in(message.headers));
  if (offer.qos == 0 || !client_->subscriber.may_receive(offer.sid, subject) ||
      (has_imported_header(message.headers) &&
       (is_confined(message.headers) ||
        !accounts::permits_imported(worker_.rules.route.imports, store_.account.definition(),
                                    subject)))) {
    acknowledge(message.reply);
    return false;
  }
  const std::uint16_t id = ledger.id_of(offer.consumer, offer.info.sequence);
  if (id == 0 && has_arrived && !is_shared(offer.sid))
    session_.consumers.count_copy(offer.sid, copy_event::delivered,
                                  {subject, message.payload, message.headers});
  session_.note_delivered(subject);
  if (id != 0) {
    if (ledger.find(id)->at == stage::restored) return true;
    repeat(id, offer);
    return false;
  }
  if (!ledger.was_received(offer.consumer, offer.info)) return true;
  session_.when_saved([this, reply = std::string(message.reply)] { acknowledge(reply); });
  return false;
}

std::string stored_deliveries::packet_for(const stored_offer& offer, publish_flags flags,
                                          std::uint16_t id) {
  const internal_message& stored = offer.message;
  std::string buffer;
  const internal_message content = client_->subscriber.stamped(
      {stored.subject.substr(message_stream.prefix.size()), stored.payload, stored.headers},
      buffer);
  return client_->subscriber.packet_for({offer.sid, content}, flags, id);
}

void stored_deliveries::repeat(std::uint16_t id, const stored_offer& offer) {
  delivery_ledger::entry& known = *ledger.find(id);
  known.ack_subject = offer.message.reply;
  known.offered_at = offer.offered_at.time_since_epoch();
  // MQTT 5 repeats a packet only on a new connection.
  if (known.at != stage::sent || client_->is_version_5() ||
      !session_.share.has_room_for_repetition())
    return;
  known.last_position = ++sent_position_;
  const std::string packet = packet_for(offer, {known.qos, false, true}, id);
  session_.share.on_written(packet.size());
  client_->subscriber.send_message(packet, offer.message.payload.size());
}

void stored_deliveries::add(const stored_offer& offer) {
  publish_flags flags{offer.qos, false, offer.info.deliveries > 1};
  std::uint16_t id = ledger.id_of(offer.consumer, offer.info.sequence);
  if (id == 0) {
    id = ledger.add({offer.consumer, offer.info, offer.qos, stage::queued,
                     std::string(offer.message.reply), offer.offered_at.time_since_epoch()});
    // JetStream offers the message again after `ack_wait`.
    if (id == 0) return;
  } else {
    delivery_ledger::entry& known = *ledger.find(id);
    known.ack_subject = offer.message.reply;
    known.offered_at = offer.offered_at.time_since_epoch();
    known.at = stage::queued;
    flags = {known.qos, false, true};
  }
  std::string packet = packet_for(offer, flags, id);
  if (packet.empty()) {
    discard(id);
    return send_queued();
  }
  // A delivery that has begun does not expire. An entry of an earlier connection has no count.
  const bool must_finish =
      flags.is_duplicate && (flags.qos == 2 || ledger.find(id)->message.deliveries == 0);
  const bool is_job = is_shared(offer.sid);
  client_->port->count_for_subscription(offer.sid);
  queued_bytes_ += packet.size();
  is_job ? ++queued_jobs_ : session_.share.encoded_bytes += packet.size();
  queue_.push_back({id, flags.qos < 2, is_job, offer.message.payload.size(), std::move(packet),
                    must_finish ? 0 : expiry_in(offer.message.headers)});
  if (flags.qos == 2)
    session_.save_ledger([this, added = &queue_.back()] {
      added->is_recorded = true;
      send_soon();
    });
  send_queued();
}

void stored_deliveries::on_job(const std::string& sid, const std::string& consumer,
                               const internal_message& message, instant offered_at) {
  const auto info = read_ack_subject(message.reply);
  // A reload may have forbidden the subscription. Its messages then stay in the stream.
  if (!info || !session_.consumers.is_permitted(sid)) return;
  stored_offer offer{sid, consumer, 1, message, *info, offered_at};
  // JetStream offers the message again after `ack_wait`.
  screen(offer, true) && may_queue(message.payload.size()) ? add(offer) : send_queued();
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
  if (!taken_over.empty()) send_soon();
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

void stored_deliveries::release() {
  is_held_ = false;
  send_queued();
}

/// Jobs do not count, so that a busy group cannot keep the other messages out of the queue.
std::size_t stored_deliveries::free_slots() const noexcept {
  const auto left_of = [queued = queue_.size() - queued_jobs_](std::size_t all, std::size_t used) {
    return all - std::min(all, used + queued);
  };
  const std::size_t usual = store_.rules().max_ack_pending;
  const std::size_t window = is_heap_short(store_) ? std::min(usual, open_in_shortage_max) : usual;
  return std::min(left_of(window, in_flight_),
                  left_of(client_->receive_maximum, quota_ == nullptr ? 0 : quota_->used.size()));
}

void stored_deliveries::send_soon() {
  if (std::exchange(will_send_, true)) return;
  session_.soon([this] {
    will_send_ = false;
    send_queued();
  });
}

void stored_deliveries::on_output_taken() {
  if (!session_.share.has_output()) return;
  session_.share.update();
  if (!queue_.empty() || !session_.order.empty()) send_soon();
}

void stored_deliveries::send_queued() {
  constexpr std::size_t charge_step = 16 * 1024;
  if (client_ == nullptr || std::exchange(is_sending_, true)) return;
  if (awaits_quota()) send_waiting_retained();
  while (client_ != nullptr) {
    session_.order.advance();
    if (!may_write()) break;
    while (may_write()) write_front();
    if (session_.order.empty()) break;
  }
  is_sending_ = false;
  if (client_ == nullptr) return;
  session_.share.update();
  // Bytes that are in flight by now make room without any notice.
  if (may_write()) send_soon();
  const std::size_t bytes =
      queued_bytes_ + ledger.entries().size() * ledger_entry_bytes + session_.order.heap_bytes();
  store_.account.charge(charge_, bytes - bytes % charge_step);
}

bool stored_deliveries::may_write() {
  if (queue_.empty() || !queue_.front().is_recorded || is_held_ || client_ == nullptr ||
      in_flight_ >= store_.rules().max_ack_pending || !session_.share.has_room_in_output() ||
      (quota_ != nullptr && (!has_quota() || quota_->unsent_retained > 0)))
    return false;
  if (!client_->port->is_paused_for_memory()) return true;
  // Nothing announces the end of that pause.
  if (!std::exchange(will_retry_, true))
    session_.after(5ms, [this] {
      will_retry_ = false;
      send_queued();
    });
  return false;
}

void stored_deliveries::write_front() {
  queued_packet next = std::move(queue_.front());
  queue_.pop_front();
  queued_bytes_ -= next.bytes.size();
  next.is_job ? --queued_jobs_ : session_.share.encoded_bytes -= next.bytes.size();
  delivery_ledger::entry& known = *ledger.find(next.id);
  // Another member of its group may get this message.
  if (next.is_job && is_ending(instant(known.offered_at))) return ledger.erase(next.id);
  if (next.expiry != 0) {
    const std::uint32_t left = seconds_until(next.expiry, worker_.unix_ms());
    if (left == 0) return discard(next.id);
    if (client_->is_version_5()) set_message_expiry(next.bytes, left);
  }
  known.at = stage::sent;
  known.first_position = known.last_position = ++sent_position_;
  use_quota(next.id);
  session_.share.on_written(next.bytes.size());
  client_->subscriber.send_message(next.bytes, next.payload_bytes);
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
  if (known->consumer.empty() && retained.close(id)) session_.save_ledger();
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
  send_soon();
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
