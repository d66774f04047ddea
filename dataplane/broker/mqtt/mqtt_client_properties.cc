// The properties of an MQTT 5 client's messages in both directions, and its requests.
#include "dataplane/broker/client/reserved_replies.hh"
#include "dataplane/broker/flow/reply_permits.hh"
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/retained_messages.hh"
#include "dataplane/broker/publish/client_delivery.hh"
#include "dataplane/broker/publish/special_headers.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

namespace {

/// A request may get several responses, so it stays until newer requests need its place.
constexpr std::size_t mqtt_requests_max = 1024;
constexpr std::size_t mqtt_request_bytes_max = 256 * 1024;

bool has_response_topic(const mqtt::message& message) noexcept {
  return message.properties.find(mqtt::response_header) != std::string::npos;
}

/// Behind a service import, only the reply subject leads back. Only servers set a reserved one.
std::string_view response_subject_of(const outgoing_message& message,
                                     const mqtt::message_properties& properties) noexcept {
  const std::string_view named = properties.response_subject;
  return named.empty() || is_reserved_reply(named) || message.reply.starts_with("_R_.")
             ? message.reply
             : named;
}

}  // namespace

bool mqtt_client::read_lines(const mqtt::property_set& properties, std::string& lines) {
  if (!properties.error.empty()) {
    reject(properties.error, properties.error_code);
    return false;
  }
  if (std::string subject;
      properties.response_topic && !read_topic(*properties.response_topic, subject))
    return false;
  lines = mqtt::lines_of(properties);
  return true;
}

std::string mqtt_client::publisher_line() const {
  if (!session_->has_no_local()) return {};
  return std::string(mqtt::publisher_header).append(": ").append(session_->hash()).append("\r\n");
}

bool mqtt_client::read_version_5(const mqtt::publish_packet& packet, std::string& lines) {
  const auto properties = mqtt::read_properties(packet.properties, mqtt::property_place::publish);
  if (!read_lines(properties, lines)) return false;
  if (properties.message_expiry)
    lines.append(mqtt::expiry_line(*properties.message_expiry, service_.unix_ms()));
  lines.append(publisher_line());
  std::string& subject = service_.subject_buffer;
  const std::uint16_t alias = properties.topic_alias.value_or(0);
  if (properties.topic_alias && (alias == 0 || alias > topic_aliases_max)) {
    reject("a topic alias must be between 1 and 64", mqtt::reason_code::invalid_topic_alias);
  } else if (!packet.topic.empty()) {
    if (read_topic(packet.topic, subject) && alias != 0) v5_->aliases[alias] = subject;
  } else if (const auto known = v5_->aliases.find(alias); known != v5_->aliases.end()) {
    subject = known->second;
  } else {
    reject("PUBLISH has neither a topic nor a known topic alias",
           mqtt::reason_code::protocol_error);
  }
  // As for a NATS client, the subject and the reply subject share one control line.
  if (std::string reply; owner_.is_open() && properties.response_topic &&
                         read_topic(*properties.response_topic, reply) &&
                         subject.size() + reply.size() > subject_limit()) {
    service_.state.counts.control_line_too_long.add();
    close("the topic and the response topic exceed max_control_line",
          close_reason::maximum_control_line_exceeded);
  }
  return owner_.is_open();
}

bool mqtt_client::permits_response_topic(const mqtt::message& message) {
  if (!has_response_topic(message)) return true;
  const std::string subject =
      mqtt::properties_in(mqtt::block_of(message.properties)).response_subject;
  // A stored message may be forged, so the subject is checked as well.
  if (!is_reserved_reply(subject) && subject.size() <= subject_limit() &&
      subject.find_first_of(" \t\r\n") == std::string::npos)
    return true;
  owner_.refuse_reserved("with Reply of ", subject, service_.now);
  return false;
}

/// The permission is for a response, and not for a value that outlasts the request.
bool mqtt_client::is_permitted_response(const mqtt::message& message, std::uint16_t id) {
  reply_permits* const permits = owner_.terms_.replies;
  if (permits == nullptr || !is_version_5() || is_to_be_retained(message)) return false;
  if (message.flags.qos < 2) return permits->use(message.subject, service_.now);
  auto& permitted = v5_->permitted_responses;
  return permitted.size() < mqtt_requests_max && permits->use(message.subject, service_.now) &&
         permitted.insert(id).second;
}

std::string mqtt_client::reply_for(const mqtt::message& message) {
  if (!has_response_topic(message)) return {};
  const std::string block = mqtt::block_of(message.properties);
  const mqtt::message_properties request = mqtt::properties_in(block);
  if (!request.correlation_data || !is_version_5() ||
      session_->sids_for(request.response_subject).empty())
    return request.response_subject;
  if (v5_->inbox.empty()) v5_->inbox = "_INBOX." + service_.unique_name() + ".";
  if (find(mqtt_inbox_sid) == nullptr) {
    if (owner_.has_too_many_subscriptions()) {
      service_.state.counts.subscriptions_exceeded.add();
      return request.response_subject;
    }
    service_.state.output.end();
    owner_.subscriptions_.add(owner_, {v5_->inbox + "*", {}, mqtt_inbox_sid},
                              owner_.subscriptions_.hash_of(mqtt_inbox_sid), false);
    find(mqtt_inbox_sid)->is_mqtt_5 = true;
    if (owner_.login_ != nullptr) owner_.login_->restart_review();
    owner_.on_interest_changed();
  }
  auto& requests = v5_->requests;
  const std::size_t count_max =
      service_.state.heap.may_take(heap_bytes(), 0) ? mqtt_requests_max : 16;
  while (requests.size() >= count_max || v5_->request_bytes > mqtt_request_bytes_max) {
    const open_request& oldest = requests.begin()->second;
    v5_->request_bytes -= oldest.response_subject.size() + oldest.correlation_data.size();
    requests.erase(requests.begin());
  }
  v5_->request_bytes += request.response_subject.size() + request.correlation_data->size();
  requests[++v5_->last_request] = {request.response_subject, *request.correlation_data};
  return v5_->inbox + std::to_string(v5_->last_request);
}

void mqtt_client::encode(const outgoing_message& message, std::string& packets, instant now) {
  service_.now = now;
  mqtt::message_properties properties = mqtt::properties_in(message.headers);
  // A NATS client may have copied the headers of a device's message into its own.
  if (message.sid == mqtt_inbox_sid || !message.headers.starts_with(mqtt_headers_front) ||
      message.headers.substr(mqtt_headers_front.size()).starts_with(' ')) {
    properties.publisher = {};
    properties.retains = false;
    if (message.sid == mqtt_inbox_sid || !message.reply.empty())
      properties.response_subject.clear();
  }
  if (message.sid != mqtt_inbox_sid) {
    if (const std::string_view response = response_subject_of(message, properties);
        !response.empty() && owner_.is_open())
      owner_.on_request(response);
    const bool retains =
        mqtt::sparkplug_kind_of(message.subject) == mqtt::sparkplug_kind::birth_certificate;
    return append_packet(packets, message, std::move(properties), {.retains = retains}, 0);
  }
  const auto found =
      v5_->requests.find(mqtt::number_in(message.subject.substr(message.subject.rfind('.') + 1)));
  if (found == v5_->requests.end()) return service_.state.counts.deliveries_refused.add();
  const open_request& request = found->second;
  properties.correlation_data = request.correlation_data;
  for (const std::string& sid : session_->sids_for(request.response_subject))
    append_packet(packets, {sid, request.response_subject, {}, message.payload, message.reply},
                  properties, {}, 0);
}

void mqtt_client::append_packet(std::string& out, const outgoing_message& message,
                                mqtt::message_properties properties, mqtt::publish_flags flags,
                                std::uint16_t id) {
  const mqtt::filter_options options = session_->options_of(message.sid);
  const bool is_from_lookup = flags.retains;
  if (options.is_no_local && !is_from_lookup && properties.publisher == session_->hash()) {
    // The client has not missed this message, so its retained copy must not follow.
    if (session_->catch_up != nullptr) session_->catch_up->on_delivered(message.subject);
    return;
  }
  if (options.keeps_retain && properties.retains) flags.retains = true;
  std::string topic;
  mqtt::topic_of_subject(message.subject, topic);
  if (!is_version_5()) return mqtt::append_publish(out, flags, id, topic, message.payload);
  std::string& response = properties.response_subject;
  response = std::string(response_subject_of(message, properties));
  const std::string section = properties.section(options.identifier, service_.unix_ms());
  if (!mqtt::append_publish(out, {flags, id, topic, message.payload, section},
                            v5_->packet_bytes_max))
    return service_.state.counts.deliveries_refused.add();
  service_.state.output.clients.permit_reply(owner_, response, service_.now);
  // A message of a consumer waits behind the retained ones.
  if (flags.qos == 0 && !is_from_lookup) session_->deliveries.drop_waiting_retained(topic);
}

std::string mqtt_client::packet_for(const outgoing_message& message, mqtt::publish_flags flags,
                                    std::uint16_t id) {
  std::string packet;
  const bool has_options = is_version_5() || is_bridge_;
  append_packet(packet, message,
                has_options ? mqtt::properties_in(message.headers) : mqtt::message_properties(),
                flags, id);
  return packet;
}

std::string mqtt_client::filter_answer(mqtt::packet_type type, const mqtt::filter_packet& outcome) {
  std::string packet = mqtt::filter_ack_packet(type, outcome, version_);
  if (!is_version_5() || packet.size() <= v5_->packet_bytes_max) return packet;
  service_.soon(session_->while_connected([this] {
    close("the answer to its filters exceeds its Maximum Packet Size",
          close_reason::maximum_payload_exceeded);
  }));
  return {};
}

}  // namespace wirebird::broker
