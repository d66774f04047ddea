#include "dataplane/mqtt/shared_group.hh"

#include "dataplane/mqtt/mqtt_session.hh"
#include "protocol/json_reader.hh"
#include "protocol/mqtt/ledger.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt {

namespace {

constexpr std::string_view deletion_marker = "unshare";

struct member_marker {
  std::string sid;
  std::string owner;  ///< the store that has written it
  std::vector<std::string> denied;
  std::uint64_t drains_until = 0;  ///< in Unix milliseconds; 0 unless it stands for a drain
};

member_marker read_member_marker(std::string_view json) {
  member_marker found;
  const std::array wanted{protocol::json_member{"sid", &found.sid},
                          protocol::json_member{"owner", &found.owner},
                          protocol::json_member{"denied", &found.denied},
                          protocol::json_member{"drains_until", &found.drains_until}};
  if (!protocol::read_json_object(json, wanted)) return {};
  return found;
}

/// Deletes the marker if its session is no member, and then responds with `message_not_found`.
void verify_marker(mqtt_store& store, const stream_message& stored, const response_handler& done) {
  const auto on_record = [&store, done, sequence = stored.sequence,
                          marker = read_member_marker(stored.payload)](const api_response& found) {
    if (found.error != api_error::message_not_found) {
      const auto record = read_session(found.message.payload);
      if (!record || groups_in(*record).contains(marker.sid)) return done(found);
      // A session that is joining writes its record after the marker.
      if (record->owner == marker.owner && !store.has_restarted_since(*record)) return done(found);
    }
    store.delete_message(session_stream, sequence, [done](const api_response& deleted) {
      done(deleted.is_outage() ? deleted : api_response{api_error::message_not_found});
    });
  };
  store.load_session(stored.subject.substr(stored.subject.rfind('.') + 1), on_record);
}

}  // namespace

shared_group::shared_group(mqtt_store& store, const std::string& sid)
    : store_(&store),
      sid_(sid),
      hash_(store.rules().short_hash(sid) +
            store.rules().short_hash(sid + " " + store.streams.session_prefix())),
      subject_(without_share(std::string_view(sid).substr(0, sid.find(' ')))) {}

std::string shared_group::consumer() const {
  return std::string(shared_consumer_prefix).append(hash_);
}

std::string shared_group::marker_of(std::string_view name, std::string_view kind) const {
  return store_->session_subject(kind).append(".").append(hash_).append(".").append(name);
}

void shared_group::write_marker(const member& of, const response_handler& done) const {
  const std::string json = object_of("sid", sid_, "owner", store_->id(), "denied", of.denied);
  store_->append_session({marker_of(of.hash), json}, {}, done);
}

void shared_group::join(const member& added, bool is_clean, const response_handler& done) const {
  const auto on_settled = [self = *this, is_clean, done](const api_response& outcome) {
    if (outcome.failed()) return done(outcome);
    if (is_clean) return self.ensure_consumer(true, done);
    // A persistent member removes the expiry. JetStream refuses the update if `mem_storage`
    // differs.
    self.write_consumer(false, [self, done](const api_response& written) {
      if (!written.failed() || written.is_outage()) return done(written);
      self.ensure_consumer(false, done);
    });
  };
  write_marker(added, [self = *this, on_settled](const api_response& stored) {
    if (stored.failed()) return on_settled(stored);
    self.await_deletions(self.store_->deadline(3), on_settled);
  });
}

/// A marker that outlasts the timeouts of its requests was left by a crash.
void shared_group::await_deletions(instant until, const response_handler& done) const {
  const std::string markers = marker_of("*", deletion_marker);
  if (store_->worker.now >= until) return store_->purge(session_stream, markers, done);
  const auto on_marker = [self = *this, until, done](const api_response& found) {
    if (found.error == api_error::message_not_found) return done({});
    if (found.failed()) return done(found);
    self.store_->worker.after(50ms, [self, until, done] { self.await_deletions(until, done); });
  };
  store_->load_last(session_stream, markers, on_marker);
}

void shared_group::ensure_consumer(bool is_clean, const response_handler& done) const {
  const auto on_info = [self = *this, is_clean, done](const api_response& info) {
    if (info.error != api_error::consumer_not_found) return done(info);
    self.write_consumer(is_clean, done);
  };
  store_->call("CONSUMER.INFO", message_stream, {}, on_info, consumer());
}

void shared_group::write_consumer(bool is_clean, const response_handler& done) const {
  constexpr std::size_t description_bytes_max = 4000;
  duration threshold = store_->rules().consumer_inactive_threshold;
  if (is_clean && threshold == duration::zero()) threshold = clean_consumer_expiry;
  auto out = store_->consumer_configuration(consumer(), deliver_subject(),
                                            message_stream.subject(subject_), threshold);
  const std::string description = "MQTT shared subscription " + queue_of(sid_);
  if (description.size() <= description_bytes_max) out.add("description", description);
  out.add("deliver_group", queue);
  store_->add_consumer(message_stream, consumer(), std::move(out), done);
}

void shared_group::find_member(const std::string& subject, std::uint64_t from,
                               const response_handler& done) const {
  const auto on_marker = [self = *this, subject, from, done](const api_response& found) {
    if (found.failed() || found.message.sequence < from) return done(found);
    const std::uint64_t next = found.message.sequence + 1;
    const auto denies = [&](const std::string& rule) { return protocol::matches(rule, subject); };
    const member_marker marker = read_member_marker(found.message.payload);
    if (!subject.empty() &&
        (marker.drains_until != 0 || std::ranges::any_of(marker.denied, denies)))
      return self.find_member(subject, next, done);
    verify_marker(*self.store_, found.message, [=](const api_response& response) {
      if (response.error != api_error::message_not_found) return done(response);
      self.find_member(subject, next, done);
    });
  };
  store_->load_next(session_stream, marker_of("*"), from, on_marker);
}

void shared_group::leave(const std::string& member_hash, const response_handler& done) const {
  const auto on_other = [self = *this, done](const api_response& other) {
    if (other.error != api_error::message_not_found) return done(other);
    self.drain(done);
  };
  store_->purge(session_stream, marker_of(member_hash),
                [self = *this, on_other, done](const api_response& purged) {
                  if (purged.failed()) return done(purged);
                  self.find_member({}, 1, on_other);
                });
}

/// The marker belongs to no session. It lets remove_orphans() find the consumer after a crash, and
/// a later drain removes it, which ends this one.
void shared_group::drain(const response_handler& done) const {
  constexpr std::uint64_t orphan_after_ms = 30 * 60 * 1000;
  if (!store_->account.has_queue(deliver_subject(), queue)) return delete_if_empty(done);
  store_->find_backlog(consumer(), [self = *this, done](std::uint64_t last) {
    if (last == 0) return self.delete_if_empty(done);
    if (last == UINT64_MAX) return done({api_error::timeout});
    worker_services& worker = self.store_->worker;
    const drain_progress progress{self.marker_of(unique_name(worker)), last, 0, worker.now};
    const auto on_stored = [self, progress, done](const api_response& stored) {
      if (stored.failed() && !stored.is_outage()) return self.delete_if_empty(done);
      self.check_drain_later(progress);
      done(stored);
    };
    const std::string json =
        object_of("sid", self.sid_, "drains_until", worker.unix_ms() + orphan_after_ms);
    self.store_->append_session({progress.marker, json}, {}, on_stored);
  });
}

void shared_group::check_drain_later(const drain_progress& progress) const {
  const auto on_consumer = [self = *this, progress](const api_response& info) {
    const worker_services& worker = self.store_->worker;
    const consumer_state state = read_consumer_state(info.json);
    drain_progress next = progress;
    if (std::exchange(next.ack_floor, state.ack_floor) != state.ack_floor)
      next.advanced_at = worker.now;
    // A message may need one `ack_wait` to be offered again, and another to be acknowledged.
    if (worker.now - next.advanced_at < 2 * self.store_->rules().ack_wait &&
        (info.is_outage() || (state.has_subscriber && state.has_backlog(next.last_sequence))))
      return self.check_drain_later(next);
    self.store_->purge(session_stream, next.marker,
                       [self](const auto&) { self.delete_if_empty(ignore_response); });
  };
  const auto on_marker = [self = *this, on_consumer](const api_response& found) {
    if (found.error != api_error::message_not_found)
      self.store_->query(self.consumer(), on_consumer);
  };
  store_->worker.after(250ms, [store = store_, marker = progress.marker, on_marker] {
    store->when_free([=] { store->load_last(session_stream, marker, on_marker); });
  });
}

/// Both this function and join() write their own marker before they look for that of the other, so
/// no member joins a consumer that is about to be deleted.
void shared_group::delete_if_empty(const response_handler& done) const {
  const std::string marker = marker_of(unique_name(store_->worker), deletion_marker);
  const auto finish = [store = store_, marker, done](const api_response& outcome) {
    store->purge(session_stream, marker,
                 [done, error = outcome.error](const auto&) { done({error}); });
  };
  const auto on_member = [self = *this, finish](const api_response& found) {
    if (found.error != api_error::message_not_found) return finish(found);
    const auto on_deleted = [self, finish](const api_response& outcome) {
      self.store_->groups.broadcast(self.hash_, {copy_event::consumer_deleted});
      finish(outcome);
    };
    self.store_->call("CONSUMER.DELETE", message_stream, {}, on_deleted, self.consumer());
  };
  store_->append_session({marker}, {},
                         [self = *this, finish, on_member](const api_response& stored) {
                           // A full store refuses the markers of new members too, and the deletion
                           // makes room.
                           if (stored.is_outage()) return finish(stored);
                           self.store_->load_last(session_stream, self.marker_of("*"), on_member);
                         });
}

void shared_group::decline(const member& by, const internal_message& message) const {
  // The first offers follow at once, because another member will probably take the message. Then
  // the delay grows to 30 s, so that a message for an absent member does not circle at full speed.
  constexpr std::uint64_t prompt_offers = 20;
  constexpr std::uint64_t delay_steps_max = 300;
  const std::uint64_t offers = read_ack_subject(message.reply).value_or(delivery_info()).deliveries;
  if (offers < prompt_offers) return return_to_group(*store_, message.reply);
  const duration delay =
      100ms * static_cast<int>(std::min(offers - prompt_offers + 1, delay_steps_max));
  if (store_->is_busy()) return return_to_group(*store_, message.reply, delay);
  const auto on_member = [store = store_, delay,
                          reply = std::string(message.reply)](const api_response& found) {
    if (found.error == api_error::message_not_found) return store->send({reply});
    return_to_group(*store, reply, delay);
  };
  const std::string subject(message.subject.substr(message_stream.prefix.size()));
  if (by.hash.empty()) return find_member(subject, 1, on_member);
  // A reload may have changed the permissions since the member has joined.
  write_marker(by, [self = *this, subject, on_member](const auto&) {
    self.find_member(subject, 1, on_member);
  });
}

void shared_group::remove_orphans(mqtt_store& store, std::uint64_t from) {
  store.scan_sessions("share.*.*", from, [&store, from](const api_response& found) {
    if (found.failed() || found.message.sequence < from) return;
    const member_marker marker = read_member_marker(found.message.payload);
    const shared_group group(store, marker.sid);
    const auto go_on = [&store, next = found.message.sequence + 1](const api_response&) {
      remove_orphans(store, next);
    };
    if (store.worker.unix_ms() < marker.drains_until) return go_on(found);
    verify_marker(store, found.message, [group, go_on](const api_response& response) {
      if (response.error != api_error::message_not_found) return go_on(response);
      group.drain(go_on);
    });
  });
}

/// During the delay, JetStream learns that a member has left.
void return_to_group(mqtt_store& store, std::string_view ack_subject, duration delay) {
  if (ack_subject.find(shared_consumer_prefix) != std::string_view::npos &&
      read_ack_subject(ack_subject))
    store.send({ack_subject, R"(-NAK {"delay":)" + std::to_string(delay.count()) + "}"});
}

}  // namespace wirebird::mqtt
