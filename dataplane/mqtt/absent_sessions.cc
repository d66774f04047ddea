#include "dataplane/mqtt/absent_sessions.hh"

#include "dataplane/mqtt/last_will.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "dataplane/mqtt/mqtt_session.hh"

#include <algorithm>

namespace wirebird::mqtt {

void absent_sessions::publish_delayed(delayed_will& will) {
  if (will.source == nullptr) return;
  ++store_.worker.shutdown_holds;
  std::exchange(will.source, {})->publish(store_, [this](const api_response&) {
    --store_.worker.shutdown_holds;
  });
  if (will.stored == 0) will = {};
}

void absent_sessions::erase(entry_map::iterator gone) {
  checks_.erase({gone->second.check_at, gone->first});
  entries_.erase(gone);
}

void absent_sessions::watch(const std::string& hash, std::uint64_t sequence, std::uint64_t expiry,
                            delayed_will will) {
  if (expiry == 0 && will.due == never) return;
  const worker_services& worker = store_.worker;
  if (worker.is_heap_full()) return publish_delayed(will);
  if (const auto known = entries_.find(hash); known != entries_.end()) {
    const entry& old = known->second;
    if (old.sequence > sequence || (old.sequence == sequence && old.will.due != never)) return;
    erase(known);
  }
  const instant expires_at =
      expiry == 0 ? never
                  : worker.now + std::chrono::seconds(seconds_until(expiry, worker.unix_ms()));
  entries_.emplace(hash, entry{sequence, expires_at, std::move(will)});
  is_shutting_down_ ? end_delay(hash) : schedule(hash, worker.now);
}

void absent_sessions::on_successor(std::string_view hash, bool resumes) {
  const auto found = entries_.find(hash);
  if (found == entries_.end()) return;
  delayed_will& will = found->second.will;
  if (!resumes || will.due <= store_.worker.now) publish_delayed(will);
  will.source.reset();
}

void absent_sessions::on_claim(std::string_view hash, std::uint64_t sequence) {
  const auto found = entries_.find(hash);
  if (found != entries_.end() && found->second.sequence < sequence && !found->second.is_claimed)
    erase(found);
}

void absent_sessions::on_finished(std::string_view hash) {
  if (const auto found = entries_.find(hash); found != entries_.end())
    found->second.will.source.reset();
}

void absent_sessions::prepare_shutdown() {
  is_shutting_down_ = true;
  checks_.clear();
  for (const auto& [hash, each] : entries_) end_delay(hash);
}

void absent_sessions::end_delay(const std::string& hash) {
  delayed_will& will = entries_.at(hash).will;
  if (will.stored == 0) return publish_delayed(will);
  if (will.source == nullptr || !(will.source->was_published() ||
                                  store_.service.keys.outlasts_stop(will.source->is_shared())))
    check(hash);
}

void absent_sessions::schedule(const std::string& hash, instant not_before) {
  if (is_shutting_down_) return;
  entry& own = entries_.at(hash);
  checks_.erase({own.check_at, hash});
  own.check_at = std::max(not_before, std::min(own.will.due, own.expires_at));
  if (own.check_at == never && !own.is_claimed) return void(entries_.erase(hash));
  if (own.check_at == never) own.check_at = not_before;
  checks_.emplace(own.check_at, hash);
  check_later();
}

void absent_sessions::check_later() {
  if (checks_.empty() || std::exchange(will_check_, true)) return;
  store_.worker.after(250ms, [this] {
    while (!checks_.empty() && checks_.begin()->first <= store_.worker.now)
      check(checks_.extract(checks_.begin()).value().second);
    will_check_ = false;
    check_later();
  });
}

void absent_sessions::check(const std::string& hash) {
  const std::size_t holds = is_shutting_down_ ? 1 : 0;
  store_.worker.shutdown_holds += holds;
  const auto on_loaded = [=, this,
                          sequence = entries_.at(hash).sequence](const api_response& found) {
    if ((holds > 0 || !is_shutting_down_) && entries_.contains(hash) &&
        entries_.at(hash).sequence == sequence)
      on_record(hash, found);
    store_.worker.shutdown_holds -= holds;
  };
  store_.when_free([this, hash, on_loaded] { store_.load_session(hash, on_loaded); });
}

void absent_sessions::on_record(const std::string& hash, const api_response& found) {
  const instant now = store_.worker.now;
  entry& own = entries_.at(hash);
  delayed_will& will = own.will;
  // An earlier attempt is still waiting for JetStream.
  if (const auto open = store_.sessions.find(hash);
      own.is_claimed && open != store_.sessions.end() && open->second->client() == nullptr)
    return schedule(hash, now + retry_interval);
  own.is_claimed = false;
  const auto record = read_session(found.message.payload);
  // A write of the last connection or of an earlier attempt may have succeeded without an answer.
  const bool is_same =
      record && (found.message.sequence == own.sequence ||
                 (record->owner == store_.id() && !store_.sessions.contains(hash) &&
                  (record->ended_at != 0 || record->is_clean ||
                   (will.stored != 0 && will.stored == digest_of_will(*record)))));
  if (!is_same) {
    // A stored will waits for JetStream, because its device may have moved to another server.
    if ((will.stored == 0 && (!record || record->is_clean)) ||
        (is_shutting_down_ && found.is_outage()))
      publish_delayed(will);
    return found.is_outage() ? schedule(hash, now + retry_interval) : erase(entries_.find(hash));
  }
  if (record->will.empty()) {
    publish_delayed(will);
    will = {};
  } else if (will.source == nullptr && will.stored == 0) {
    will = {last_will::restore(store_, *record, true), now, digest_of_will(*record)};
  }
  const bool expires = own.expires_at <= now || record->is_clean;
  if (!expires && record->will.empty()) return schedule(hash, now);
  own.is_claimed = true;
  mqtt_session::finish_absent(store_, *record, found.message.sequence, will.source, expires);
  // The next check finds the work done, or repeats the attempt.
  schedule(hash, now + retry_interval);
}

}  // namespace wirebird::mqtt
