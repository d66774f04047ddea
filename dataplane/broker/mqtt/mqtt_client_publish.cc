// The messages of an MQTT client. Present subscribers get them from the fan-out. Those with QoS 1
// or 2 are also stored, for the consumers of subscriptions with QoS 1 or 2.
#include "dataplane/broker/mqtt/import_copies.hh"
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/retained_messages.hh"
#include "dataplane/broker/publish/mapped_subject.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/put_text.hh"

#include <charconv>

namespace wirebird::broker {

namespace {

/// The client has repeated a PUBLISH with QoS 2, and the first copy counts.
bool is_stored_already(const mqtt::api_response& response) noexcept {
  return response.error == mqtt::api_error::store_failed &&
         response.description == "maximum messages per subject exceeded";
}

/// An error does not name its domain, so the stream behind a leaf connection may have sent it while
/// the write to the own stream is still under way.
void confirm_unreleased(mqtt_store& store, const std::string& subject, instant until,
                        const response_handler& done) {
  store.load_last(mqtt::unreleased_stream, subject, [=, &store](const mqtt::api_response& found) {
    if (found.error != mqtt::api_error::message_not_found || store.context().now >= until)
      return done(found);
    store.context().after(10ms, [=, &store] { confirm_unreleased(store, subject, until, done); });
  });
}

}  // namespace

void mqtt_client::on_publish(const mqtt::fixed_header& header, std::string_view& input) {
  const mqtt::publish_packet packet =
      mqtt::read_publish(header.flags, input.substr(header.size, header.body_size), version_);
  if (!packet.error.empty()) return reject(packet.error);
  std::string& subject = service_.subject_buffer;
  std::string lines;
  if (is_version_5() ? !read_version_5(packet, lines) : !read_topic(packet.topic, subject)) return;
  const std::size_t size = mqtt::publish_headers(0).size() + lines.size() + packet.payload.size();
  if (is_bridge_ && size + publisher_line().size() <= owner_.limits().max_payload)
    lines = publisher_line();
  std::size_t count = 1;
  if (size > owner_.limits().max_payload)
    refuse_size(packet, size, owner_.limits().max_payload);
  else if (lines.size() > mqtt::property_lines_bytes_max)
    refuse_size(packet, lines.size(), mqtt::property_lines_bytes_max);
  else if (header.flags == 0 && lines.empty() && size < protocol::batch_item::large_size &&
           !service_.state.rules.trace &&
           mqtt::sparkplug_kind_of(subject) != mqtt::sparkplug_kind::birth &&
           mapping_for(owner_.account(), subject) == nullptr)
    count = publish_repeats(input, header.packet_size(), packet.payload.size());
  else
    publish_one(packet, std::move(lines));
  input.remove_prefix(count * header.packet_size());
}

/// Packets that differ only in their payload become one item, as the messages of a NATS client do.
[[gnu::flatten]] std::size_t mqtt_client::publish_repeats(std::string_view input,
                                                          std::size_t packet_size,
                                                          std::size_t payload_size) {
  constexpr std::size_t digits_max = 4;
  constexpr std::size_t slack_bytes = 64;
  client_state& state = service_.state;
  const std::string_view headers = mqtt::publish_headers(0);
  publication next = owner_.begin_publishing(service_.now);
  next.from.is_busy = owner_.flow().tasks.is_input_busy();
  protocol::batch_item& item = next.item;
  item.subject = service_.subject_buffer;
  item.header_size = static_cast<std::uint32_t>(headers.size());
  item.total_size = static_cast<std::uint32_t>(headers.size() + payload_size);

  std::array<char, 40> front{};
  char* end = protocol::put(
      std::to_chars(front.data(), front.data() + digits_max, item.header_size).ptr, " ");
  end = protocol::put(std::to_chars(end, end + digits_max, item.total_size).ptr, "\r\n");
  end += headers.copy(end, headers.size());
  const auto front_size = static_cast<std::size_t>(end - front.data());
  item.body_bytes = item.stride = static_cast<std::uint32_t>(front_size + payload_size + 2);

  const std::string_view same = input.substr(0, packet_size - payload_size);
  const std::size_t room =
      std::min<std::size_t>(state.fanouts.item_bytes_max(), arena::block_bytes_max);
  const std::size_t count_max =
      std::min(input.size() / packet_size, room / (item.stride + item.subject.size() + 8));
  while (item.count < count_max &&
         protocol::equal_texts(input.substr(item.count * packet_size, same.size()), same))
    ++item.count;
  if (owner_.limiter_ != nullptr) item.count = std::max(owner_.limiter_->count_allowed(item), 1U);

  service_.body_buffer.resize(arena::block_bytes_max + slack_bytes);
  char* const bodies = service_.body_buffer.data();
  for (std::size_t i = 0; i < item.count; ++i) {
    char* const body = bodies + i * item.stride;
    std::memcpy(body, front.data(), front.size());
    protocol::put(
        protocol::put(body + front_size, input.substr(i * packet_size + same.size(), payload_size)),
        "\r\n");
  }
  item.body = bodies;
  const std::size_t stride = item.stride;
  return static_cast<std::size_t>(
             owner_.take_item(next, *next.match(state.interest), bodies, service_.now) - bodies) /
         stride;
}

/// A client that is closed would repeat the message on each new connection.
void mqtt_client::refuse_size(const mqtt::publish_packet& packet, std::size_t bytes,
                              std::size_t limit) {
  if (!is_version_5() || packet.flags.qos == 0 ||
      packet.payload.size() > owner_.limits().max_payload)
    return reject_size(bytes, limit);
  service_.state.output.end();
  service_.state.counts.payload_too_large.add();
  queue_answer(packet, mqtt::reason_code::quota_exceeded);
  run_steps();
}

void mqtt_client::queue_answer(const mqtt::publish_packet& packet, mqtt::reason_code code) {
  const auto type = packet.flags.qos == 1 ? mqtt::packet_type::puback : mqtt::packet_type::pubrec;
  steps_.push_back(
      {[this, type, code, id = packet.id] { send(mqtt::ack_packet(type, id, code)); }});
}

/// MQTT 3.1.1 cannot refuse a message, so a forbidden one is acknowledged and dropped.
void mqtt_client::publish_one(const mqtt::publish_packet& packet, std::string properties) {
  const std::uint8_t qos = packet.flags.qos;
  if (qos == 2 && service_.rules().rejects_qos2) {
    closing_code_ = mqtt::reason_code::qos_not_supported;
    return close("QoS=2 is disabled for PUBLISH messages", close_reason::protocol_violation);
  }
  const auto is_open_response = [&] {
    return is_version_5() && v5_->permitted_responses.contains(packet.id);
  };
  if (qos == 2 && is_open_response()) {
    queue_answer(packet, mqtt::reason_code::success);
    return run_steps();
  }
  mqtt_store& store = session_->store();
  mqtt::message message{service_.mapped(owner_.account(), service_.subject_buffer),
                        std::string(packet.payload),
                        packet.flags,
                        owner_.connect_->user,
                        {},
                        std::move(properties)};
  const std::string headers =
      qos == 2 ? mqtt::unreleased_headers(message, service_.subject_buffer) : std::string();
  if (const std::size_t size = headers.size() + packet.payload.size();
      size > owner_.limits().max_payload)
    return refuse_size(packet, size, owner_.limits().max_payload);
  protocol::batch_item counted;
  counted.subject = message.subject.empty() ? service_.subject_buffer : message.subject;
  counted.total_size = static_cast<std::uint32_t>(
      mqtt::publish_headers(qos).size() + message.properties.size() + packet.payload.size());
  owner_.count_published(counted, service_.now);

  const bool is_permitted = may_publish(message, packet.id);
  const bool publishes_now = is_permitted && (qos < 2 || is_open_response());
  std::optional<import_copies> copies;
  if (publishes_now) {
    const std::string reply = message.properties.empty() ? std::string() : reply_for(message);
    note_retain(message);
    if (qos > 0) copies.emplace(service_, store.account(), message);
    service_.publish(owner_, message, reply, copies ? copies->live_line() : std::string_view());
  }
  const bool retains = publishes_now && is_to_be_retained(message);
  if (qos == 0) {
    if (retains) retain_unacknowledged(message);
    return;
  }
  // A message that a mapping drops is not refused.
  const bool is_refused = !is_permitted && is_version_5() && !message.subject.empty();
  queue_answer(packet, is_refused ? mqtt::reason_code::not_authorized : mqtt::reason_code::success);
  if (retains) retain(store, message, await(true));
  if (copies) {
    copies->store_with_own(store, message, await(true));
  } else if (is_permitted) {
    ++session_->unreleased;
    const std::string subject = session_->unreleased_subject(std::to_string(packet.id));
    store.append({subject, message.payload, headers}, [&store, subject, next = await(true)](
                                                          const mqtt::api_response& response) {
      if (!is_stored_already(response)) return next(response);
      const mqtt_context& context = store.context();
      confirm_unreleased(store, subject, context.now + context.rules().api_timeout, next);
    });
  }
  run_steps();
  if (store.is_busy()) return store.when_free(wait_for_store());
  if (mqtt_store* const importer = copies ? copies->busy_store() : nullptr)
    importer->when_free(wait_for_store());
}

void mqtt_client::retain_unacknowledged(const mqtt::message& message) {
  mqtt_store& store = session_->store();
  if (store.is_overrun()) return service_.state.counts.mqtt_storage_errors.add();
  if (store.is_silent()) return retain(store, message, [](const auto&) {});
  // Such messages share a step, so their number does not stop the reading.
  if (steps_.empty() || steps_.back().next) steps_.push_back({});
  retain(store, message, await(false));
  if (store.is_busy() && !store.is_stalled()) store.when_free(wait_for_store(), true);
}

void mqtt_client::note_retain(mqtt::message& message) const {
  if (!message.flags.retains ||
      (!is_version_5() && !session_->store().are_retain_flags_requested()))
    return;
  if (mqtt::publish_headers(0).size() + message.properties.size() + mqtt::retain_line.size() +
          message.payload.size() <=
      owner_.limits().max_payload)
    message.properties.append(mqtt::retain_line);
}

bool mqtt_client::may_publish(const mqtt::message& message, std::uint16_t id) {
  const std::string_view subject = message.subject;
  if (subject.empty() || (!message.properties.empty() && !permits_response_topic(message)))
    return false;
  const auth::permissions* const may = owner_.terms_.may;
  if (!owner_.is_reserved(subject) &&
      (may == nullptr || auth::may_publish(*may, subject) || is_permitted_response(message, id)))
    return true;
  owner_.refuse_subject(subject, service_.now);
  return false;
}

response_handler mqtt_client::await(bool is_acknowledged) {
  ++steps_.back().requests;
  return session_->before_successor([this, is_acknowledged, session = session_.get(),
                                     step = &steps_.back()](const mqtt::api_response& response) {
    if (session->client() == nullptr) return;
    if (response.failed() && is_acknowledged) {
      if (!session->fail_unless_ended("store a message", response)) return;
    } else if (response.failed() && !std::exchange(step->has_failed, true)) {
      report("store a retained message", response);
    } else if (response.failed()) {
      service_.state.counts.mqtt_storage_errors.add();
    }
    --step->requests;
    run_steps();
  });
}

void mqtt_client::release(std::uint16_t id) {
  session_->store().load_last(
      mqtt::unreleased_stream, session_->unreleased_subject(std::to_string(id)),
      session_->while_connected([this, id](const mqtt::api_response& found) {
        if (found.error == mqtt::api_error::message_not_found)
          return complete_release(id, mqtt::reason_code::packet_id_not_found);
        if (!found.failed()) return store_released(id, found.message);
        if (session_->fail_unless_ended("load a message", found)) set_gate(gate::open);
      }));
}

/// The message is copied before it is deleted, so a crash cannot lose it, and JetStream discards a
/// second copy by its ID. These steps go on if the client leaves.
void mqtt_client::store_released(std::uint16_t id, const mqtt::stream_message& stored) {
  const std::string copy_id = std::to_string(stored.sequence) + "@" + stored.time;
  const auto is_published = std::make_shared<bool>(false);
  const auto on_released = session_->before_successor(
      [id, copy_id, is_published, session = session_.get()](const mqtt::api_response& outcome) {
        if (outcome.failed() && *is_published) session->store().announce_published(copy_id);
        if (outcome.failed())
          session->fail_unless_ended("release a message", outcome);
        else if (session->unreleased > 0)
          --session->unreleased;
        if (session->client() != nullptr) session->client()->complete_release(id);
      });
  const auto remove = [on_released, &store = session_->store(),
                       sequence = stored.sequence](const mqtt::api_response& copied) {
    if (copied.failed()) return on_released(copied);
    store.delete_message(mqtt::unreleased_stream, sequence, on_released);
  };
  std::optional<mqtt::message> found = mqtt::read_unreleased(stored);
  if (!found || !may_publish(*found, id)) return remove({});
  if (mqtt::has_expired(mqtt::expiry_in(stored.headers), service_.unix_ms())) return remove({});
  found->user = owner_.connect_->user;
  note_retain(*found);
  const auto on_copied = [remove, copy_id, is_published, &service = service_, session = session_,
                          message = *found](const mqtt::api_response& copied) {
    // A request without an answer may have succeeded, and then its repetition is a duplicate.
    if (copied.failed() && copied.error != mqtt::api_error::timeout) return remove(copied);
    *is_published = true;
    client_session* const from =
        session->client() != nullptr ? &session->client()->owner_ : session->store().session();
    const import_copies copies(service, session->store().account(), message, copy_id);
    if (!copied.is_duplicate && from != nullptr && !session->store().is_published(copy_id))
      service.publish(
          *from, message,
          session->client() != nullptr ? session->client()->reply_for(message) : std::string(),
          copies.live_line());
    // The live copy has promised the copies of the importers, whatever has become of this one.
    if (copied.failed()) {
      copies.store(message, [](const auto&) {});
      return remove(copied);
    }
    const auto on_exported = [remove, session, message](const mqtt::api_response& exported) {
      if (exported.failed() || !is_to_be_retained(message)) return remove(exported);
      retain(session->store(), message, remove);
    };
    copies.store(message, on_exported);
  };
  session_->store().append({mqtt::message_stream.subject(found->subject), found->payload,
                            mqtt::stored_headers(*found, copy_id)},
                           on_copied);
}

void mqtt_client::complete_release(std::uint16_t id, mqtt::reason_code code) {
  if (is_version_5() && v5_->permitted_responses.erase(id) > 0) code = mqtt::reason_code::success;
  send(mqtt::ack_packet(mqtt::packet_type::pubcomp, id,
                        is_version_5() ? code : mqtt::reason_code::success));
  set_gate(gate::open);
}

}  // namespace wirebird::broker
