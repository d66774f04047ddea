#include "dataplane/mqtt/absent_sessions.hh"

#include "dataplane/mqtt/mqtt_session.hh"

namespace wirebird::mqtt {

namespace {

void publish_delayed(delayed_will& will) {
  if (will.publish) std::exchange(will.publish, {})();
}

}  // namespace

void absent_sessions::watch(const std::string& hash, std::uint64_t sequence, std::uint64_t expiry,
                            delayed_will will) {
  if (expiry == 0 && !will.publish) return;
  const worker_services& worker = store_.worker;
  if (is_shutting_down_ || worker.is_heap_full()) return publish_delayed(will);
  on_claim(hash, sequence);
  const instant expires_at =
      expiry == 0 ? instant::max()
                  : worker.now + std::chrono::seconds(seconds_until(expiry, worker.unix_ms()));
  if (entries_.emplace(hash, entry{sequence, expires_at, std::move(will)}).second)
    schedule(hash, worker.now);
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
  for (auto& [hash, each] : std::exchange(entries_, {})) publish_delayed(each.will);
}

void absent_sessions::schedule(const std::string& hash, instant not_before) {
  entry& own = entries_.at(hash);
  own.check_at = std::max(not_before, own.will.publish ? own.will.due : own.expires_at);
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
        if (entries_.contains(hash) && entries_.at(hash).sequence == sequence)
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
      !own.will.publish && open != store_.sessions.end() && open->second->client() == nullptr)
    return schedule(hash, now + 5s);
  // A write of the last connection may have succeeded without an answer.
  const bool is_same =
      record && (found.message.sequence == own.sequence ||
                 ((record->ended_at != 0 || record->is_clean) && record->owner == store_.id() &&
                  !store_.sessions.contains(hash)));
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
