// How a connection gets its session. It waits for earlier CONNECTs to this server, loads the
// record, waits until the owner of the record has finished, and claims the record by writing it.
#include "dataplane/broker/mqtt/mqtt_client.hh"

namespace wirebird::broker {

namespace {

constexpr duration session_retry_time = 100ms;
/// An owner that writes all the time leaves so long a gap for a connection that wants to take over.
constexpr duration session_yield_time = 500ms;
/// The extra time in the queue for an ended connection, whose device will not send its input again.
constexpr duration ended_successor_wait = 100s;

}  // namespace

std::uint64_t mqtt_session::takeover_key() const {
  return std::hash<std::string>()(hash_ + std::to_string(store_.account().id));
}

void mqtt_session::open(bool starts_clean) {
  const mqtt_context& context = store_.context();
  store_.sessions.emplace(hash_, shared_from_this());
  opening_ = std::make_unique<opening>(opening{context.now + 3 * context.rules().api_timeout});
  opening_->starts_clean = starts_clean;
  wait_for_turn();
}

void mqtt_session::wait_for_turn() {
  mqtt_context& context = store_.context();
  if (const unsigned ahead = client_->connects_ahead(); ahead > 0) {
    if (may_wait_longer()) context.after(ahead * 1ms, while_connected([this] { wait_for_turn(); }));
    return;
  }
  opening_->give_up_at = context.now + context.rules().api_timeout;
  load();
}

bool mqtt_session::may_wait_longer() {
  const bool has_last_input = client_->has_ended() && client_->has_unread_input();
  if (store_.context().now < opening_->refuse_at + (has_last_input ? ended_successor_wait : 0s))
    return true;
  fail("take the session over",
       {mqtt::api_error::timeout,
        "timeout: earlier connections with this client ID have not finished"});
  return false;
}

void mqtt_session::load() {
  const auto on_loaded = while_connected([this](const mqtt::api_response& response) {
    if (response.failed() && response.error != mqtt::api_error::message_not_found)
      return retry("load the session", response);
    on_record(response.message);
  });
  store_.streams.ensure(while_connected([this, on_loaded](const mqtt::api_response& response) {
    if (response.failed()) return retry("create the streams", response);
    store_.when_free(while_connected([this, on_loaded] {
      store_.load_last(mqtt::session_stream, store_.streams.session_prefix() + hash_, on_loaded);
    }));
  }));
}

void mqtt_session::retry(std::string_view action, const mqtt::api_response& response) {
  if (client_ == nullptr) return;
  const bool may_pass = response.is_outage() || response.is_conflict() ||
                        response.error == mqtt::api_error::stream_not_found ||
                        response.error == mqtt::api_error::stream_exists;
  if (!may_pass || store_.context().now >= opening_->give_up_at) return fail(action, response);
  store_.context().after(response.is_conflict() ? duration(2ms) : session_retry_time,
                         while_connected([this] { load(); }));
}

void mqtt_session::on_record(const mqtt::stream_message& stored) {
  const auto old = stored.sequence == 0 ? std::nullopt : mqtt::read_session(stored.payload);
  if (stored.sequence != 0 && !old && !opening_->starts_clean)
    return fail("load the session", {mqtt::api_error::other, "its record is invalid"});
  if (old && old->client_id != record_.client_id)
    return client_->refuse(mqtt::reason_code::invalid_client_id,
                           "stored session does not match client ID");
  const auto take = [this, old, sequence = stored.sequence] { claim(sequence, old); };
  if (!old) return take();
  // nats-server and older releases close their client when they see the claim.
  if (old->owner.empty()) return is_flapping() ? refuse_as_flapping() : take();
  const bool is_local = store_.is_from_this_process(*old);
  const bool has_restarted = store_.is_local() && store_.is_from_this_server(*old) && !is_local;
  if (has_restarted || old->owner == opening_->unreachable_owner) return take();
  const mqtt_context& context = store_.context();
  const duration timeout = context.rules().api_timeout;
  // Another server may be lost, and its devices should not wait long for it.
  ask_owner(old->owner, stored.sequence, context.now, is_local ? timeout : timeout / 2, take);
}

void mqtt_session::ask_owner(const std::string& owner, std::uint64_t sequence, instant since,
                             duration timeout, const continuation& when_free) {
  mqtt_context& context = store_.context();
  const duration limit = context.rules().api_timeout;
  const auto on_answer = [=, this, &context](handover_answer answer) {
    if (answer == handover_answer::refused) return refuse_as_flapping();
    if (!may_wait_longer()) return;
    opening_->give_up_at = std::max(opening_->give_up_at, context.now + limit);
    if (answer == handover_answer::unreachable) opening_->unreachable_owner = owner;
    if (answer != handover_answer::busy) return when_free();
    // The owner may still change the record, so it has to be loaded again.
    context.after(std::clamp<duration>((context.now - since) / 4, 1ms, 50ms),
                  while_connected(
                      [=, this] { ask_owner(owner, sequence, since, limit, [this] { load(); }); }));
  };
  store_.handover.ask(
      owner, hash_, {sequence, since + limit - context.now, is_flapping(), !opening_->starts_clean},
      timeout, while_connected(on_answer));
}

handover_answer mqtt_session::on_successor(const handover_request& request) {
  using enum handover_answer;
  if (claimed_ == 0) return is_writing_ ? busy : free;
  // The claim of a successor with an outdated record fails, and the successor asks again.
  if (claimed_ > request.sequence) return free;
  if (client_ == nullptr) return busy;
  if (!client_->has_ended() && !client_->is_replaced()) {
    // The end of the connection may still be in the device's send buffer, behind the backlog.
    if (client_->has_backlog() && request.time_left > store_.context().rules().api_timeout / 2)
      return busy;
    if (request.spares_live_client) return refused;
    count_takeover();
  }
  client_->give_way(client_->has_ended() || client_->has_backlog() ? request.time_left : 0s);
  return busy;
}

bool mqtt_session::is_flapping() const {
  const mqtt_context& context = store_.context();
  return context.rules().takeovers->has(takeover_key(), context.now) && !client_->has_ended();
}

void mqtt_session::refuse_as_flapping() {
  client_->leave_connect_queue();
  store_.context().after(recent_takeovers::length, while_connected([this] {
                           if (client_->has_ended() && client_->has_unread_input())
                             return wait_for_turn();
                           client_->close("The client ID was taken over less than a second ago",
                                          close_reason::duplicate_client_id);
                         }));
}

void mqtt_session::claim(std::uint64_t replaced, const std::optional<mqtt::session_record>& old) {
  const bool is_resumed = old && !old->is_clean && !opening_->starts_clean &&
                          !mqtt::has_expired(old->expiry(), store_.context().unix_ms());
  const std::uint32_t expiry = record_.expiry_seconds;
  record_ = is_resumed ? *old : mqtt::session_record{record_.client_id};
  record_.is_clean = expiry == 0;
  record_.expiry_seconds = expiry;
  record_.ended_at = 0;
  groups_ = groups_in(record_);
  // Earlier connections may have left any number of messages without their PUBREL.
  unreleased = is_resumed ? UINT16_MAX + 1 : 0;
  had_ledger_ = !is_resumed || !record_.ledger.empty();
  deliveries.ledger = mqtt::delivery_ledger::read(record_.ledger);
  is_writing_ = true;
  record_.owner = store_.id();
  record_.is_local = store_.is_local();
  write_record(replaced, true, before_successor([=, this](const mqtt::api_response& response) {
                 is_writing_ = false;
                 if (response.failed()) return retry("store the session", response);
                 claimed_ = sequence_ = response.sequence;
                 domain_ = response.domain;
                 if (client_ != nullptr) client_->leave_connect_queue();
                 if (old && !is_resumed) return discard(*old);
                 if (client_ != nullptr) accept(is_resumed);
               }));
}

void mqtt_session::discard(const mqtt::session_record& old) {
  for (const auto& [sid, consumer] : old.consumers)
    if (sid != mqtt::pubrel_sid) store_.delete_consumer(consumer.name);
  for (const auto& [sid, is_joined] : groups_in(old)) leave_group(sid);
  // The new session uses the same name for this consumer, and the same packet identifiers.
  const auto on_purged = before_successor([this](const mqtt::api_response& response) {
    if (response.is_outage()) return fail("discard the old session", response);
    when_groups_left(while_connected([this] { accept(false); }));
  });
  const auto purge = [this, on_purged](const mqtt::api_response&) { purge_unreleased(on_purged); };
  const auto pubrel = old.consumers.find(mqtt::pubrel_sid);
  if (pubrel == old.consumers.end()) return purge({});
  store_.call("CONSUMER.DELETE", mqtt::pubrel_stream, {}, purge, pubrel->second.name);
}

void mqtt_session::accept(bool is_resumed) {
  if (std::exchange(opening_, {})->claims[domain_] > sequence_) return close_as_replaced();
  if (!is_resumed) {
    client_->accept(false);
    if (client_ != nullptr) client_->resume_reading();
    return;
  }
  mqtt::filter_packet stored;
  for (const auto& [subject, qos] : record_.filters)
    stored.filters.push_back({subject, qos, options_of(subject)});
  if (!record_.ledger.empty()) history_complete_at_ = store_.context().now + 5s;
  subscribe({stored});
}

void mqtt_session::on_claim(const mqtt::api_response& response) {
  constexpr std::size_t domains_max = 16;
  if (client_ == nullptr) return;
  if (sequence_ == 0) {
    auto& claims = opening_->claims;
    if (claims.size() < domains_max)
      claims[response.domain] = std::max(claims[response.domain], response.sequence);
  } else if (response.is_conflict()) {
    write_at_ = store_.context().now + session_yield_time;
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

void mqtt_session::count_takeover() {
  const mqtt_context& context = store_.context();
  context.state.counts.mqtt_takeovers.add();
  context.rules().takeovers->add(takeover_key(), context.now);
}

}  // namespace wirebird::broker
