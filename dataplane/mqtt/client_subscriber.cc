#include "dataplane/auth/permission.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "protocol/loss_notice.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt {

namespace {

/// Beyond this, new messages no longer wait for the retained ones.
constexpr std::size_t withheld_bytes_max = 256 * 1024;
/// About what a hash set needs for one entry.
constexpr std::size_t sent_topic_bytes = 48;
constexpr std::string_view delivery_subjects = "$MQTT.sub.*";

void visit_topics(std::string_view packets, const auto& visit) {
  while (!packets.empty()) {
    const fixed_header header = read_fixed_header(packets);
    visit(read_publish(header.flags, packets.substr(header.size)).topic);
    packets.remove_prefix(header.packet_size());
  }
}

}  // namespace

bool client_subscriber::has_options() const noexcept {
  return client_.is_version_5() || client_.is_bridge;
}

reason_code client_subscriber::subscribe(std::string_view subject, const std::string& sid,
                                         std::uint8_t qos) {
  using enum reason_code;
  using outcome = broker::session_port::outcome;
  if (qos > 0 && !may_use_consumers()) {
    port_.refuse_subscription(delivery_subjects, sid);
    return not_authorized;
  }
  if (!port_.is_subscribed(sid)) {
    const std::string queue = queue_of(sid);
    if (subject.size() + queue.size() > client_.subject_limit()) return invalid_filter;
    if (const outcome result = port_.subscribe(subject, queue, sid); result != outcome::added)
      return result == outcome::forbidden ? not_authorized : quota_exceeded;
    if (!queue.empty()) port_.join_subgroup(sid, client_.session->store.groups.subgroup_of(sid));
    set_qos(sid, qos);
    port_.set_hook(sid, broker::delivery_hook::encode, has_options());
  }
  if (withheld_ == nullptr) withheld_ = std::make_unique<withheld_messages>();
  withheld_->sids.insert(sid);
  settle(sid);
  return success;
}

std::string client_subscriber::filter_answer(packet_type type, const filter_packet& outcome) {
  std::string packet = filter_ack_packet(type, outcome, client_.level());
  if (packet.size() <= client_.packet_bytes_max) return packet;
  client_.session->soon([this] {
    client_.close(close_reason::maximum_payload_exceeded,
                  "the answer to its filters exceeds its Maximum Packet Size");
  });
  return {};
}

bool client_subscriber::may_subscribe(std::string_view subject, const std::string& sid,
                                      std::uint8_t qos) const {
  const auth::permissions* const may = port_.permissions();
  return may == nullptr ||
         ((qos == 0 || may_use_consumers()) &&
          auth::may_subscribe(*may, subject, queue_of(sid)) != auth::subscribe_verdict::refused);
}

/// A wider rule, such as `$MQTT.>`, only keeps the user away from the stored state.
bool client_subscriber::may_use_consumers() const noexcept {
  const auth::permissions* const may = port_.permissions();
  return may == nullptr ||
         !may->subscribe.deny.has<auth::rule_relation::includes>(auth::without_queue,
                                                                 delivery_subjects) ||
         std::ranges::none_of(may->subscribe.deny, [](const auth::subject_rule& rule) {
           return rule.queue.empty() &&
                  (rule.subject == delivery_subjects || rule.subject == "$MQTT.sub.>");
         });
}

std::vector<std::string> client_subscriber::denied_subjects(std::string_view queue) const {
  std::vector<std::string> subjects;
  if (const auth::permissions* const may = port_.permissions())
    for (const auth::subject_rule& rule : may->subscribe.deny)
      if (rule.queue.empty() || protocol::matches(rule.queue, queue))
        subjects.push_back(rule.subject);
  return subjects;
}

std::vector<std::string> client_subscriber::sids_for(std::string_view subject) const {
  std::vector<std::string> sids;
  for (const auto& [filter, qos] : client_.session->record.filters) {
    const std::string_view parent = std::string_view(filter).substr(0, filter.size() - 2);
    if (!is_shared(filter) &&
        (protocol::matches(filter, subject) ||
         (filter.ends_with(".>") && protocol::matches(parent, subject))) &&
        may_receive(filter, subject))
      sids.push_back(filter);
  }
  return sids;
}

/// Behind a service import, only the reply subject leads back. Only servers set a reserved one.
std::string_view client_subscriber::response_subject_of(std::string_view reply,
                                                        const message_properties& of) const {
  const std::string_view named = of.response_subject;
  return named.empty() || port_.is_reserved_reply(named) || reply.starts_with("_R_.") ? reply
                                                                                      : named;
}

std::optional<std::uint64_t> client_subscriber::encoding_of(std::string_view sid) const {
  if (sid == broker::inbox_sid || client_.session->deliveries.awaits_quota()) return std::nullopt;
  const filter_options options = client_.session->options_of(sid);
  if (options.is_no_local) return std::nullopt;
  // An identifier has 28 bits.
  return std::uint64_t{client_.property_packet_bytes_max()} << 32U |
         std::uint64_t{options.identifier} << 1U | (options.keeps_retain ? 1U : 0U);
}

void client_subscriber::encode(const outgoing_message& message, std::string& packets) {
  const internal_message& content = message.content;
  const bool is_response = message.sid == broker::inbox_sid;
  message_properties properties = properties_in(content.headers);
  // A NATS client may have copied the headers of a device's message into its own.
  if (is_response || !has_server_header(content.headers)) {
    properties.publisher = {};
    properties.retains = false;
    if (is_response || !content.reply.empty()) properties.response_subject.clear();
  }
  if (!is_response) {
    if (const std::string_view response = response_subject_of(content.reply, properties);
        !response.empty() && port_.is_open())
      port_.note_request(message.sid, response);
    const bool retains = sparkplug_kind_of(content.subject) == sparkplug_kind::birth_certificate;
    return append_packet(packets, message, std::move(properties), {.retains = retains}, 0);
  }
  const auto request = client_.publisher.inbox().on_response(content.subject);
  if (!request) return worker_.counts.deliveries_refused.add();
  properties.correlation_data = request->correlation_data;
  for (const std::string& sid : sids_for(request->response_subject))
    append_packet(packets, {sid, {request->response_subject, content.payload, {}, content.reply}},
                  properties, {}, 0);
}

void client_subscriber::append_packet(std::string& out, const outgoing_message& message,
                                      message_properties properties, publish_flags flags,
                                      std::uint16_t id) {
  mqtt_session& session = *client_.session;
  const internal_message& content = message.content;
  const filter_options options = session.options_of(message.sid);
  const bool is_from_lookup = flags.retains;
  // The client has not missed its own message, so the retained copy must not follow.
  if (options.is_no_local && !is_from_lookup && properties.publisher == session.hash)
    return session.note_delivered(content.subject);
  if (options.keeps_retain && properties.retains) flags.retains = true;
  std::string topic;
  topic_of_subject(content.subject, topic);
  if (!client_.is_version_5()) return append_publish(out, flags, id, topic, content.payload);
  std::string& response = properties.response_subject;
  response = std::string(response_subject_of(content.reply, properties));
  if (!properties.encoded.empty() && port_.reports_loss())
    properties.encoded = protocol::without_loss_property(properties.encoded);
  const std::string section = properties.section(options.identifier, worker_.unix_ms());
  if (!append_publish(out, {flags, id, topic, content.payload, section}, client_.packet_bytes_max))
    return worker_.counts.deliveries_refused.add();
  if (!response.empty()) {
    has_got_request_ = true;
    port_.permit_response(response, content.headers);
  }
  // A message of a consumer waits behind the retained ones.
  if (flags.qos == 0 && !is_from_lookup) session.deliveries.drop_waiting_retained(topic);
}

std::string client_subscriber::packet_for(const outgoing_message& message, publish_flags flags,
                                          std::uint16_t id) {
  std::string packet;
  append_packet(packet, message,
                has_options() ? properties_in(message.content.headers) : message_properties(),
                flags, id);
  return packet;
}

internal_message client_subscriber::stamped(internal_message message, std::string& buffer) const {
  if (sparkplug_kind_of(message.subject) == sparkplug_kind::death)
    message.payload = buffer = with_timestamp(message.payload, worker_.unix_ms());
  return message;
}

void client_subscriber::close_as_slow(std::string_view why) {
  worker_.counts.slow_consumers_no_memory.add();
  client_.close(close_reason::slow_consumer_pending_bytes, why);
}

void client_subscriber::send_message(std::string_view packet, std::size_t payload_bytes) {
  // Without buffers, replies wait on the heap. The pause limits only those that a packet causes.
  bytes_in_shortage_ = port_.is_paused_for_memory() ? bytes_in_shortage_ + packet.size() : 0;
  if (bytes_in_shortage_ != 0 && port_.is_open() && !worker_.may_take(2 * bytes_in_shortage_, 0))
    return close_as_slow("Slow Consumer Detected: no memory for its stored messages");
  port_.count_delivered(payload_bytes);
  client_.send(packet);
}

void client_subscriber::send_live(std::string_view sid, const internal_message& message) {
  std::string buffer;
  const outgoing_message live{sid, stamped(message, buffer)};
  std::string packet;
  has_options() ? encode(live, packet) : append_packet(packet, live, {}, {}, 0);
  if (packet.empty()) return;
  port_.count_for_subscription(sid);
  if (!withhold(sid, message.subject, packet)) send_message(packet, live.content.payload.size());
}

bool client_subscriber::withhold(std::string_view sid, std::string_view subject,
                                 std::string_view packets) {
  client_.session->note_delivered(subject);
  if (withheld_ == nullptr || !withheld_->sids.contains(sid)) return false;
  auto& topics = withheld_->sent_topics;
  withheld_->packets.append(packets);
  if (topics.empty() && withheld_->packets.size() < withheld_bytes_max && worker_.has_spare_heap())
    return true;
  if (!topics.empty() && !worker_.may_take(topics.size() * sent_topic_bytes, 0)) {
    close_as_slow("Slow Consumer Detected: no memory while its retained messages are loaded");
    return true;
  }
  visit_topics(withheld_->packets, [&](std::string_view topic) {
    topics.insert(std::hash<std::string_view>()(topic));
    client_.session->deliveries.drop_waiting_retained(topic);
  });
  client_.accept(true);  // only a resumed session has subscriptions before its CONNACK
  withheld_->packets.resize(withheld_->packets.size() - packets.size());
  client_.send(std::exchange(withheld_->packets, {}));
  return !port_.is_open();
}

void client_subscriber::send_withheld() {
  const auto withheld = std::exchange(withheld_, {});
  if (withheld == nullptr) return;
  mqtt_session& session = *client_.session;
  for (const std::string& sid : withheld->sids)
    if (session.catch_up == nullptr || !session.catch_up->covers(sid)) settle(sid);
  visit_topics(withheld->packets,
               [&](std::string_view topic) { session.deliveries.drop_waiting_retained(topic); });
  client_.send(withheld->packets);
}

void client_subscriber::settle(std::string_view sid) noexcept {
  port_.set_hook(sid, broker::delivery_hook::withhold, withheld_ && withheld_->sids.contains(sid));
}

void client_subscriber::settle_all() {
  for (const auto& [subject, qos] : client_.session->record.filters)
    for (const filter_part& part : parts_of({subject, qos})) settle(part.sid);
}

bool client_subscriber::has_newer_message(std::string_view subject) const {
  if (withheld_ == nullptr || withheld_->sent_topics.empty()) return false;
  std::string topic;
  topic_of_subject(subject, topic);
  return withheld_->sent_topics.contains(std::hash<std::string_view>()(topic));
}

}  // namespace wirebird::mqtt
