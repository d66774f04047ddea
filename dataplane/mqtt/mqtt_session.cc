#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

session_part::session_part(mqtt_session& of) noexcept
    : session_(of),
      client_(of.client()),
      record_(of.record),
      store_(of.store),
      worker_(of.worker) {}

mqtt_session::mqtt_session(mqtt_store& in, mqtt_client* owner, std::string_view client_id,
                           std::uint32_t expiry_seconds)
    : store(in),
      worker(in.worker),
      hash(in.rules().short_hash(client_id)),
      record{.client_id = std::string(client_id),
             .is_clean = expiry_seconds == 0,
             .expiry_seconds = expiry_seconds},
      client_(owner) {
  if (owner == nullptr) connected_.cancel();
}

void mqtt_session::open(bool starts_clean) {
  store.sessions.emplace(hash, shared_from_this());
  opener_ = std::make_unique<session_opener>(*this, starts_clean);
  opener_->wait_for_turn();
}

void mqtt_session::claim(std::uint64_t replaced, response_handler done) {
  groups.restore();
  record.owner = store.id();
  record.is_local = store.is_local();
  is_writing_ = true;
  const auto on_written = [this, next = std::move(done)](const api_response& response) {
    is_writing_ = false;
    if (!response.failed()) {
      claimed_ = sequence_ = response.sequence;
      domain_ = response.domain;
    }
    next(response);
  };
  write_record(replaced, client_ != nullptr || !record.will.empty(), before_successor(on_written));
}

void mqtt_session::accept(bool is_resumed) {
  if (std::exchange(opener_, {})->claims[domain_] > sequence_) return close_as_replaced();
  if (!is_resumed) {
    client_->accept(false);
    if (client_ != nullptr) client_->resume_reading();
    return;
  }
  filter_packet stored;
  for (const auto& [subject, qos] : record.filters)
    stored.filters.push_back({subject, qos, options_of(subject)});
  if (!record.ledger.empty()) consumers.history_complete_at = worker.now + 5s;
  subscribe({stored});
}

handover_answer mqtt_session::on_successor(const handover_request& request) {
  using enum handover_answer;
  write_at_ = {};  // this successor waits for the last write, and needs no gap
  if (claimed_ == 0) return is_writing_ ? busy : free;
  // The claim of a successor with an outdated record fails, and the successor asks again.
  if (claimed_ > request.sequence) return free;
  if (client_ == nullptr) return busy;
  if (!client_->has_ended() && !client_->is_replaced()) {
    // The end of the connection may still be in the device's send buffer, behind the backlog.
    if (client_->has_backlog() && request.time_left > store.rules().api_timeout / 2) return busy;
    if (request.spares_live_client) return refused;
    count_takeover();
  }
  client_->give_way(client_->has_ended() || client_->has_backlog() ? request.time_left : 0s);
  return busy;
}

void mqtt_session::on_claim(const api_response& response) {
  // An owner that writes all the time leaves so long a gap for a connection that wants to take
  // over.
  constexpr duration yield_time = 500ms;
  constexpr std::size_t domains_max = 16;
  if (client_ == nullptr) return;
  if (sequence_ == 0) {
    auto& claims = opener_->claims;
    if (claims.size() < domains_max)
      claims[response.domain] = std::max(claims[response.domain], response.sequence);
  } else if (response.is_conflict()) {
    write_at_ = worker.now + yield_time;
  } else if (response.domain == domain_ && response.sequence > sequence_) {
    close_as_replaced();
  }
}

void mqtt_session::close_as_replaced() {
  sequence_ = 0;
  if (client_ == nullptr) return;
  if (!client_->has_ended() && !client_->is_replaced()) count_takeover();
  client_->drop_will();  // the successor may have its CONNACK already
  client_->give_way(duration::zero());
}

std::uint64_t mqtt_session::takeover_key() const {
  return std::hash<std::string>()(hash + std::to_string(store.account.id()));
}

void mqtt_session::count_takeover() {
  worker.counts.mqtt_takeovers.add();
  store.rules().takeovers->add(takeover_key(), worker.now);
}

void mqtt_session::subscribe(const std::vector<filter_packet>& packets) {
  job = std::make_unique<subscribe_job>(*this);
  job->start(packets);
}

void mqtt_session::unsubscribe(const std::vector<filter_packet>& packets) {
  bool has_changed = false;
  std::string answers;
  for (filter_packet packet : packets) {
    for (topic_filter& filter : packet.filters) {
      record.options.erase(filter.subject);
      if (record.filters.erase(filter.subject) > 0)
        has_changed = true;
      else
        filter.qos = static_cast<std::uint8_t>(reason_code::no_subscription_existed);
      for (const filter_part& part : parts_of(filter)) {
        client_->port->unsubscribe(part.sid);
        groups.remove_member(part.sid);
        stop_storing(part.sid);
        deliveries.retained.erase(part.sid);
        if (catch_up != nullptr) catch_up->remove(part.sid);
      }
    }
    answers.append(client_->subscriber.filter_answer(packet_type::unsuback, packet));
  }
  client_->answers.begin_answer(gate::open);
  const auto acknowledge = [this, answers] {
    groups.when_left(while_connected([this, answers] {
      client_->send(answers);
      if (client_ != nullptr) client_->answers.end_answer();
    }));
  };
  if ((has_changed && !record.is_clean) || consumers.has_changed()) return save(acknowledge);
  when_saved(acknowledge);
}

void mqtt_session::stop_storing(const std::string& sid) {
  is_shared(sid) ? groups.stop_storing(sid) : consumers.drop(sid);
}

std::uint8_t mqtt_session::granted_qos(const std::string& sid) const {
  const auto found =
      sid.ends_with(" fwc") ? record.filters.find(filter_of(sid)) : record.filters.find(sid);
  return found == record.filters.end() ? refused_qos : found->second;
}

filter_options mqtt_session::options_of(std::string_view sid) const {
  if (record.options.empty()) return {};
  const auto found = record.options.find(filter_of(sid));
  return found == record.options.end() ? filter_options() : found->second;
}

bool mqtt_session::on_live(const broker::live_message& live) {
  const stored_copy copy = stored_copy_of(store, live);
  if (const group_member* const member = groups.member_for(live.sid))
    return store.groups.on_live(member->group.hash(), *this, copy, live);
  return copy != stored_copy::none && consumers.on_live(live, copy);
}

void mqtt_session::set_expiry(std::uint32_t seconds) {
  if (std::exchange(record.expiry_seconds, seconds) == seconds) return;
  record.is_clean = seconds == 0;
  save();
}

void mqtt_session::fail(std::string_view action, const api_response& response) {
  if (client_ == nullptr) return;
  client_->report(action, response);
  client_->close(close_reason::storage_failure);
}

bool mqtt_session::fail_unless_ended(std::string_view action, const api_response& response) {
  if (client_ == nullptr || !client_->has_ended()) {
    fail(action, response);
  } else if (client_->is_mute()) {
    worker.counts.mqtt_storage_errors.add();
  } else {
    client_->report(action, response);
    client_->mute();
  }
  return client_ != nullptr;
}

bool mqtt_session::goes_on_after(std::string_view action, const api_response& response) {
  if (client_ == nullptr || response.is_outage()) return fail_unless_ended(action, response);
  if (response.failed()) client_->report(action, response);
  return true;
}

void mqtt_session::when_saved(continuation next) {
  if (!is_writing_) return next();
  (after_next_write_.empty() ? after_write_ : after_next_write_).push_back(std::move(next));
}

/// One write serves all changes that were made while the previous one was under way.
void mqtt_session::save(continuation next) {
  after_next_write_.push_back(std::move(next));
  if (!std::exchange(is_writing_, true))
    worker.soon([self = shared_from_this()] { self->write(); });
}

void mqtt_session::write() {
  if (sequence_ == 0) {
    is_writing_ = false;
    return wind_down();
  }
  if (worker.now < write_at_)
    return worker.after(write_at_ - worker.now, [self = shared_from_this()] { self->write(); });
  after_write_ = std::exchange(after_next_write_, {});
  const auto on_written = [this, self = shared_from_this(),
                           settle = consumers.begin_write()](const api_response& response) {
    settle(response);
    // After a timeout, the conflict may be with this connection's own write.
    if (response.is_conflict() && (client_ == nullptr || !client_->is_mute()))
      close_as_replaced();
    else if (response.failed())
      fail_unless_ended("store the session", response);
    else if (sequence_ != 0)
      sequence_ = response.sequence;
    while (!after_write_.empty())
      for (const continuation& each : std::exchange(after_write_, {}))
        if (client_ != nullptr) each();
    if (!after_next_write_.empty() && (!response.failed() || client_ != nullptr)) return write();
    is_writing_ = false;
    wind_down();
  };
  write_record(sequence_, false, on_written);
}

void mqtt_session::write_record(std::uint64_t replaced, bool claims, response_handler done) {
  if (!record.is_clean && !is_absent_)
    record.ledger = deliveries.ledger.text(client_ == nullptr || client_->has_disconnected()) +
                    deliveries.retained.text(store.message_bytes_max() / 16);
  constexpr std::size_t header_bytes = 128;
  std::string json = session_json(record, store.origin());
  // Such a will is still published unless the server crashes.
  if (!record.will.empty() && json.size() + header_bytes > store.message_bytes_max()) {
    record.will.clear();
    json = session_json(record, store.origin());
  }
  if (!record.will.empty())
    stored_will_ = digest_of_will(record);
  else if (stored_will_ != 0)
    done = [this, next = std::move(done)](const api_response& response) {
      if (!response.failed()) stored_will_ = 0;
      next(response);
    };
  store.append_session(
      {store.session_subject(hash), json,
       header_writer().add(expected_sequence_header, std::to_string(replaced)).finish()},
      claims ? std::string_view(hash) : std::string_view(), std::move(done));
}

void mqtt_session::stop_deliveries() {
  consumers.stop_listening();
  groups.stop_deliveries();
}

void mqtt_session::end() {
  const bool is_saved = client_->has_disconnected();
  if (sequence_ != 0 && (!client_->is_replaced() || client_->has_ended()))
    store.rules().takeovers->remove(takeover_key());
  client_ = nullptr;
  connected_.cancel();
  ++worker.shutdown_holds;  // for the will and the last write
  stop_deliveries();
  groups.remove_members();
  deliveries.return_shared();
  share.release();
  if ((record.may_expire() || (will_ != nullptr && !record.will.empty())) && sequence_ != 0) {
    record.ended_at = worker.unix_ms();
    save();
  }
  if (!record.is_clean && deliveries.has_open_messages()) {
    deliveries.hand_over();
    if (!is_saved) save();
  }
  wind_down();
}

void mqtt_session::wind_down() {
  if (client_ != nullptr || open_work_ > 0 || is_writing_ || ending_ == ending::gone) return;
  if (ending_ == ending::nothing) {
    ending_ = ending::clean_up;
    return worker.after_other_workers(before_successor([this] { clean_up(); }));
  }
  ending_ = ending::gone;
  --worker.shutdown_holds;
  auto own = store.sessions.lower_bound(hash);
  while (own->second.get() != this) ++own;
  store.sessions.erase(own);
}

void mqtt_session::delete_exchanges(const session_record& of, const response_handler& done) {
  const bool is_own = &of == &record;
  const auto purge = [this, is_own, done](const api_response& deleted) {
    if (is_own && (unreleased == 0 || deleted.is_outage())) return done(deleted);
    store.purge(unreleased_stream, unreleased_subject("*"), done);
  };
  const auto pubrel = of.consumers.find(pubrel_sid);
  if (pubrel == of.consumers.end()) return purge({});
  store.call("CONSUMER.DELETE", pubrel_stream, {}, purge, pubrel->second.name);
}

/// A successor that finds no record does not wait, so the record of a clean session is deleted
/// last.
void mqtt_session::clean_up() {
  if (sequence_ != 0) {
    groups.leave_unrecorded();
    if (!record.is_clean || will_ != nullptr) watch_absence();
  }
  if (!record.is_clean) return consumers.delete_unsaved();
  // Without a claim, the consumers still belong to the session that it wanted to resume.
  if (claimed_ != 0) consumers.delete_all();
  if (sequence_ == 0 || will_ != nullptr) return;
  const auto done = before_successor([this](const api_response& deleted) {
    if (deleted.is_outage()) watch_absence();
  });
  delete_exchanges(record, [this, done](const api_response& purged) {
    if (purged.failed()) return done(purged);
    groups.when_left([this, done] {
      store.when_free([this, done] { store.delete_message(session_stream, sequence_, done); });
    });
  });
}

}  // namespace wirebird::mqtt
