// The record of a session: how it is written, and what follows the end of the client.
#include "dataplane/broker/mqtt/mqtt_session.hh"

#include "dataplane/broker/mqtt/mqtt_client.hh"

namespace wirebird::broker {

mqtt_session::mqtt_session(mqtt_store& in, mqtt_client* owner, std::string_view client_id,
                           std::uint32_t expiry_seconds)
    : store_(in),
      client_(owner),
      hash_(in.context().short_hash(client_id)),
      record_{.client_id = std::string(client_id),
              .is_clean = expiry_seconds == 0,
              .expiry_seconds = expiry_seconds} {}

/// Claims the record as a clean session, which then ends. A device that connects meanwhile waits.
void mqtt_session::expire(mqtt_store& store, const mqtt::session_record& old,
                          std::uint64_t sequence) {
  const auto session = std::make_shared<mqtt_session>(store, nullptr, old.client_id, 0U);
  store.sessions.emplace(session->hash_, session);
  ++store.context().state.input_drains;
  mqtt::session_record& record = session->record_;
  record.filters = old.filters;
  record.consumers = old.consumers;
  record.owner = store.id();
  record.is_local = store.is_local();
  session->groups_ = groups_in(old);
  session->unreleased = 1;
  session->is_writing_ = true;
  session->write_record(sequence, false, [session](const mqtt::api_response& response) {
    session->is_writing_ = false;
    if (!response.failed()) session->claimed_ = session->sequence_ = response.sequence;
    session->wind_down();
  });
}

void mqtt_session::set_expiry(std::uint32_t seconds) {
  if (std::exchange(record_.expiry_seconds, seconds) == seconds) return;
  record_.is_clean = seconds == 0;
  save([] {});
}

copy_matcher& mqtt_session::copies_of(std::string_view sid) {
  std::shared_ptr<copy_matcher>& found = copies_[std::string(sid)];
  if (found == nullptr) found = std::make_shared<copy_matcher>(store_, std::string(sid));
  return *found;
}

bool mqtt_session::on_live(const live_packets& live) {
  std::string payload;
  std::string headers;
  const internal_message message{live.subject, payload_of(*live.message, payload),
                                 headers_of(*live.message, headers), live.reply};
  if (const auto member = memberships_.find(live.sid); member != memberships_.end())
    return store_.groups.on_live(member->second->group.hash(), *this, live.copy, message);
  // With QoS 2, a duplicate is worse than the loss of a delivery with QoS 0.
  if (live.copy == stored_copy::possible &&
      (store_.context().now >= history_complete_at_ || mqtt::qos_in(message.headers) < 2))
    return copies_of(live.sid).hold(*this, live.copy, message);
  count_copy(live.sid, copy_event::live_dropped, message);
  return true;
}

void mqtt_session::count_copy(std::string_view sid, copy_event event,
                              const internal_message& message) {
  // Behind a link, the stored copy of a message may precede the first live copy that needs it.
  if (!copies_.contains(sid) && !store_.context().has_links()) return;
  copy_matcher& copies = copies_of(sid);
  copies.on_receipt(copies.receipt_of(event, message));
}

void mqtt_session::purge_unreleased(response_handler done) {
  store_.purge(mqtt::unreleased_stream, unreleased_subject("*"), std::move(done));
}

void mqtt_session::fail(std::string_view action, const mqtt::api_response& response) {
  if (client_ == nullptr) return;
  client_->report(action, response);
  client_->close({}, close_reason::storage_failure);
}

bool mqtt_session::fail_unless_ended(std::string_view action, const mqtt::api_response& response) {
  if (client_ == nullptr || !client_->has_ended()) {
    fail(action, response);
  } else if (client_->is_mute()) {
    store_.context().state.counts.mqtt_storage_errors.add();
  } else {
    client_->report(action, response);
    client_->mute();
  }
  return client_ != nullptr;
}

void mqtt_session::save_ledger(continuation next) {
  if (record_.is_clean) return next();
  save(std::move(next));
}

void mqtt_session::when_saved(continuation next) {
  if (!is_writing_) return next();
  (after_next_write_.empty() ? after_write_ : after_next_write_).push_back(std::move(next));
}

/// One write serves all changes that were made while the previous one was under way.
void mqtt_session::save(continuation next) {
  after_next_write_.push_back(std::move(next));
  if (!std::exchange(is_writing_, true))
    store_.context().soon([self = shared_from_this()] { self->write(); });
}

void mqtt_session::write() {
  mqtt_context& context = store_.context();
  if (sequence_ == 0) {
    is_writing_ = false;
    return wind_down();
  }
  if (context.now < write_at_)
    return context.after(write_at_ - context.now, [self = shared_from_this()] { self->write(); });
  after_write_ = std::exchange(after_next_write_, {});
  write_record(sequence_, false,
               [this, self = shared_from_this(), added = std::exchange(unsaved_, {}),
                deleted = std::exchange(obsolete_, {})](const auto& response) {
                 if (response.failed()) {
                   unsaved_.insert(unsaved_.end(), added.begin(), added.end());
                   obsolete_.insert(obsolete_.end(), deleted.begin(), deleted.end());
                 }
                 // After a timeout, the conflict may be with this connection's own write.
                 if (response.is_conflict() && (client_ == nullptr || !client_->is_mute())) {
                   close_as_replaced();
                 } else if (response.failed()) {
                   fail_unless_ended("store the session", response);
                 } else {
                   if (sequence_ != 0) sequence_ = response.sequence;
                   for (const std::string& name : deleted) store_.delete_consumer(name);
                 }
                 while (!after_write_.empty())
                   for (const continuation& each : std::exchange(after_write_, {}))
                     if (client_ != nullptr) each();
                 if (!after_next_write_.empty() && (!response.failed() || client_ != nullptr))
                   return write();
                 is_writing_ = false;
                 wind_down();
               });
}

void mqtt_session::write_record(std::uint64_t replaced, bool claims, response_handler done) {
  if (!record_.is_clean)
    record_.ledger = deliveries.ledger.text(client_ == nullptr || client_->has_disconnected());
  const std::string headers =
      mqtt::header_writer().add(mqtt::expected_sequence_header, std::to_string(replaced)).finish();
  store_.append_session({store_.streams.session_prefix() + hash_,
                         mqtt::session_json(record_, store_.origin()), headers},
                        claims ? std::string_view(hash_) : std::string_view(), std::move(done));
}

void mqtt_session::stop_deliveries() {
  for (const auto& [sid, number] : std::exchange(listeners_, {})) store_.stop_listening(number);
  for (const auto& [sid, member] : memberships_) member->stop();
}

void mqtt_session::end() {
  const bool is_saved = client_->has_disconnected();
  if (sequence_ != 0 && (!client_->is_replaced() || client_->has_ended()))
    store_.context().rules().takeovers->remove(takeover_key());
  client_ = nullptr;
  ++store_.context().state.input_drains;  // a shutdown waits for the will and the last write
  stop_deliveries();
  while (!memberships_.empty()) remove_membership(std::string(memberships_.begin()->first));
  deliveries.return_shared();
  if (record_.may_expire() && sequence_ != 0) {
    record_.ended_at = store_.context().unix_ms();
    save([] {});
  }
  if (!record_.is_clean && !deliveries.ledger.entries().empty()) {
    deliveries.hand_over();
    if (!is_saved) save([] {});
  }
  wind_down();
}

/// A successor that finds no record does not wait, so the record of a clean session is deleted
/// last.
void mqtt_session::wind_down() {
  if (client_ != nullptr || open_work_ > 0 || is_writing_ || ending_ == ending::gone) return;
  if (ending_ == ending::nothing) {
    ending_ = ending::clean_up;
    return store_.context().after_other_workers(before_successor([this] { clean_up(); }));
  }
  ending_ = ending::gone;
  --store_.context().state.input_drains;
  auto own = store_.sessions.lower_bound(hash_);
  while (own->second.get() != this) ++own;
  store_.sessions.erase(own);
}

/// A write without an answer may have succeeded, so the stored record decides.
void mqtt_session::delete_unsaved_consumers(int attempts) {
  if ((unsaved_.empty() && obsolete_.empty()) || attempts == 0) return;
  const auto on_loaded = [this, self = shared_from_this(),
                          attempts](const mqtt::api_response& found) {
    if (found.failed() && found.error != mqtt::api_error::message_not_found)
      return store_.context().after(
          2s, [self, attempts] { self->delete_unsaved_consumers(attempts - 1); });
    auto stored = mqtt::read_session(found.message.payload).value_or(mqtt::session_record{});
    for (const auto& [sid, consumer] : stored.consumers) std::erase(obsolete_, consumer.name);
    for (const std::string& name : obsolete_) store_.delete_consumer(name);
    for (const std::string& sid : unsaved_) {
      const auto own = record_.consumers.find(sid);
      if (sid != mqtt::pubrel_sid && own != record_.consumers.end() &&
          stored.consumers[sid].name != own->second.name)
        store_.delete_consumer(own->second.name);
    }
  };
  const std::string subject = store_.streams.session_prefix() + hash_;
  store_.await_writes(mqtt::session_stream,
                      [this, subject, on_loaded](const mqtt::api_response& response) {
                        if (response.is_outage()) return on_loaded(response);
                        store_.load_last(mqtt::session_stream, subject, on_loaded);
                      });
}

void mqtt_session::clean_up() {
  if (sequence_ != 0) {
    const auto kept = record_.is_clean ? decltype(groups_)() : groups_in(record_);
    for (const auto& [sid, is_joined] : std::exchange(groups_, {}))
      if (!kept.contains(sid)) leave_group(sid);
    store_.absent.watch(hash_, sequence_, record_.expiry(),
                        will_ == nullptr ? delayed_will() : std::move(*will_));
  }
  if (!record_.is_clean) return delete_unsaved_consumers();
  // Without a claim, the consumers still belong to the session that it wanted to resume.
  if (claimed_ == 0) return;
  for (const std::string& name : obsolete_) store_.delete_consumer(name);
  for (const auto& [sid, consumer] : record_.consumers)
    if (sid != mqtt::pubrel_sid) store_.delete_consumer(consumer.name);
  if (sequence_ == 0) return;
  const auto done = before_successor([](const mqtt::api_response&) {});
  const auto delete_record = [this, done](const mqtt::api_response& purged) {
    if (purged.failed()) return done(purged);
    when_groups_left([this, done] {
      store_.when_free(
          [this, done] { store_.delete_message(mqtt::session_stream, sequence_, done); });
    });
  };
  const auto purge = [this, delete_record](const mqtt::api_response& deleted) {
    if (unreleased == 0 || deleted.is_outage()) return delete_record(deleted);
    purge_unreleased(delete_record);
  };
  const auto pubrel = record_.consumers.find(mqtt::pubrel_sid);
  if (pubrel == record_.consumers.end()) return purge({});
  store_.call("CONSUMER.DELETE", mqtt::pubrel_stream, {}, purge, pubrel->second.name);
}

}  // namespace wirebird::broker
