// The JetStream consumers of a session: their configuration, their limits and their renewal.
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

namespace {

/// Does not apply while their `max_ack_pending` adds up to at most 65535, which nats-server allows.
constexpr std::size_t session_consumers_max = 2000;
/// JetStream limits the length of a description.
constexpr std::size_t described_id_bytes_max = 4000;

/// An estimate of the bytes that a consumer, its filter and its lines in the ledger add to the
/// session record.
std::size_t recorded_bytes(std::string_view sid, const mqtt::consumer_record& consumer) {
  constexpr std::size_t ledger_bytes = 128;
  std::string quoted;
  protocol::append_json_string(quoted, sid);
  return consumer.json.size() + 2 * quoted.size() + ledger_bytes;
}

}  // namespace

bool mqtt_session::needs_consumer(const filter_part& part) const {
  if (mqtt::is_shared(part.sid)) return true;
  // Creating a consumer again does no harm, and brings back one that has been lost.
  const auto known = record_.consumers.find(part.sid);
  return known == record_.consumers.end() || known->second.is_volatile ||
         (job_->packet.id != 0 && part.sid != mqtt::pubrel_sid);
}

mqtt::consumer_record mqtt_session::new_consumer(const filter_part& part) const {
  mqtt_context& context = store_.context();
  const bool is_pubrel = part.sid == mqtt::pubrel_sid;
  auto out = store_.consumer_configuration(
      is_pubrel ? "$MQTT_PUBREL_" + hash_ : hash_ + "_" + context.unique_name(),
      is_pubrel ? "$MQTT.deliver.pubrel." + hash_ : "$MQTT.sub." + context.unique_name(),
      is_pubrel ? pubrel_subject() : mqtt::message_stream.subject(part.subject),
      context.rules().consumer_inactive_threshold);
  return *mqtt::read_consumer(std::move(out).finish());
}

/// Counts the requested consumers too. Whatever nats-server allows is accepted.
bool mqtt_session::has_too_many_consumers() const {
  std::uint64_t identifiers = 0;
  for (const auto& [sid, each] : record_.consumers) identifiers += each.max_ack_pending;
  for (const auto& [sid, each] : job_->new_consumers) identifiers += each.max_ack_pending;
  if (identifiers <= UINT16_MAX) return false;
  if (record_.consumers.size() >= session_consumers_max) return true;
  std::int64_t limit = store_.context().state.limits.max_payload;
  // A record above the `max_payload` of a hub would close the leaf connection.
  if (!store_.is_local()) limit = std::min(limit, store_.context().rules().hub_payload_max->load());
  std::size_t bytes = 0;
  for (const auto& [sid, each] : job_->new_consumers) bytes += recorded_bytes(sid, each);
  for (const auto& [sid, each] : record_.consumers) bytes += recorded_bytes(sid, each);
  // The rest is for unacknowledged messages and filters with QoS 0.
  return bytes > static_cast<std::size_t>(limit) / 8 * 7;
}

void mqtt_session::create_consumer(const filter_part& part) {
  const bool is_new = !record_.consumers.contains(part.sid);
  const bool is_pubrel = part.sid == mqtt::pubrel_sid;
  const mqtt::consumer_record consumer = is_new ? new_consumer(part) : record_.consumers[part.sid];
  const auto on_response = [=, this,
                            self = shared_from_this()](const mqtt::api_response& response) {
    if (is_new && !is_pubrel && (client_ == nullptr || response.error == mqtt::api_error::timeout))
      store_.delete_consumer(consumer.name);
    if (client_ == nullptr) return;
    // Clients connect again, but hardly any repeats a refused SUBSCRIBE.
    if (response.is_outage() && !fail_unless_ended("add a JetStream consumer", response)) return;
    if (response.failed() && !response.is_outage())
      client_->report("add a JetStream consumer", response);
    job_->new_consumers.erase(part.sid);
    if (is_new && !response.failed()) {
      record_.consumers.emplace(part.sid, consumer);
      unsaved_.push_back(part.sid);
    }
    end_filter_request();
  };
  if (is_new) job_->new_consumers[part.sid] = consumer;
  if (is_new && has_too_many_consumers())
    return on_response(
        {mqtt::api_error::other, "the session has too many filters with QoS 1 or 2"});
  request_consumer(part.sid, consumer, on_response);
}

/// Adds the members that the session record leaves out to stay small.
void mqtt_session::request_consumer(const std::string& sid, const mqtt::consumer_record& consumer,
                                    response_handler done) {
  const mqtt::raw_members members = mqtt::split_object(consumer.json);
  protocol::json_object_writer out;
  for (const auto& [key, json] : members) out.add_json(key, json);
  if (!members.contains("description") && record_.client_id.size() <= described_id_bytes_max)
    out.add("description", "MQTT client " + record_.client_id);
  if (!members.contains("inactive_threshold") && record_.is_clean)
    out.add("inactive_threshold", clean_consumer_expiry.count());
  const auto& in = sid == mqtt::pubrel_sid ? mqtt::pubrel_stream : mqtt::message_stream;
  store_.add_consumer(in, consumer.name, std::move(out), std::move(done));
}

/// A consumer in memory ends with its server, and that of a group may be deleted by a member that
/// leaves. Nothing announces either.
void mqtt_session::renew_consumers_later() {
  if (std::exchange(will_renew_, true)) return;
  const auto renew = while_connected([this] {
    for (const auto& [sid, consumer] : record_.consumers)
      if (consumer.is_volatile) request_consumer(sid, consumer, [](const auto&) {});
    for (const auto& [sid, is_joined] : groups_)
      if (is_joined)
        shared_group(store_, sid).ensure_consumer(record_.is_clean, [](const auto&) {});
    will_renew_ = false;
    renew_consumers_later();
  });
  // Many sessions together make about 100 requests a second.
  const duration pause = 3s + 10ms * std::ssize(store_.sessions);
  store_.context().after(pause, [this, renew] { store_.when_free(renew); });
}

void mqtt_session::keep_backlog(const std::string& sid) {
  client_->set_qos(sid, 0);
  deliveries.free_window(consumer_of(sid));
  ++job_->open_requests;
  store_.find_backlog(consumer_of(sid), while_connected([this, sid](std::uint64_t last) {
                        if (last > 0) record_.backlog_ends[sid] = last;
                        if (last > 0 && job_->packet.id != 0) watch_backlog(sid, last);
                        job_->has_changed = true;
                        end_filter_request();
                      }));
}

void mqtt_session::watch_backlog(const std::string& sid, std::uint64_t last, duration pause) {
  const auto on_info = while_connected([=, this](const mqtt::api_response& info) {
    const auto known = record_.backlog_ends.find(sid);
    if (known == record_.backlog_ends.end() || known->second != last) return;
    if (job_ != nullptr || info.is_outage() ||
        mqtt::read_consumer_state(info.json).has_backlog(last))
      return watch_backlog(sid, last, std::min<duration>(2 * pause, 2s));
    drop_consumer(sid);
    save([] {});
  });
  store_.context().after(pause, while_connected([this, sid, on_info] {
                           if (!consumer_of(sid).empty()) store_.query(consumer_of(sid), on_info);
                         }));
}

std::string mqtt_session::consumer_of(const std::string& sid) const {
  const auto found = record_.consumers.find(sid);
  return found == record_.consumers.end() ? std::string() : found->second.name;
}

std::vector<std::string> mqtt_session::clean_consumers() const {
  std::vector<std::string> names;
  if (!record_.is_clean || client_ == nullptr) return names;
  names.reserve(record_.consumers.size());
  for (const auto& [sid, consumer] : record_.consumers)
    if (sid != mqtt::pubrel_sid) names.push_back(consumer.name);
  return names;
}

void mqtt_session::restore_clean_consumers() {
  if (!record_.is_clean || record_.consumers.empty()) return;
  store_.when_free(while_connected([this] {
    for (const auto& [sid, consumer] : record_.consumers)
      request_consumer(sid, consumer, [](const auto&) {});
  }));
}

}  // namespace wirebird::broker
