#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

/// returns: null unless the new connection has to publish the will of the record.
std::shared_ptr<last_will> due_will_in(const mqtt_store& store, const session_record& old,
                                       bool is_resumed) {
  auto will = last_will::restore(store, old);
  if (will == nullptr || !is_resumed) return will;
  const auto delay_ms = static_cast<std::uint64_t>(will->delay_in(old) / 1ms);
  // After a crash, the end of the connection has no time.
  const bool is_due =
      delay_ms == 0 || (old.ended_at != 0 && old.ended_at + delay_ms <= store.worker.unix_ms());
  return is_due ? will : nullptr;
}

}  // namespace

void session_opener::wait_for_turn() {
  if (const unsigned ahead = client_->connects_ahead(); ahead > 0) {
    // A client far back in the queue checks less often, so that a long queue causes few timers.
    if (may_wait_longer()) session_.after(ahead * 1ms, [this] { wait_for_turn(); });
    return;
  }
  give_up_at_ = store_.deadline();
  load();
}

bool session_opener::has_last_input() const {
  return client_->has_ended() && client_->reader.has_unread_input();
}

bool session_opener::may_wait_longer() {
  // An ended connection gets extra time, because its device will not send its input again.
  constexpr duration last_input_wait = 100s;
  if (worker_.now < refuse_at_ + (has_last_input() ? last_input_wait : 0s)) return true;
  session_.fail(
      "take the session over",
      {api_error::timeout, "timeout: earlier connections with this client ID have not finished"});
  return false;
}

void session_opener::load() {
  const auto on_loaded = session_.while_connected([this](const api_response& response) {
    if (response.failed() && response.error != api_error::message_not_found)
      return retry("load the session", response);
    on_record(response.message);
  });
  store_.streams.ensure(session_.while_connected([this, on_loaded](const api_response& response) {
    if (response.failed()) return retry("create the streams", response);
    session_.when_free([this, on_loaded] {
      if (std::exchange(expects_no_record_, false)) return claim(0, std::nullopt);
      store_.load_session(session_.hash, on_loaded);
    });
  }));
}

void session_opener::retry(std::string_view action, const api_response& response) {
  if (client_ == nullptr) return;
  const bool may_pass = response.is_outage() || response.is_conflict() ||
                        response.error == api_error::stream_not_found ||
                        response.error == api_error::stream_exists;
  if (!may_pass || worker_.now >= give_up_at_) return session_.fail(action, response);
  session_.after(response.is_conflict() ? 2ms : 100ms, [this] { load(); });
}

void session_opener::on_record(const stream_message& stored) {
  const auto old = stored.sequence == 0 ? std::nullopt : read_session(stored.payload);
  if (stored.sequence != 0 && !old && !starts_clean_)
    return session_.fail("load the session", {api_error::other, "its record is invalid"});
  if (old && old->client_id != record_.client_id)
    return client_->refuse(reason_code::invalid_client_id,
                           "stored session does not match client ID");
  const auto take = [this, old, sequence = stored.sequence] { claim(sequence, old); };
  if (!old) return take();
  // nats-server closes its client when it sees the claim.
  if (old->owner.empty()) return is_flapping() ? refuse_as_flapping() : take();
  if (store_.has_restarted_since(*old) || old->owner == unreachable_owner_) return take();
  // Another server may be lost, and its devices should not wait long for it.
  const duration timeout = store_.rules().api_timeout / (store_.is_from_this_process(*old) ? 1 : 2);
  ask_owner(old->owner, stored.sequence, worker_.now, timeout, take);
}

void session_opener::ask_owner(const std::string& owner, std::uint64_t sequence, instant since,
                               duration timeout, const continuation& when_free) {
  const duration limit = store_.rules().api_timeout;
  const auto on_answer = [=, this](handover_answer answer) {
    if (answer == handover_answer::refused) return refuse_as_flapping();
    if (!may_wait_longer()) return;
    give_up_at_ = std::max(give_up_at_, worker_.now + limit);
    if (answer == handover_answer::unreachable) unreachable_owner_ = owner;
    if (answer != handover_answer::busy) return when_free();
    // The owner may still change the record, so it has to be loaded again.
    // The pause grows with the wait, so a quick owner causes little delay and a slow one few
    // requests.
    session_.after(std::clamp<duration>((worker_.now - since) / 4, 1ms, 50ms),
                   [=, this] { ask_owner(owner, sequence, since, limit, [this] { load(); }); });
  };
  store_.handover.ask(owner, session_.hash,
                      {sequence, since + limit - worker_.now, is_flapping(), !starts_clean_},
                      timeout, session_.while_connected(on_answer));
}

bool session_opener::is_flapping() const {
  return store_.rules().takeovers->has(session_.takeover_key(), worker_.now) &&
         !client_->has_ended();
}

void session_opener::refuse_as_flapping() {
  client_->leave_connect_queue();
  session_.after(recent_takeovers::length, [this] {
    if (has_last_input()) return wait_for_turn();
    client_->close(close_reason::duplicate_client_id,
                   "The client ID was taken over less than a second ago");
  });
}

void session_opener::claim(std::uint64_t replaced, const std::optional<session_record>& old) {
  const bool is_resumed =
      old && !old->is_clean && !starts_clean_ && !has_expired(old->expiry(), worker_.unix_ms());
  const std::uint32_t expiry = record_.expiry_seconds;
  if (old && (store_.has_restarted_since(*old) || old->owner == unreachable_owner_))
    abandoned_will_ = due_will_in(store_, *old, is_resumed);
  else if (!old || old->owner != store_.id())
    abandoned_will_.reset();
  std::string will = std::move(record_.will);
  record_ = is_resumed ? *old : session_record{record_.client_id};
  record_.will = std::move(will);
  record_.is_clean = expiry == 0;
  record_.expiry_seconds = expiry;
  record_.ended_at = 0;
  // Earlier connections may have left any number of messages without their PUBREL.
  session_.unreleased = is_resumed ? UINT16_MAX + 1 : 0;
  session_.deliveries.had_ledger = !is_resumed || !record_.ledger.empty();
  session_.deliveries.ledger = delivery_ledger::read(record_.ledger);
  session_.deliveries.retained = retained_ledger::read(record_.ledger, session_.deliveries.ledger);
  session_.claim(replaced, [=, this](const api_response& response) {
    // After a timeout, the next attempt may find this connection's own record.
    if (response.failed() && response.error != api_error::timeout) abandoned_will_.reset();
    if (response.failed()) return retry("store the session", response);
    if (client_ != nullptr) client_->leave_connect_queue();
    publish_abandoned_will([=, this] {
      if (old && !is_resumed) return discard(*old);
      if (client_ != nullptr) session_.accept(is_resumed);
    });
  });
}

/// The loss of that server may have caused an election for the streams of the will.
void session_opener::publish_abandoned_will(const continuation& next) {
  if (abandoned_will_ == nullptr) return next();
  const auto on_stored = [this, next](const api_response& stored) {
    if (!stored.is_outage() || worker_.now >= refuse_at_ || store_.service.is_stopping)
      return next();
    worker_.after(250ms, session_.before_successor([this, next] { publish_abandoned_will(next); }));
  };
  // accept() destroys this object, perhaps within the call.
  std::shared_ptr(abandoned_will_)->publish(store_, session_.before_successor(on_stored));
}

void session_opener::discard(const session_record& old) {
  store_.delete_consumers(old);
  for (const auto& [sid, is_joined] : groups_in(old)) session_.groups.leave(sid);
  session_.delete_exchanges(old, session_.before_successor([this](const api_response& response) {
    if (response.is_outage()) return session_.fail("discard the old session", response);
    session_.groups.when_left(session_.while_connected([this] { session_.accept(false); }));
  }));
}

}  // namespace wirebird::mqtt
