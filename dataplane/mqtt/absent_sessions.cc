#include "dataplane/mqtt/absent_sessions.hh"

#include "dataplane/mqtt/last_will.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "dataplane/mqtt/mqtt_session.hh"

namespace wirebird::mqtt {

namespace {

/// returns: the headers of a write that fails unless the record still has this sequence.
std::string only_after(std::uint64_t sequence) {
  return header_writer().add(expected_sequence_header, std::to_string(sequence)).finish();
}

}  // namespace

void absent_sessions::publish_delayed(delayed_will& will) {
  if (will.source) std::exchange(will.source, {})->publish(store_, nullptr);
}

void absent_sessions::watch(const std::string& hash, std::uint64_t sequence, std::uint64_t expiry,
                            delayed_will will) {
  if (expiry == 0 && !will.source) return;
  const worker_services& worker = store_.worker;
  if (worker.is_heap_full()) return publish_delayed(will);
  on_claim(hash, sequence);
  const instant expires_at =
      expiry == 0 ? instant::max()
                  : worker.now + std::chrono::seconds(seconds_until(expiry, worker.unix_ms()));
  if (entries_.emplace(hash, entry{sequence, expires_at, std::move(will)}).second)
    is_shutting_down_ ? pass_on(hash) : schedule(hash, worker.now);
}

void absent_sessions::on_successor(std::string_view hash, bool resumes) {
  const auto found = entries_.find(hash);
  if (found == entries_.end()) return;
  delayed_will will = std::exchange(found->second.will, {});
  if (!resumes || will.due <= store_.worker.now) publish_delayed(will);
}

void absent_sessions::on_claim(std::string_view hash, std::uint64_t sequence) {
  const auto found = entries_.find(hash);
  if (found == entries_.end() || found->second.sequence >= sequence) return;
  checks_.erase({found->second.check_at, found->first});
  entries_.erase(found);
}

void absent_sessions::prepare_shutdown() {
  is_shutting_down_ = true;
  checks_.clear();
  for (const auto& [hash, each] : entries_) pass_on(hash);
}

/// The entry stays meanwhile, so that a device which resumes still discards its will.
void absent_sessions::pass_on(const std::string& hash) {
  const entry& own = entries_.at(hash);
  if (!own.will.source) return;
  const auto on_passed = [this, hash, sequence = own.sequence](bool is_adopted) {
    const auto found = entries_.find(hash);
    if (found == entries_.end() || found->second.sequence != sequence) return;
    delayed_will will = std::exchange(found->second.will, {});
    if (!is_adopted) publish_delayed(will);
  };
  const auto on_outcome = [=, this, sequence = own.sequence](will_transfer::outcome result) {
    if (result == will_transfer::outcome::unconfirmed)
      return revoke_transfer(hash, sequence, on_passed);
    on_passed(result == will_transfer::outcome::adopted);
  };
  store_.service.wills.pass(store_, hash, own.sequence, own.will, on_outcome);
}

void absent_sessions::revoke_transfer(const std::string& hash, std::uint64_t sequence,
                                      const std::function<void(bool)>& done) {
  ++store_.worker.shutdown_holds;
  const auto finish = [this, done, is_open = std::make_shared<bool>(true)](bool has_other_owner) {
    if (!std::exchange(*is_open, false)) return;
    done(has_other_owner);
    --store_.worker.shutdown_holds;
  };
  // If JetStream cannot decide, a second will is better than none.
  store_.worker.after(1s, [finish] { finish(false); });
  store_.load_session(hash, [=, this](const api_response& found) {
    const auto record = read_session(found.message.payload);
    if (!record || found.message.sequence != sequence)
      return finish(record && record->owner != store_.id());
    store_.append_session(
        {store_.session_subject(hash), found.message.payload, only_after(sequence)}, {},
        [finish](const api_response& written) { finish(written.is_conflict()); });
  });
}

void absent_sessions::adopt(const std::string& hash, std::uint64_t sequence,
                            const delayed_will& will, const std::function<void(bool)>& done,
                            int attempts) {
  // The server that stops may just have handed the leadership of the stream over.
  const auto retry = [=, this](const api_response& failure) {
    if (!failure.is_outage() || failure.error == api_error::timeout || attempts <= 1)
      return done(false);
    store_.worker.after(200ms, [=, this] { adopt(hash, sequence, will, done, attempts - 1); });
  };
  store_.load_session(hash, [=, this](const api_response& found) {
    if (found.failed()) return retry(found);
    auto record = read_session(found.message.payload);
    if (!record || found.message.sequence != sequence) return done(false);
    record->owner = store_.id();
    record->is_local = store_.is_local();
    const auto on_written = [=, this, expiry = record->expiry()](const api_response& written) {
      // The other server may have seen a write whose response is lost. on_record() finds that out.
      if (written.failed() && written.error != api_error::timeout) return retry(written);
      watch(hash, std::max(sequence, written.sequence), expiry, will);
      done(true);
    };
    store_.append_session({store_.session_subject(hash), session_json(*record, store_.origin()),
                           only_after(sequence)},
                          {}, on_written);
  });
}

void absent_sessions::publish_adopted() {
  for (auto& [hash, each] : entries_)
    if (each.will.source && each.will.source->is_adopted()) publish_delayed(each.will);
}

void absent_sessions::schedule(const std::string& hash, instant not_before) {
  entry& own = entries_.at(hash);
  own.check_at = std::max(not_before, own.will.source ? own.will.due : own.expires_at);
  if (own.check_at == instant::max()) {
    entries_.erase(hash);
    return;
  }
  checks_.emplace(own.check_at, hash);
  check_later();
}

void absent_sessions::check_later() {
  if (checks_.empty() || std::exchange(will_check_, true)) return;
  store_.worker.after(250ms, [this] {
    while (!checks_.empty() && checks_.begin()->first <= store_.worker.now) {
      const std::string hash = checks_.extract(checks_.begin()).value().second;
      const auto on_loaded = [this, hash,
                              sequence = entries_.at(hash).sequence](const api_response& found) {
        if (!is_shutting_down_ && entries_.contains(hash) && entries_.at(hash).sequence == sequence)
          on_record(hash, found);
      };
      store_.when_free([this, hash, on_loaded] { store_.load_session(hash, on_loaded); });
    }
    will_check_ = false;
    check_later();
  });
}

void absent_sessions::on_record(const std::string& hash, const api_response& found) {
  const instant now = store_.worker.now;
  entry& own = entries_.at(hash);
  const auto record = read_session(found.message.payload);
  // An earlier attempt to expire the session is still waiting for JetStream.
  if (const auto open = store_.sessions.find(hash);
      !own.will.source && open != store_.sessions.end() && open->second->client() == nullptr)
    return schedule(hash, now + 5s);
  const bool is_adopted = own.will.source && own.will.source->is_adopted();
  // The stop of the will's first server may have caused an election.
  if (found.is_outage() && is_adopted && now < own.will.due + election_time_max)
    return schedule(hash, now + 1s);
  // A write of the last connection or of adopt() may have succeeded without an answer.
  const bool is_same =
      record && (found.message.sequence == own.sequence ||
                 ((record->ended_at != 0 || record->is_clean || is_adopted) &&
                  record->owner == store_.id() && !store_.sessions.contains(hash)));
  if (is_same || !record || record->is_clean) publish_delayed(own.will);
  if (!is_same && !found.is_outage()) {
    entries_.erase(hash);
    return;
  }
  if (is_same && own.expires_at > now) return schedule(hash, now);
  if (is_same) mqtt_session::expire(store_, *record, found.message.sequence);
  // The next check finds no record, or repeats the attempt.
  schedule(hash, now + 5s);
}

}  // namespace wirebird::mqtt
