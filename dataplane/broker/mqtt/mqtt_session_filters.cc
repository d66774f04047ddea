// The filters of a session. A SUBSCRIBE adds the subscriptions, creates their consumers, stores the
// record, waits for the other workers and sends the retained messages. New messages follow those.
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/mqtt_session.hh"
#include "protocol/json_writer.hh"

namespace wirebird::broker {

namespace {

/// Does not apply while their `max_ack_pending` adds up to at most 65535, which nats-server allows.
constexpr std::size_t session_consumers_max = 2000;
/// The session record repeats the description of each consumer.
constexpr std::size_t described_id_bytes_max = 128;
constexpr std::size_t filter_batch_max = 64;
constexpr std::uint64_t retained_backlog_bytes_max = 4 * 1024 * 1024;

/// An estimate of the bytes that a consumer, its filter and its lines in the ledger add to the
/// session record.
std::size_t recorded_bytes(std::string_view sid, const mqtt::consumer_record& consumer) {
  constexpr std::size_t ledger_bytes = 128;
  std::string quoted;
  protocol::append_json_string(quoted, sid);
  return consumer.json.size() + 2 * quoted.size() + ledger_bytes;
}

}  // namespace

std::vector<mqtt_session::filter_part> mqtt_session::parts_of(const mqtt::topic_filter& filter) {
  std::vector<filter_part> parts;
  if (filter.subject.ends_with(".>")) {
    const std::string parent = filter.subject.substr(0, filter.subject.size() - 2);
    parts.push_back({parent, parent + " fwc", filter.qos});
  }
  if (!filter.subject.empty()) parts.push_back({filter.subject, filter.subject, filter.qos});
  return parts;
}

void mqtt_session::subscribe(mqtt::filter_packet packet) {
  job_ = std::make_unique<filter_job>(filter_job{std::move(packet)});
  add_filters();
}

std::vector<mqtt_session::filter_part> mqtt_session::consumer_parts_of(
    const mqtt::topic_filter& filter) const {
  if (filter.qos == 0) return {};
  std::vector<filter_part> parts = parts_of(filter);
  if (filter.qos == 2 && !record_.is_clean) parts.push_back({{}, mqtt::pubrel_sid, 2});
  return parts;
}

/// Requests the consumers of a batch of filters at once, and is called again after each batch.
void mqtt_session::add_filters() {
  std::vector<mqtt::topic_filter>& filters = job_->packet.filters;
  for (; job_->next < filters.size(); ++job_->next) {
    mqtt::topic_filter& filter = filters[job_->next];
    const auto is_same = [&](std::size_t other) {
      return filters[other].subject == filter.subject;
    };
    if (job_->batch.size() >= filter_batch_max || std::ranges::any_of(job_->batch, is_same)) break;
    if (filter.qos == 2 && store_.context().rules().downgrades_qos2) filter.qos = 1;
    const std::vector<filter_part> parts = parts_of(filter);
    const auto add = [this](const filter_part& part) {
      return client_->subscribe(part.subject, part.sid, part.qos);
    };
    if (parts.empty() || filter.subject.starts_with("$MQTT.") || !std::ranges::all_of(parts, add)) {
      refuse_filter(filter);
      continue;
    }
    job_->batch.push_back(job_->next);
    for (const filter_part& part : consumer_parts_of(filter)) {
      if (!needs_consumer(part) || !job_->requested.insert(part.sid).second) continue;
      ++job_->open_requests;
      store_.when_free(while_connected([this, part] { create_consumer(part); }));
    }
    if (job_->open_requests == 0) finish_batch();
  }
  if (job_->open_requests > 0) return;
  const auto go_on = [this] { client_->wait_for_workers([this] { load_retained(); }); };
  // The record of a clean session serves only to find its consumers.
  if ((job_->has_changed && !record_.is_clean) || !unsaved_.empty() || !obsolete_.empty())
    return save(go_on);
  go_on();
}

bool mqtt_session::needs_consumer(const filter_part& part) const {
  // Creating a consumer again does no harm, and brings back one that has been lost.
  const auto known = record_.consumers.find(part.sid);
  return known == record_.consumers.end() || known->second.is_volatile ||
         (job_->packet.id != 0 && part.sid != mqtt::pubrel_sid);
}

mqtt::consumer_record mqtt_session::new_consumer(const filter_part& part) const {
  mqtt_context& context = store_.context();
  const mqtt_rules& rules = context.rules();
  const bool is_pubrel = part.sid == mqtt::pubrel_sid;
  protocol::json_object_writer out;
  out.add("durable_name",
          is_pubrel ? "$MQTT_PUBREL_" + hash_ : hash_ + "_" + context.unique_name());
  out.add("deliver_subject",
          is_pubrel ? "$MQTT.deliver.pubrel." + hash_ : "$MQTT.sub." + context.unique_name());
  out.add("filter_subject",
          is_pubrel ? pubrel_subject() : mqtt::message_stream.subject(part.subject));
  if (store_.is_local() && record_.client_id.size() <= described_id_bytes_max)
    out.add("description", "MQTT client " + record_.client_id);
  out.add("deliver_policy", "new");
  out.add("ack_policy", "explicit");
  out.add("replay_policy", "instant");
  out.add("ack_wait", rules.ack_wait.count());
  out.add("max_ack_pending", rules.max_ack_pending);
  out.add_unless_zero("inactive_threshold", rules.consumer_inactive_threshold.count());
  out.add("num_replicas", 0);
  if (rules.has_memory_consumers) out.add("mem_storage", true);
  return *mqtt::read_consumer(std::move(out).finish());
}

/// Counts the requested consumers too. Whatever nats-server allows is accepted.
bool mqtt_session::has_too_many_consumers() const {
  std::uint64_t identifiers = job_->new_identifiers;
  for (const auto& [sid, each] : record_.consumers) identifiers += each.max_ack_pending;
  if (identifiers <= UINT16_MAX) return false;
  // A record above the `max_payload` of a remote server, which is unknown, would close the link.
  if (!store_.is_local() || record_.consumers.size() >= session_consumers_max) return true;
  std::size_t bytes = job_->new_bytes;
  for (const auto& [sid, each] : record_.consumers) bytes += recorded_bytes(sid, each);
  // The rest is for unacknowledged messages and filters with QoS 0.
  return bytes > std::size_t{store_.context().state.limits.max_payload} / 8 * 7;
}

void mqtt_session::create_consumer(const filter_part& part) {
  const bool is_new = !record_.consumers.contains(part.sid);
  const bool is_pubrel = part.sid == mqtt::pubrel_sid;
  const mqtt::consumer_record consumer = is_new ? new_consumer(part) : record_.consumers[part.sid];
  const std::size_t new_bytes = is_new ? recorded_bytes(part.sid, consumer) : 0;
  const auto on_response = [=, this,
                            self = shared_from_this()](const mqtt::api_response& response) {
    if (is_new && !is_pubrel && (client_ == nullptr || response.error == mqtt::api_error::timeout))
      store_.delete_consumer(mqtt::message_stream, consumer.name);
    if (client_ == nullptr) return;
    // Clients connect again, but hardly any repeats a refused SUBSCRIBE.
    if (response.is_outage() && !fail_unless_ended("add a JetStream consumer", response)) return;
    if (response.failed() && !response.is_outage())
      client_->report("add a JetStream consumer", response);
    job_->new_bytes -= new_bytes;
    if (is_new) job_->new_identifiers -= consumer.max_ack_pending;
    if (is_new && !response.failed()) {
      record_.consumers.emplace(part.sid, consumer);
      unsaved_.push_back(part.sid);
    }
    if (--job_->open_requests > 0) return;
    finish_batch();
    add_filters();
  };
  if (is_new) job_->new_identifiers += consumer.max_ack_pending;
  job_->new_bytes += new_bytes;
  if (is_new && has_too_many_consumers())
    return on_response(
        {mqtt::api_error::other, "the session has too many filters with QoS 1 or 2"});
  request_consumer(part.sid, consumer, on_response);
}

void mqtt_session::request_consumer(const std::string& sid, const mqtt::consumer_record& consumer,
                                    response_handler done) {
  const auto& in = sid == mqtt::pubrel_sid ? mqtt::pubrel_stream : mqtt::message_stream;
  protocol::json_object_writer body;
  body.add("stream_name", in.name);
  body.add_json("config", consumer.json);
  const auto create = [&store = store_, in, json = std::move(body).finish(),
                       name = consumer.name](response_handler next) {
    store.call("CONSUMER.DURABLE.CREATE", in, json, std::move(next), name);
  };
  create([&store = store_, in, create, next = std::move(done)](const mqtt::api_response& response) {
    if (response.error != mqtt::api_error::too_many_consumers) return next(response);
    store.streams.lift_default_consumer_limit(in, [create, next] { create(next); });
  });
}

/// A consumer in memory ends with its server, and nothing announces that.
void mqtt_session::renew_consumers_later() {
  if (std::exchange(will_renew_, true)) return;
  const auto renew = while_connected([this] {
    for (const auto& [sid, consumer] : record_.consumers)
      if (consumer.is_volatile) request_consumer(sid, consumer, [](const auto&) {});
    will_renew_ = false;
    renew_consumers_later();
  });
  // Many sessions together make about 100 requests a second.
  const duration pause = 3s + 10ms * std::ssize(store_.sessions);
  store_.context().after(pause, [this, renew] { store_.when_free(renew); });
}

void mqtt_session::finish_batch() {
  job_->requested.clear();
  const auto exists = [this](const filter_part& part) {
    return record_.consumers.contains(part.sid);
  };
  for (const std::size_t index : std::exchange(job_->batch, {})) {
    mqtt::topic_filter& filter = job_->packet.filters[index];
    if (std::ranges::all_of(consumer_parts_of(filter), exists))
      grant_filter(filter);
    else
      refuse_filter(filter);
  }
}

void mqtt_session::grant_filter(const mqtt::topic_filter& filter) {
  for (filter_part& part : parts_of(filter)) {
    client_->set_qos(part.sid, part.qos);
    if (part.qos == 0) drop_consumer(part.sid);
    job_->granted.push_back(std::move(part));
  }
  const auto known = record_.filters.try_emplace(filter.subject, mqtt::refused_qos).first;
  if (std::exchange(known->second, filter.qos) != filter.qos) job_->has_changed = true;
}

/// A filter that the session had before stays as it was.
void mqtt_session::refuse_filter(mqtt::topic_filter& filter) {
  filter.qos = mqtt::refused_qos;
  const auto known = record_.filters.find(filter.subject);
  const bool is_new = known == record_.filters.end();
  for (const filter_part& part : parts_of(filter)) {
    if (is_new || !client_->is_subscribed(filter.subject)) client_->unsubscribe(part.sid);
    if (is_new || known->second == 0) drop_consumer(part.sid);
  }
}

void mqtt_session::drop_consumer(const std::string& sid) {
  if (const auto listener = listeners_.extract(sid)) store_.stop_listening(listener.mapped());
  const auto consumer = record_.consumers.extract(sid);
  if (!consumer) return;
  deliveries.forget(consumer.mapped().name);
  obsolete_.push_back(consumer.mapped().name);
}

void mqtt_session::load_retained() {
  if (job_->packet.id == 0 || job_->granted.empty() || !client_->takes_messages())
    return when_saved([this] { finish_filters(); });
  // A repeated filter has a running consumer, whose messages may be newer than those loaded now.
  for (const filter_part& part : job_->granted)
    if (listeners_.contains(part.sid)) deliveries.hold();
  std::vector<std::string> patterns;
  patterns.reserve(job_->granted.size());
  for (const filter_part& part : job_->granted) patterns.push_back(part.subject);
  const auto send = [this](std::size_t part, const mqtt::message& found, std::uint64_t) {
    if (client_ != nullptr) acknowledge_filters();
    if (client_ == nullptr || !client_->takes_messages()) return false;
    const filter_part& to = job_->granted[part];
    const std::uint8_t qos = std::min(to.qos, found.flags.qos);
    if (client_->may_receive(to.sid, found.subject) &&
        !(qos == 2 && store_.context().rules().rejects_qos2))
      deliveries.send_retained(found, qos);
    return true;
  };
  const auto is_congested = [this] {
    if (client_ == nullptr || !client_->takes_messages()) return false;
    // Messages with QoS 2 join the output when the record is written.
    return client_->output_bytes() + (is_writing_ ? deliveries.queued_bytes() : 0) >
           std::min(store_.context().state.rules.max_pending / 4, retained_backlog_bytes_max);
  };
  store_.retained.visit(std::move(patterns), send,
                        while_connected([this](const mqtt::api_response& outcome) {
                          if (outcome.failed()) client_->report("load retained messages", outcome);
                          when_saved([this] { finish_filters(); });
                        }),
                        is_congested);
}

void mqtt_session::acknowledge_filters() {
  if (std::exchange(job_->is_acknowledged, true)) return;
  client_->begin_stored_messages();
  if (job_->packet.id != 0) return client_->send(mqtt::suback_packet(job_->packet));
  client_->accept(true);
  deliveries.resume();
}

void mqtt_session::finish_filters() {
  acknowledge_filters();
  if (client_ == nullptr) return;
  const auto listen_to_all = [this] {
    listen({{}, mqtt::pubrel_sid, 2});
    for (const filter_part& part : job_->granted) listen(part);
  };
  const auto finish = [this] {
    job_.reset();
    deliveries.release();
    if (client_ != nullptr) client_->end_stored_messages();
  };
  std::vector<std::string> resumed;
  if (job_->packet.id == 0 && client_->takes_messages())
    for (const filter_part& part : job_->granted)
      if (const auto found = record_.consumers.find(part.sid); found != record_.consumers.end())
        resumed.push_back(found->second.name);
  if (!resumed.empty()) return deliveries.recover(resumed, listen_to_all, finish);
  listen_to_all();
  finish();
}

void mqtt_session::listen(const filter_part& part) {
  const auto consumer = record_.consumers.find(part.sid);
  if (consumer == record_.consumers.end() || listeners_.contains(part.sid) ||
      !client_->takes_messages())
    return;
  if (consumer->second.is_volatile) renew_consumers_later();
  // drop_consumer() ends the listener before this entry.
  const auto on_message = [this, entry = &*consumer](const internal_message& message) {
    if (!client_->takes_messages()) return stop_deliveries();
    const std::string& sid = entry->first;
    if (sid == mqtt::pubrel_sid) return deliveries.on_stored_pubrel(message);
    const auto filter = sid.ends_with(" fwc")
                            ? record_.filters.find(sid.substr(0, sid.find(' ')) + ".>")
                            : record_.filters.find(sid);
    if (filter != record_.filters.end())
      deliveries.on_message(sid, entry->second.name, filter->second, message);
  };
  listeners_[part.sid] = store_.listen(consumer->second.deliver_subject, on_message);
}

void mqtt_session::unsubscribe(const mqtt::filter_packet& packet) {
  bool has_changed = false;
  for (const mqtt::topic_filter& filter : packet.filters) {
    if (record_.filters.erase(filter.subject) > 0) has_changed = true;
    for (const filter_part& part : parts_of(filter)) {
      client_->unsubscribe(part.sid);
      drop_consumer(part.sid);
    }
  }
  const auto acknowledge = [this, id = packet.id] {
    client_->send(mqtt::ack_packet(mqtt::packet_type::unsuback, id));
    if (client_ != nullptr) client_->resume_reading();
  };
  if ((has_changed && !record_.is_clean) || !obsolete_.empty()) return save(acknowledge);
  acknowledge();
}

}  // namespace wirebird::broker
