// The record of a session: which connection owns it, and how it is written.
#include "dataplane/broker/mqtt/mqtt_session.hh"

#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "protocol/json_writer.hh"

namespace wirebird::broker {

namespace {

constexpr duration session_retry_time = 100ms;
/// An owner that writes all the time leaves so long a gap for a connection that wants to take over.
constexpr duration session_yield_time = 500ms;

}  // namespace

mqtt_session::mqtt_session(mqtt_store& in, mqtt_client& owner, std::string_view client_id,
                           bool is_clean)
    : store_(in),
      client_(&owner),
      hash_(in.context().short_hash(client_id)),
      record_{std::string(client_id), is_clean} {
  store_.sessions.emplace(hash_, this);
}

std::uint64_t mqtt_session::takeover_key() const {
  return std::hash<std::string>()(hash_ + std::to_string(store_.account().id));
}

void mqtt_session::open() {
  mqtt_context& context = store_.context();
  if (context.rules().takeovers->has(takeover_key(), context.now))
    return context.after(recent_takeovers::length, while_connected([this] {
                           client_->close("The client ID was taken over less than a second ago",
                                          close_reason::duplicate_client_id);
                         }));
  give_up_at_ = context.now + context.rules().api_timeout;
  load();
}

void mqtt_session::load() {
  const auto on_record = while_connected([this](const mqtt::api_response& response) {
    if (response.failed() && response.error != mqtt::api_error::message_not_found)
      return retry("load the session", response);
    claim(response.message);
  });
  store_.streams.ensure(while_connected([this, on_record](const mqtt::api_response& response) {
    if (response.failed()) return retry("create the streams", response);
    store_.when_free(while_connected([this, on_record] {
      store_.load_last(mqtt::session_stream, store_.streams.session_prefix() + hash_, on_record);
    }));
  }));
}

void mqtt_session::retry(std::string_view action, const mqtt::api_response& response) {
  const bool may_pass = response.is_outage() || response.is_conflict() ||
                        response.error == mqtt::api_error::stream_not_found ||
                        response.error == mqtt::api_error::stream_exists;
  if (!may_pass || store_.context().now >= give_up_at_) return fail(action, response);
  store_.context().after(response.is_conflict() ? duration(2ms) : session_retry_time,
                         while_connected([this] { load(); }));
}

void mqtt_session::claim(const mqtt::stream_message& stored) {
  const auto old = stored.sequence == 0 ? std::nullopt : mqtt::read_session(stored.payload);
  if (stored.sequence != 0 && !old && !record_.is_clean)
    return fail("load the session", {mqtt::api_error::other, "its record is invalid"});
  if (old && old->client_id != record_.client_id)
    return client_->refuse(mqtt::connect_code::identifier_rejected,
                           "stored session does not match client ID");
  const bool is_resumed = old && !old->is_clean && !record_.is_clean;
  record_ = is_resumed ? *old : mqtt::session_record{record_.client_id, record_.is_clean};
  had_ledger_ = !is_resumed || !record_.ledger.empty();
  deliveries.ledger = mqtt::delivery_ledger::read(record_.ledger);
  is_writing_ = true;
  write_record(stored.sequence, true, [=, this, self = shared_from_this()](const auto& response) {
    is_writing_ = false;
    if (response.failed()) return retry("store the session", response);
    sequence_ = response.sequence;
    domain_ = response.domain;
    if (old && !is_resumed) return discard(*old);
    if (client_ == nullptr) return clean_up();
    accept(is_resumed);
  });
}

void mqtt_session::discard(const mqtt::session_record& old) {
  for (const auto& [sid, consumer] : old.consumers)
    if (sid != mqtt::pubrel_sid) store_.delete_consumer(mqtt::message_stream, consumer.name);
  if (client_ == nullptr) clean_up();
  // The new session uses the same name for this consumer, and the same packet identifiers.
  const auto purge = [this, self = shared_from_this()](const mqtt::api_response&) {
    purge_unreleased(while_connected([this](const mqtt::api_response& response) {
      if (response.is_outage()) return fail("discard the old session", response);
      accept(false);
    }));
  };
  const auto pubrel = old.consumers.find(mqtt::pubrel_sid);
  if (pubrel == old.consumers.end()) return purge({});
  store_.call("CONSUMER.DELETE", mqtt::pubrel_stream, {}, purge, pubrel->second.name);
}

void mqtt_session::purge_unreleased(response_handler done) {
  protocol::json_object_writer body;
  body.add("filter", unreleased_subject("*"));
  store_.call("STREAM.PURGE", mqtt::unreleased_stream, std::move(body).finish(), std::move(done));
}

void mqtt_session::accept(bool is_resumed) {
  if (std::exchange(claims_, {})[domain_] > sequence_) return close_as_replaced();
  if (!is_resumed) {
    client_->accept(false);
    if (client_ != nullptr) client_->resume_reading();
    return;
  }
  mqtt::filter_packet stored;
  for (const auto& [subject, qos] : record_.filters) stored.filters.push_back({subject, qos});
  subscribe(std::move(stored));
}

void mqtt_session::on_claim(const mqtt::api_response& response) {
  constexpr std::size_t domains_max = 16;
  if (client_ == nullptr) return;
  if (sequence_ == 0) {
    if (claims_.size() < domains_max)
      claims_[response.domain] = std::max(claims_[response.domain], response.sequence);
  } else if (response.is_conflict()) {
    write_at_ = store_.context().now + session_yield_time;
  } else if (response.domain == domain_ && response.sequence > sequence_) {
    close_as_replaced();
  }
}

void mqtt_session::close_as_replaced() {
  sequence_ = 0;
  if (client_ == nullptr) return;
  if (client_->has_disconnected()) return client_->close({}, close_reason::client_closed);
  const mqtt_context& context = store_.context();
  context.state.counts.mqtt_takeovers.add();
  context.rules().takeovers->add(takeover_key(), context.now);
  client_->close("Closing because another connection has started with the same client ID",
                 close_reason::duplicate_client_id);
}

void mqtt_session::fail(std::string_view action, const mqtt::api_response& response) {
  if (client_ == nullptr) return;
  client_->report(action, response);
  client_->close({}, close_reason::storage_failure);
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
  if (sequence_ == 0) return clean_up();
  if (context.now < write_at_)
    return context.after(write_at_ - context.now, [self = shared_from_this()] { self->write(); });
  after_write_ = std::exchange(after_next_write_, {});
  write_record(sequence_, false,
               [this, self = shared_from_this(), added = std::exchange(unsaved_, {}),
                deleted = std::exchange(obsolete_, {})](const auto& response) {
                 if (response.is_conflict()) {
                   unsaved_.insert(unsaved_.end(), added.begin(), added.end());
                   close_as_replaced();
                 } else if (response.failed()) {
                   fail("store the session", response);
                 } else {
                   if (sequence_ != 0) sequence_ = response.sequence;
                   for (const std::string& name : deleted)
                     store_.delete_consumer(mqtt::message_stream, name);
                 }
                 while (!after_write_.empty())
                   for (const continuation& each : std::exchange(after_write_, {}))
                     if (client_ != nullptr) each();
                 if (!after_next_write_.empty() && !response.failed()) return write();
                 is_writing_ = false;
                 if (client_ == nullptr) clean_up();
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

void mqtt_session::end() {
  const bool is_saved = client_->has_disconnected();
  client_ = nullptr;
  auto own = store_.sessions.lower_bound(hash_);
  while (own->second != this) ++own;
  store_.sessions.erase(own);
  for (const auto& [sid, number] : std::exchange(listeners_, {})) store_.stop_listening(number);
  if (sequence_ != 0) store_.context().rules().takeovers->remove(takeover_key());
  if (!record_.is_clean && !deliveries.ledger.entries().empty()) {
    deliveries.hand_over();
    if (!is_saved) save([] {});
  }
  if (!is_writing_) clean_up();
}

/// Follows the last write.
void mqtt_session::clean_up() {
  for (const auto& [sid, consumer] : record_.consumers)
    if (sid != mqtt::pubrel_sid && (record_.is_clean || std::ranges::count(unsaved_, sid) > 0))
      store_.delete_consumer(mqtt::message_stream, consumer.name);
  if (!record_.is_clean || sequence_ == 0) return;
  const auto delete_record = [&in = store_,
                              sequence = sequence_](const mqtt::api_response& purged) {
    if (!purged.failed())
      in.when_free([&in, sequence] {
        in.delete_message(mqtt::session_stream, sequence, [](const auto&) {});
      });
  };
  if (unreleased == 0) return delete_record({});
  purge_unreleased(delete_record);
}

}  // namespace wirebird::broker
