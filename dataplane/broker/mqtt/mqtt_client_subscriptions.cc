// The subscriptions of an MQTT client, and the order of their stored and live messages.
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/subject.hh"

namespace wirebird::broker {

namespace {

/// Beyond this, new messages no longer wait for the retained ones.
constexpr std::size_t mqtt_withheld_bytes_max = 256 * 1024;
/// About what a hash set needs for one entry.
constexpr std::size_t mqtt_sent_topic_bytes = 48;
constexpr std::string_view delivery_subjects = "$MQTT.sub.*";

void visit_topics(std::string_view packets, const auto& visit) {
  while (!packets.empty()) {
    const mqtt::fixed_header header = mqtt::read_fixed_header(packets);
    visit(mqtt::read_publish(header.flags, packets.substr(header.size)).topic);
    packets.remove_prefix(header.packet_size());
  }
}

}  // namespace

void mqtt_client::send_message(std::string_view packet, std::size_t payload_bytes) {
  // Without buffers, replies wait on the heap. The pause limits only those that a packet causes.
  bytes_in_shortage_ =
      owner_.is_paused_for(pause_reason::memory) ? bytes_in_shortage_ + packet.size() : 0;
  if (bytes_in_shortage_ != 0 && owner_.is_open() &&
      !service_.state.heap.may_take(2 * bytes_in_shortage_, 0)) {
    service_.state.counts.slow_consumers_no_memory.add();
    return close("Slow Consumer Detected: no memory for its stored messages",
                 close_reason::slow_consumer_pending_bytes);
  }
  owner_.on_delivered(1, payload_bytes, false, service_.now, service_.now);
  send(packet);
}

std::string_view mqtt_client::outgoing_payload(std::string_view subject, std::string_view payload,
                                               std::string& buffer) const {
  if (mqtt::sparkplug_kind_of(subject) != mqtt::sparkplug_kind::death) return payload;
  return buffer = with_time_of_death(payload, service_.state.rules, service_.now);
}

void mqtt_client::send_live(std::string_view sid, const internal_message& message) {
  std::string stamped;
  const outgoing_message live{sid, message.subject, message.headers,
                              outgoing_payload(message.subject, message.payload, stamped),
                              message.reply};
  std::string packet;
  if (is_version_5() || is_bridge_)
    encode(live, packet, service_.now);
  else
    packet = packet_for(live, {}, 0);
  if (!packet.empty() && !withhold({sid, message.subject, packet}, service_.now))
    send_message(packet, live.payload.size());
}

subscription* mqtt_client::find(std::string_view sid) const noexcept {
  return owner_.subscriptions_.find(sid, owner_.subscriptions_.hash_of(sid));
}

mqtt::reason_code mqtt_client::subscribe(std::string_view subject, const std::string& sid,
                                         std::uint8_t qos) {
  using enum mqtt::reason_code;
  if (qos > 0 && !may_use_consumers()) {
    owner_.refuse_subscription({delivery_subjects, {}, sid}, service_.now);
    return not_authorized;
  }
  subscription* found = find(sid);
  if (found == nullptr) {
    const std::string queue = mqtt::queue_of(sid);
    if (subject.size() + queue.size() > subject_limit()) return invalid_filter;
    owner_.on_subscribe({subject, queue, sid}, service_.now);
    found = find(sid);
    if (found == nullptr)
      return may_subscribe(owner_.terms_.may, subject, queue) == auth::subscribe_verdict::refused
                 ? not_authorized
                 : quota_exceeded;
    if (owner_.login_ != nullptr) owner_.login_->restart_review();
    found->has_consumer = qos > 0 || mqtt::is_shared(sid);
    found->is_mqtt_5 = is_version_5() || is_bridge_;
  }
  if (withheld_ == nullptr) withheld_ = std::make_unique<withheld_messages>();
  found->is_new = true;
  withheld_->sids.insert(sid);
  return success;
}

void mqtt_client::set_qos(std::string_view sid, std::uint8_t qos) noexcept {
  if (subscription* const known = find(sid)) known->has_consumer = qos > 0 || mqtt::is_shared(sid);
}

void mqtt_client::unsubscribe(std::string_view sid) {
  if (subscription* const known = find(sid)) owner_.retire(*known);
  owner_.on_interest_changed();
}

/// A wider rule, such as `$MQTT.>`, only keeps the user away from the stored state.
bool mqtt_client::may_use_consumers() const noexcept {
  const auth::permissions* const may = owner_.terms_.may;
  return may == nullptr ||
         std::ranges::none_of(may->subscribe.deny, [](const auth::subject_rule& rule) {
           return rule.queue.empty() &&
                  (rule.subject == delivery_subjects || rule.subject == "$MQTT.sub.>");
         });
}

bool mqtt_client::may_receive(std::string_view sid, std::string_view subject) const noexcept {
  const subscription* const by = find(sid);
  if (by == nullptr || mqtt::is_hidden_from(sid, subject) || !mqtt::is_valid_text(subject))
    return false;
  // The record that names a consumer may be forged, so the allow list is checked too.
  const auth::permissions* const may = owner_.terms_.may;
  if (may == nullptr) return true;
  const std::string_view queue = by->group == nullptr ? std::string_view() : by->group->text();
  // A topic may have the levels `*` and `>`, which only may_deliver() takes literally.
  return may_subscribe(may, subject, queue) != auth::subscribe_verdict::refused &&
         auth::may_deliver(may->subscribe, subject, queue);
}

bool mqtt_client::may_receive_all(std::string_view sid) const noexcept {
  const subscription* const by = find(sid);
  return by != nullptr && !by->filtered;
}

void mqtt_client::on_permissions_changed(instant now) {
  service_.now = now;
  if (session_ != nullptr) session_->review_groups();
}

std::vector<std::string> mqtt_client::denied_subjects(std::string_view queue) const {
  std::vector<std::string> subjects;
  if (owner_.terms_.may == nullptr) return subjects;
  for (const auth::subject_rule& rule : owner_.terms_.may->subscribe.deny)
    if (rule.queue.empty() || protocol::matches(rule.queue, queue))
      subjects.push_back(rule.subject);
  return subjects;
}

bool mqtt_client::withhold(const live_packets& live, instant now) {
  service_.now = now;
  if (live.message != nullptr) return session_->on_live(live);
  if (session_->catch_up != nullptr) session_->catch_up->on_delivered(live.subject);
  if (withheld_ == nullptr || !withheld_->sids.contains(live.sid)) return false;
  const std::string_view packets = live.bytes;
  auto& topics = withheld_->sent_topics;
  withheld_->packets.append(packets);
  if (topics.empty() && withheld_->packets.size() < mqtt_withheld_bytes_max &&
      service_.state.heap.may_take(heap_bytes(), 0))
    return true;
  if (!service_.state.heap.may_take(topics.size() * mqtt_sent_topic_bytes, 0) && !topics.empty()) {
    service_.state.counts.slow_consumers_no_memory.add();
    close("Slow Consumer Detected: no memory while its retained messages are loaded",
          close_reason::slow_consumer_pending_bytes);
    return true;
  }
  visit_topics(withheld_->packets, [&](std::string_view topic) {
    topics.insert(std::hash<std::string_view>()(topic));
    session_->deliveries.drop_waiting_retained(topic);
  });
  accept(true);  // only a resumed session has subscriptions before its CONNACK
  withheld_->packets.resize(withheld_->packets.size() - packets.size());
  if (!withheld_->packets.empty()) send(std::exchange(withheld_->packets, {}));
  return !owner_.is_open();
}

bool mqtt_client::has_newer_message(std::string_view subject) const {
  if (withheld_ == nullptr || withheld_->sent_topics.empty()) return false;
  std::string topic;
  mqtt::topic_of_subject(subject, topic);
  return withheld_->sent_topics.contains(std::hash<std::string_view>()(topic));
}

void mqtt_client::send_withheld() {
  const auto withheld = std::exchange(withheld_, {});
  if (withheld == nullptr) return;
  for (const std::string& sid : withheld->sids)
    if (session_->catch_up == nullptr || !session_->catch_up->covers(sid)) settle(sid);
  visit_topics(withheld->packets, [this](std::string_view topic) {
    session_->deliveries.drop_waiting_retained(topic);
  });
  if (!withheld->packets.empty()) send(withheld->packets);
}

void mqtt_client::settle(std::string_view sid) noexcept {
  if (subscription* const known = find(sid))
    known->is_new = withheld_ != nullptr && withheld_->sids.contains(sid);
}

void mqtt_client::begin_answer(gate next) {
  steps_.push_front({[this] { send_withheld(); }, 1});
  set_gate(next);
}

void mqtt_client::end_answer() {
  steps_.front().requests = 0;
  run_steps();
}

}  // namespace wirebird::broker
