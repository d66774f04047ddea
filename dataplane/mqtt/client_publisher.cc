#include "dataplane/auth/permission.hh"
#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "dataplane/mqtt/retained_messages.hh"
#include "protocol/batch_item.hh"

namespace wirebird::mqtt {

namespace {

/// The client has repeated a PUBLISH with QoS 2, and the first copy counts.
bool is_stored_already(const api_response& response) noexcept {
  return response.error == api_error::store_failed &&
         response.description == "maximum messages per subject exceeded";
}

/// An error does not name its domain, so the stream behind a leaf connection may have sent it while
/// the write to the own stream is still under way.
void confirm_unreleased(mqtt_store& store, const std::string& subject, instant until,
                        const response_handler& done) {
  store.load_last(unreleased_stream, subject, [=, &store](const api_response& found) {
    if (found.error != api_error::message_not_found || store.worker.now >= until)
      return done(found);
    store.worker.after(10ms, [=, &store] { confirm_unreleased(store, subject, until, done); });
  });
}

}  // namespace

void client_publisher::on_publish(const fixed_header& header, std::string_view& input) {
  const publish_packet packet =
      read_publish(header.flags, input.substr(header.size, header.body_size), client_.level());
  if (!packet.error.empty()) return client_.reject(packet.error);
  std::string& subject = client_.service.subject_buffer;
  std::string lines;
  if (client_.is_version_5() ? !read_version_5(packet, subject, lines)
                             : !read_topic(packet.topic, subject))
    return;
  const std::string_view headers = publish_headers(0);
  const std::size_t size = headers.size() + lines.size() + packet.payload.size();
  const std::size_t limit = port_.max_payload();
  if (client_.is_bridge && size + publisher_line().size() <= limit) lines = publisher_line();
  if (size > limit) {
    refuse_size(packet, size, limit);
  } else if (lines.size() > property_lines_bytes_max) {
    refuse_size(packet, lines.size(), property_lines_bytes_max);
  } else {
    if (header.flags == 0 && lines.empty() && size < protocol::batch_item::large_size &&
        !worker_.rules.trace && sparkplug_kind_of(subject) != sparkplug_kind::birth)
      if (const std::size_t count =
              port_.publish_batch({subject, packet.payload, headers}, input, header.packet_size()))
        return input.remove_prefix(count * header.packet_size());
    publish_one(packet, subject, std::move(lines));
  }
  input.remove_prefix(header.packet_size());
}

bool client_publisher::read_topic(std::string_view topic, std::string& subject) {
  if (!subject_of_topic(topic, subject)) {
    client_.reject("invalid topic " + worker_.quote(topic.substr(0, 128)) +
                       ": it must be UTF-8 without wildcards or control characters, and not empty",
                   reason_code::invalid_topic);
    return false;
  }
  if (subject.size() <= client_.subject_limit()) return true;
  worker_.counts.control_line_too_long.add();
  client_.close(close_reason::maximum_control_line_exceeded, "the topic exceeds max_control_line");
  return false;
}

bool client_publisher::read_lines(const property_set& properties, std::string& lines) {
  if (!properties.error.empty()) {
    client_.reject(properties.error, properties.error_code);
    return false;
  }
  if (std::string subject;
      properties.response_topic && !read_topic(*properties.response_topic, subject))
    return false;
  lines = lines_of(properties);
  return true;
}

client_publisher::version_5_state& client_publisher::version_5() {
  if (v5_ == nullptr) v5_ = std::make_unique<version_5_state>(client_);
  return *v5_;
}

bool client_publisher::read_version_5(const publish_packet& packet, std::string& subject,
                                      std::string& lines) {
  const auto properties = read_properties(packet.properties, property_place::publish);
  if (!read_lines(properties, lines)) return false;
  if (properties.message_expiry)
    lines.append(expiry_line(*properties.message_expiry, worker_.unix_ms()));
  lines.append(publisher_line());
  const std::uint16_t alias = properties.topic_alias.value_or(0);
  if (properties.topic_alias && (alias == 0 || alias > topic_aliases_max)) {
    client_.reject("a topic alias must be between 1 and 64", reason_code::invalid_topic_alias);
  } else if (!packet.topic.empty()) {
    if (read_topic(packet.topic, subject) && alias != 0) version_5().aliases[alias] = subject;
  } else if (const auto known = version_5().aliases.find(alias); known != v5_->aliases.end()) {
    subject = known->second;
  } else {
    client_.reject("PUBLISH has neither a topic nor a known topic alias",
                   reason_code::protocol_error);
  }
  // As for a NATS client, the subject and the reply subject share one control line.
  if (std::string reply; properties.response_topic && port_.is_open() &&
                         read_topic(*properties.response_topic, reply) &&
                         subject.size() + reply.size() > client_.subject_limit()) {
    worker_.counts.control_line_too_long.add();
    client_.close(close_reason::maximum_control_line_exceeded,
                  "the topic and the response topic exceed max_control_line");
  }
  return port_.is_open();
}

std::string client_publisher::publisher_line() const {
  if (!client_.session->has_no_local) return {};
  return std::string(publisher_header).append(": ").append(client_.session->hash).append("\r\n");
}

/// A client that is closed would repeat the message on each new connection.
void client_publisher::refuse_size(const publish_packet& packet, std::size_t bytes,
                                   std::size_t limit) {
  if (!client_.is_version_5() || packet.flags.qos == 0 ||
      packet.payload.size() > port_.max_payload())
    return client_.reject_size(bytes, limit);
  port_.end_batch();
  worker_.counts.payload_too_large.add();
  queue_answer(packet, reason_code::quota_exceeded);
  client_.answers.run();
}

void client_publisher::queue_answer(const publish_packet& packet, reason_code code) {
  const auto type = packet.flags.qos == 1 ? packet_type::puback : packet_type::pubrec;
  client_.answers.add(
      [this, type, code, id = packet.id] { client_.send(ack_packet(type, id, code)); });
}

/// MQTT 3.1.1 cannot refuse a message, so a forbidden one is acknowledged and dropped.
void client_publisher::publish_one(const publish_packet& packet, const std::string& subject,
                                   std::string lines) {
  const std::uint8_t qos = packet.flags.qos;
  mqtt_store& store = client_.session->store;
  answer_queue& answers = client_.answers;
  if (qos == 2 && store.rules().rejects_qos2)
    return client_.close(close_reason::protocol_violation, "QoS=2 is disabled for PUBLISH messages",
                         reason_code::qos_not_supported);
  const auto is_open_response = [&] { return v5_ && v5_->permitted_responses.contains(packet.id); };
  if (qos == 2 && is_open_response()) {
    queue_answer(packet, reason_code::success);
    return answers.run();
  }
  mqtt::message message{.subject = store.mapped(subject),
                        .payload = std::string(packet.payload),
                        .flags = packet.flags,
                        .user = port_.credentials().user,
                        .properties = std::move(lines)};
  std::string headers = qos == 2 ? unreleased_headers(message, subject) : std::string();
  if (const std::size_t size = headers.size() + packet.payload.size();
      qos == 2 && size > port_.max_payload())
    return refuse_size(packet, size, port_.max_payload());
  port_.count_published(message.subject.empty() ? subject : message.subject, live_size(message));

  const bool is_permitted = may_publish(message, packet.id);
  std::optional<message_copies> copies;
  if (is_permitted && (qos < 2 || is_open_response())) {
    const std::string reply = message.properties.empty() ? std::string() : reply_for(message);
    note_retain(message);
    copies.emplace(store, message).publish(port_, reply);
  }
  const bool retains = copies && is_to_be_retained(message);
  if (qos == 0) return retains ? retain_unacknowledged(message) : void();
  // A message that a mapping drops is not refused.
  const bool is_refused = !is_permitted && client_.is_version_5() && !message.subject.empty();
  queue_answer(packet, is_refused ? reason_code::not_authorized : reason_code::success);
  if (retains) retain(store, message, answers.await(true));
  if (copies) {
    copies->store_all(answers.await(true));
  } else if (is_permitted) {
    keep_unreleased(packet.id, std::move(headers), message.payload);
  }
  answers.run();
  if (store.is_busy())
    store.when_free(client_.reader.wait_for_store());
  else if (import_queue* const busy = copies ? copies->busy_importer() : nullptr)
    busy->when_free(client_.reader.wait_for_store());
}

/// No later connection can release the message of a clean session, so it needs no storage. While
/// the stream has messages of the session, only the stream can recognise their repetitions.
void client_publisher::keep_unreleased(std::uint16_t id, std::string headers,
                                       const std::string& payload) {
  mqtt_session& session = *client_.session;
  mqtt_store& store = session.store;
  const bool is_repeated = held_ != nullptr && held_->messages.contains(id);
  if (is_repeated
          ? held_->messages[id].second == never
          : session.record.is_clean && session.unreleased == 0 && hold(id, headers, payload, never))
    return;
  // Only Wirebird knows the header, and the servers behind links may be others.
  const bool is_held =
      !is_repeated && !worker_.has_links() && hold(id, headers, payload, store.deadline());
  const auto note = session.while_connected([this, id](std::uint64_t sequence) {
    if (held_ != nullptr && held_->messages.contains(id))
      held_->messages[id].first.sequence = sequence;
  });
  ++session.unreleased;
  const std::string place = session.unreleased_subject(std::to_string(id));
  store.append({place, payload, headers},
               [=, &store, next = client_.answers.await(true)](const api_response& response) {
                 if (is_held && !response.failed()) note(response.sequence);
                 if (!is_stored_already(response)) return next(response);
                 confirm_unreleased(store, place, store.deadline(), next);
               });
}

void client_publisher::retain_unacknowledged(const mqtt::message& message) {
  mqtt_store& store = client_.session->store;
  if (store.is_overrun()) return worker_.counts.mqtt_storage_errors.add();
  if (store.is_silent()) return retain(store, message, ignore_response);
  retain(store, message, client_.answers.await(false));
  if (store.is_busy() && !store.is_stalled())
    store.when_free(client_.reader.wait_for_store(), true);
}

void client_publisher::note_retain(mqtt::message& message) const {
  if (message.flags.retains &&
      (client_.is_version_5() || client_.session->store.are_retain_flags_requested()) &&
      live_size(message) + retain_line.size() <= port_.max_payload())
    message.properties.append(retain_line);
}

bool client_publisher::may_publish(const mqtt::message& message, std::uint16_t id) {
  const std::string_view subject = message.subject;
  if (subject.empty() || (!message.properties.empty() && !permits_response_topic(message)))
    return false;
  const auth::permissions* const may = port_.permissions();
  if (!port_.is_reserved(subject) &&
      (may == nullptr || auth::may_publish(*may, subject) || is_permitted_response(message, id)))
    return true;
  port_.refuse_publish(subject);
  return false;
}

bool client_publisher::permits_response_topic(const mqtt::message& message) {
  if (!has_response_topic(message)) return true;
  const std::string subject = properties_in(block_of(message.properties)).response_subject;
  // A stored message may be forged, so the subject is checked as well.
  if (!port_.is_reserved_reply(subject) && subject.size() <= client_.subject_limit() &&
      subject.find_first_of(" \t\r\n") == std::string::npos)
    return true;
  port_.refuse_reply(subject);
  return false;
}

/// The permission is for a response, and not for a value that outlasts the request.
bool client_publisher::is_permitted_response(const mqtt::message& message, std::uint16_t id) {
  if (!client_.is_version_5() || is_to_be_retained(message)) return false;
  if (message.flags.qos < 2) return port_.use_response_permit(message.subject);
  auto& permitted = version_5().permitted_responses;
  constexpr std::size_t node_bytes = 48;
  constexpr std::size_t unchecked_max = 1024;
  return (permitted.size() < unchecked_max ||
          worker_.has_spare_heap(permitted.size() * node_bytes)) &&
         port_.use_response_permit(message.subject) && permitted.insert(id).second;
}

std::string client_publisher::reply_for(const mqtt::message& message) {
  return has_response_topic(message) ? inbox().reply_for(message) : std::string();
}

}  // namespace wirebird::mqtt
