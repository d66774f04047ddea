#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

/// Does not apply while their `max_ack_pending` adds up to at most 65535, which nats-server allows.
constexpr std::size_t session_consumers_max = 2000;
/// JetStream limits the length of a description.
constexpr std::size_t described_id_bytes_max = 4000;

/// An estimate of the bytes that a consumer, its filter and its lines in the ledger add to the
/// session record.
std::size_t recorded_bytes(std::string_view sid, const consumer_record& consumer) {
  constexpr std::size_t ledger_bytes = 128;
  std::string quoted;
  protocol::append_json_string(quoted, sid);
  return consumer.json.size() + 2 * quoted.size() + ledger_bytes;
}

}  // namespace

consumer_record session_consumers::new_consumer(const filter_part& part) const {
  const bool is_pubrel = part.sid == pubrel_sid;
  const std::string& hash = session_.hash;
  auto out = store_.consumer_configuration(
      is_pubrel ? "$MQTT_PUBREL_" + hash : hash + "_" + unique_name(worker_),
      is_pubrel ? "$MQTT.deliver.pubrel." + hash : "$MQTT.sub." + unique_name(worker_),
      is_pubrel ? session_.pubrel_subject() : message_stream.subject(part.subject),
      store_.rules().consumer_inactive_threshold);
  return *read_consumer(std::move(out).finish());
}

/// Counts the requested consumers too. Whatever nats-server allows is accepted.
bool session_consumers::are_too_many() const {
  std::uint64_t identifiers = 0;
  for (const auto& [sid, each] : record_.consumers) identifiers += each.max_ack_pending;
  for (const auto& [sid, each] : requested_) identifiers += each.max_ack_pending;
  if (identifiers <= UINT16_MAX) return false;
  if (record_.consumers.size() >= session_consumers_max) return true;
  std::size_t bytes = 0;
  for (const auto& [sid, each] : requested_) bytes += recorded_bytes(sid, each);
  for (const auto& [sid, each] : record_.consumers) bytes += recorded_bytes(sid, each);
  // The rest is for unacknowledged messages and filters with QoS 0.
  return bytes > store_.message_bytes_max() / 8 * 7;
}

void session_consumers::create(const filter_part& part, const continuation& done) {
  const std::string& sid = part.sid;
  const bool is_new = !record_.consumers.contains(sid);
  const consumer_record consumer = is_new ? new_consumer(part) : record_.consumers[sid];
  const auto on_response = [=, this,
                            kept = session_.shared_from_this()](const api_response& added) {
    if (is_new && sid != pubrel_sid && (client_ == nullptr || added.error == api_error::timeout))
      store_.delete_consumer(consumer.name);
    if (!kept->goes_on_after("add a JetStream consumer", added)) return;
    requested_.erase(sid);
    if (is_new && !added.failed()) {
      record_.consumers.emplace(sid, consumer);
      unsaved_.push_back(sid);
    }
    done();
  };
  if (is_new) requested_[sid] = consumer;
  if (is_new && are_too_many())
    return on_response({api_error::other, "the session has too many filters with QoS 1 or 2"});
  request(sid, consumer, on_response);
}

/// Adds the members that the session record leaves out to stay small.
void session_consumers::request(const std::string& sid, const consumer_record& consumer,
                                response_handler done) {
  const raw_members members = split_object(consumer.json);
  protocol::json_object_writer out;
  for (const auto& [key, json] : members) out.add_json(key, json);
  if (!members.contains("description") && record_.client_id.size() <= described_id_bytes_max)
    out.add("description", "MQTT client " + record_.client_id);
  if (!members.contains("inactive_threshold") && record_.is_clean)
    out.add("inactive_threshold", clean_consumer_expiry.count());
  store_.add_consumer(sid == pubrel_sid ? pubrel_stream : message_stream, consumer.name,
                      std::move(out), std::move(done));
}

void session_consumers::drop(const std::string& sid) {
  session_.order.stop(sid);
  copies_.erase(sid);
  record_.backlog_ends.erase(sid);
  const auto consumer = record_.consumers.extract(sid);
  if (!consumer) return;
  session_.deliveries.free_window(consumer.mapped().name);
  session_.deliveries.ledger.forget(consumer.mapped().name);
  obsolete_.push_back(consumer.mapped().name);
}

/// A consumer in memory ends with its server, and nothing announces that.
void session_consumers::renew_later() {
  if (std::exchange(will_renew_, true)) return;
  // Many sessions together make about 100 requests a second.
  session_.after(3s + 10ms * std::ssize(store_.sessions), [this] {
    session_.when_free([this] {
      for (const auto& [sid, consumer] : record_.consumers)
        if (consumer.is_volatile) request(sid, consumer);
      session_.groups.renew_consumers();
      will_renew_ = false;
      renew_later();
    });
  });
}

void session_consumers::keep_backlog(const std::string& sid, bool watches,
                                     const continuation& done) {
  client_->subscriber.set_qos(sid, 0);
  session_.deliveries.free_window(name_of(sid));
  store_.find_backlog(name_of(sid), session_.while_connected([=, this](std::uint64_t last) {
    if (last > 0) record_.backlog_ends[sid] = last;
    if (last > 0 && watches) watch_backlog(sid, last);
    done();
  }));
}

void session_consumers::watch_backlog(const std::string& sid, std::uint64_t last, duration pause) {
  const auto on_info = session_.while_connected([=, this](const api_response& info) {
    const auto known = record_.backlog_ends.find(sid);
    if (known == record_.backlog_ends.end() || known->second != last) return;
    if (session_.job || info.is_outage() || read_consumer_state(info.json).has_backlog(last))
      return watch_backlog(sid, last, std::min<duration>(2 * pause, 2s));
    drop(sid);
    session_.save();
  });
  session_.after(pause, [this, sid, on_info] {
    if (!name_of(sid).empty()) store_.query(name_of(sid), on_info);
  });
}

std::string session_consumers::name_of(const std::string& sid) const {
  const auto found = record_.consumers.find(sid);
  return found == record_.consumers.end() ? std::string() : found->second.name;
}

std::vector<std::string> session_consumers::clean_names() const {
  std::vector<std::string> names;
  if (record_.is_clean && client_ != nullptr)
    for (const auto& [sid, consumer] : record_.consumers)
      if (sid != pubrel_sid) names.push_back(consumer.name);
  return names;
}

void session_consumers::restore_clean() {
  if (!record_.is_clean || record_.consumers.empty()) return;
  session_.when_free([this] {
    for (const auto& [sid, consumer] : record_.consumers) request(sid, consumer);
  });
}

void session_consumers::listen(const std::string& sid, bool resumes) {
  if (session_.groups.uses_consumer(sid)) renew_later();
  if (!client_->takes_messages()) return;
  if (group_member* const member = session_.groups.member_for(sid)) return member->start();
  const auto consumer = record_.consumers.find(sid);
  if (consumer == record_.consumers.end()) return;
  if (consumer->second.is_volatile) renew_later();
  if (sid != pubrel_sid) {
    count_copy(sid, copy_event::consumer_created);
    return session_.order.start(sid, resumes);
  }
  const auto on_pubrel = [this](const internal_message& stored, std::string_view) {
    if (!client_->takes_messages()) return session_.stop_deliveries();
    session_.deliveries.on_stored_pubrel(stored);
  };
  if (pubrel_listener_ == 0)
    pubrel_listener_ = store_.listen(consumer->second.deliver_subject, on_pubrel);
}

void session_consumers::stop_listening() {
  if (pubrel_listener_ != 0) store_.stop_listening(std::exchange(pubrel_listener_, 0));
  session_.order.stop_all();
}

bool session_consumers::is_permitted(const std::string& sid) const {
  return client_->port->is_subscribed(sid) && client_->subscriber.may_use_consumers();
}

std::uint8_t session_consumers::qos_of(const std::string& sid, std::uint64_t sequence) const {
  const auto end = record_.backlog_ends.find(sid);
  if (end == record_.backlog_ends.end()) return session_.granted_qos(sid);
  // The client has got the live copies of the messages behind the backlog.
  return sequence <= end->second ? 1 : 0;
}

copy_matcher& session_consumers::copies_of(std::string_view sid) {
  std::shared_ptr<copy_matcher>& found = copies_[std::string(sid)];
  if (found == nullptr) found = std::make_shared<copy_matcher>(store_, std::string(sid));
  return *found;
}

bool session_consumers::on_live(const broker::live_message& live, stored_copy copy) {
  // With QoS 2, a duplicate is worse than the loss of a delivery with QoS 0.
  if (copy == stored_copy::certain || (worker_.now < history_complete_at && live.qos == 2))
    count_copy(live.sid, copy_event::live_dropped, live.content);
  else if (!copies_of(live.sid).hold(session_, copy, live.content))
    return false;
  if (client_->takes_messages()) session_.order.announce(live.sid, live.content);
  return true;
}

void session_consumers::count_copy(std::string_view sid, copy_event event,
                                   const internal_message& copy) {
  // Without links, only a forwarded stored copy can precede its live copy. Until one may have done
  // so, the number of copies is enough.
  if (!copies_.contains(sid) && !worker_.has_links()) {
    if (event == copy_event::live_dropped) ++awaited_copies_;
    if (event != copy_event::delivered) return;
    if (awaited_copies_ > 0 && has_server_header(copy.headers)) return void(--awaited_copies_);
  }
  copy_matcher& copies = copies_of(sid);
  copies.on_receipt(copies.receipt_of(event, copy));
}

response_handler session_consumers::begin_write() {
  return [this, added = std::exchange(unsaved_, {}),
          deleted = std::exchange(obsolete_, {})](const api_response& response) {
    if (response.failed()) unsaved_.insert(unsaved_.end(), added.begin(), added.end());
    for (const std::string& name : deleted)
      response.failed() ? obsolete_.push_back(name) : store_.delete_consumer(name);
  };
}

/// A write without an answer may have succeeded, so the stored record decides.
void session_consumers::delete_unsaved(int attempts) {
  if (!has_changed() || attempts == 0) return;
  const auto on_loaded = [this, kept = session_.shared_from_this(),
                          attempts](const api_response& found) {
    if (found.failed() && found.error != api_error::message_not_found)
      return worker_.after(2s, [kept, attempts] { kept->consumers.delete_unsaved(attempts - 1); });
    auto stored = read_session(found.message.payload).value_or(session_record{});
    for (const auto& [sid, consumer] : stored.consumers) std::erase(obsolete_, consumer.name);
    for (const std::string& name : obsolete_) store_.delete_consumer(name);
    for (const std::string& sid : unsaved_)
      if (const std::string name = name_of(sid);
          sid != pubrel_sid && !name.empty() && stored.consumers[sid].name != name)
        store_.delete_consumer(name);
  };
  store_.await_writes(session_stream, [this, on_loaded](const api_response& response) {
    response.is_outage() ? on_loaded(response) : store_.load_session(session_.hash, on_loaded);
  });
}

void session_consumers::delete_all() {
  for (const std::string& name : obsolete_) store_.delete_consumer(name);
  store_.delete_consumers(record_);
}

}  // namespace wirebird::mqtt
