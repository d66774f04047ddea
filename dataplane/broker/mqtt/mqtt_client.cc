#include "dataplane/broker/mqtt/mqtt_client.hh"

#include "dataplane/broker/client/quoted.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/stream/websocket_link.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

namespace {

constexpr duration mqtt_ping_delay_max = 250ms;

mqtt::reason_code reason_code_of(close_reason reason) noexcept {
  using enum close_reason;
  using code = mqtt::reason_code;
  switch (reason) {
    case stale_connection: return code::keep_alive_timeout;
    case server_shutdown: return code::server_shutting_down;
    case duplicate_client_id: return code::session_taken_over;
    case kicked: return code::administrative_action;
    case storage_failure: return code::server_busy;
    case protocol_violation: return code::protocol_error;
    case maximum_payload_exceeded: return code::packet_too_large;
    case maximum_control_line_exceeded: return code::invalid_topic;
    case authentication_expired: return code::maximum_connect_time;
    case credentials_revoked: return code::not_authorized;
    case slow_consumer_pending_bytes:
    case maximum_connections_exceeded:
    case maximum_account_connections_exceeded:
    case maximum_subscriptions_exceeded: return code::quota_exceeded;
    default: return is_refused_login(reason) ? code::not_authorized : code::unspecified_error;
  }
}

/// Some reason codes are valid only in DISCONNECT.
mqtt::reason_code refusal_code_of(close_reason reason) noexcept {
  using enum mqtt::reason_code;
  if (is_refused_login(reason)) return not_authorized;
  switch (const mqtt::reason_code code = reason_code_of(reason)) {
    case server_busy:
    case server_shutting_down: return server_unavailable;
    case session_taken_over: return server_busy;
    case keep_alive_timeout:
    case administrative_action:
    case maximum_connect_time: return unspecified_error;
    default: return code;
  }
}

}  // namespace

mqtt_client::mqtt_client(client_session& owner, mqtt_service& service) noexcept
    : owner_(owner), service_(service) {
  service.state.counts.mqtt_connections.add();
}

void mqtt_client::process_packet(const mqtt::fixed_header& header, std::string_view& input) {
  using type = mqtt::packet_type;
  if (is_stopped_ && (header.type == type::publish || header.type == type::pubrel)) {
    service_.state.counts.input_discarded_bytes.add(header.packet_size());
    return input.remove_prefix(header.packet_size());
  }
  if (header.type == type::publish) return on_publish(header, input);
  service_.state.output.end();
  const std::string_view body = input.substr(header.size, header.body_size);
  input.remove_prefix(header.packet_size());
  switch (header.type) {
    case type::connect: return on_connect(mqtt::read_connect(body));
    case type::subscribe:
    case type::unsubscribe: return on_filters(header.type, body, input);
    case type::disconnect: return on_disconnect(body);
    case type::auth:
      return reject("AUTH without an authentication method", mqtt::reason_code::protocol_error);
    case type::pingreq: return wait_for_workers([this] { answer_ping(); });
    default: return on_acknowledgement(header.type, body);
  }
}

void mqtt_client::on_acknowledgement(mqtt::packet_type type, std::string_view body) {
  const std::uint16_t id = mqtt::read_packet_id(body);
  if (id == 0) return reject("packet identifier cannot be 0");
  if (is_version_5() && !suits_delivery(type, id))
    return reject("the acknowledgement does not match the QoS of its message",
                  mqtt::reason_code::protocol_error);
  if (body.size() > 2) {
    const auto [code, properties] = mqtt::read_outcome(body.substr(2), type);
    if (!properties.error.empty()) return reject(properties.error, properties.error_code);
    // No PUBREL follows a refusal.
    if (type == mqtt::packet_type::pubrec && code >= mqtt::reason_code::unspecified_error)
      type = mqtt::packet_type::puback;
  }
  if (type == mqtt::packet_type::pubrel) return run_alone([this, id] { release(id); });
  session_->deliveries.on_acknowledged(type, id);
}

bool mqtt_client::suits_delivery(mqtt::packet_type type, std::uint16_t id) const {
  using enum mqtt::packet_type;
  using stage = mqtt::delivery_ledger::stage;
  const auto* const known = session_->deliveries.ledger.find(id);
  if (type == pubrel || known == nullptr) return true;
  if (known->at == stage::released) return type != puback;
  return known->at != stage::sent || type == (known->qos == 1 ? puback : pubrec);
}

void mqtt_client::on_connect(const mqtt::connect_packet& packet) {
  using enum mqtt::reason_code;
  const instant now = service_.now;
  version_ = packet.level;
  if (!packet.error.empty())
    return packet.error_code > protocol_error ? refuse(packet.error_code, packet.error)
                                              : reject(packet.error, packet.error_code);
  if (packet.properties.has_authentication_method)
    return refuse(bad_authentication_method,
                  "authentication methods are not supported: use a user name and a password");
  if (mqtt::subject_of_client_id(packet.client_id).size() > subject_limit())
    return refuse(invalid_client_id, "the client ID exceeds max_control_line");
  starts_clean_ = packet.is_clean;
  is_bridge_ = packet.is_bridge;
  session_expiry_ = packet.is_clean ? 0 : mqtt::never_expires;
  if (is_version_5()) {
    session_expiry_ = packet.properties.session_expiry.value_or(0);
    v5_ = std::make_unique<version_5_state>();
    v5_->packet_bytes_max = packet.properties.maximum_packet_size;
    v5_->receive_maximum = packet.properties.receive_maximum;
    v5_->has_assigned_id = packet.client_id.empty();
  }
  if (packet.will && !read_will(packet)) return;
  phase_ = phase::connecting;
  if (service_.state.heap.is_full()) return owner_.refuse_for_memory(now);
  silence_max_ = packet.keep_alive_seconds * 1500ms;
  owner_.connect_ = std::make_unique<protocol::connect_options>();
  protocol::connect_options& said = *owner_.connect_;
  said.name = packet.client_id.empty() ? service_.unique_name() : std::string(packet.client_id);
  said.user = packet.user;
  said.auth_token = said.pass = packet.password;
  if (!service_.state.login_of(owner_).required) {
    owner_.login_.reset();  // it has only limited the time until now
    if (owner_.terms_.is_websocket) owner_.connection_->websocket()->awaits_login = false;
  }
  if (!packet.client_id.empty()) {
    // With the credentials in the key, a failing login delays no device.
    const std::string key = said.name + '\0' + said.user + '\0' + said.pass;
    connects_ = service_.rules().connects;
    ticket_ = connects_->enter(static_cast<std::uint32_t>(std::hash<std::string>()(key)));
  }
  if (is_version_5() && v5_->will_delay > 0) keep_login_for_will();
  owner_.log_in(now);
}

unsigned mqtt_client::connects_ahead() const noexcept {
  return connects_ == nullptr ? 0 : connects_->count_ahead_of(ticket_);
}

void mqtt_client::leave_connect_queue() noexcept {
  if (connects_ != nullptr) std::exchange(connects_, {})->leave(ticket_);
}

void mqtt_client::mute() {
  if (!std::exchange(is_mute_, true))
    owner_.close_after_input(close_reason::storage_failure, ended_client_time_max, service_.now);
}

void mqtt_client::give_way(duration limit) {
  const bool is_first = !std::exchange(is_replaced_, true);
  const auto reason = has_ended() ? close_reason::client_closed : close_reason::duplicate_client_id;
  if (is_first && !has_ended())
    service_.state.events.on_client_error(
        owner_.identity(),
        "Closing because another connection has started with the same client ID");
  if (limit <= duration::zero()) return close({}, reason);
  if (is_first) owner_.close_after_input(reason, limit, service_.now);
}

void mqtt_client::on_login(instant now) {
  service_.now = now;
  if (!owner_.is_open()) return;
  if (will_ != nullptr) {
    constexpr std::size_t later_lines_bytes = 64;  // the expiry and the publisher
    const std::size_t size = will_->payload.size() + will_->properties.size() +
                             mqtt::publish_headers(0).size() +
                             (is_version_5() ? later_lines_bytes : 0);
    if (size > owner_.limits().max_payload) return reject_size(size, owner_.limits().max_payload);
    if (!permits_response_topic(*will_))
      return refuse(mqtt::reason_code::not_authorized,
                    "the response topic of the will is reserved");
  }
  owner_.pause(pause_reason::storage);
  session_ = std::make_shared<mqtt_session>(service_.store_of(owner_.account()), this,
                                            owner_.connect_->name, session_expiry_);
  session_->open(starts_clean_);
}

void mqtt_client::accept(bool has_session) {
  if (!awaits_connack()) return;
  if (service_.is_stopping && has_retained_will()) return close({}, close_reason::server_shutdown);
  phase_ = phase::connected;
  if (silence_max_ != duration::zero())
    service_.state.timers.arm(*this, service_.now + silence_max_);
  if (!is_version_5()) return send(mqtt::connack_packet(version_, has_session, {}));
  constexpr std::uint32_t header_bytes = 128;  // `max_payload` includes those of the server
  const auto payload_max = static_cast<std::uint32_t>(owner_.limits().max_payload);
  mqtt::server_limits limits{{},
                             payload_max - std::min(payload_max / 2, header_bytes),
                             topic_aliases_max,
                             service_.rules().rejects_qos2};
  if (v5_->has_assigned_id) limits.assigned_client_id = owner_.connect_->name;
  if (mqtt::connack_packet(version_, has_session, limits).size() > v5_->packet_bytes_max)
    limits.maximum_packet_size = limits.topic_alias_maximum = 0;
  send(mqtt::connack_packet(version_, has_session, limits));
}

/// Consecutive packets of one type share their requests to JetStream.
void mqtt_client::on_filters(mqtt::packet_type type, std::string_view body,
                             std::string_view& rest) {
  std::vector<mqtt::filter_packet> packets{mqtt::read_filters(type, body, version_)};
  if (!packets.front().error.empty())
    return reject(packets.front().error, packets.front().error_code);
  for (std::size_t bytes = body.size();
       !rest.empty() && packets.size() < steps_max && !service_.state.rules.trace;) {
    const mqtt::fixed_header next = mqtt::read_fixed_header(rest, version_);
    bytes += next.body_size;
    if (next.size == 0 || next.type != type || next.packet_size() > rest.size() ||
        bytes > filters_bytes_max)
      break;
    mqtt::filter_packet packet =
        mqtt::read_filters(type, rest.substr(next.size, next.body_size), version_);
    if (!packet.error.empty()) break;
    packets.push_back(std::move(packet));
    rest.remove_prefix(next.packet_size());
  }
  if (is_bridge_)
    for (mqtt::filter_packet& packet : packets)
      for (mqtt::topic_filter& filter : packet.filters)
        filter.options = {.is_no_local = !mqtt::is_shared(filter.subject), .keeps_retain = true};
  if (type == mqtt::packet_type::subscribe)
    return run_alone([this, packets] { session_->subscribe(packets); });
  // What other workers have sent by now is still delivered.
  run_alone(
      [this, packets] { wait_for_workers([this, packets] { session_->unsubscribe(packets); }); });
}

/// PINGRESP follows the answers to earlier packets, unless JetStream is slow.
void mqtt_client::answer_ping() {
  steps_.push_back({[this, number = ++pings_.processed] { answer_pings_up_to(number); }, 1});
  session_->when_saved([this, step = &steps_.back()] {
    step->requests = 0;
    run_steps();
  });
  watch_pings();
}

void mqtt_client::answer_pings_up_to(std::uint32_t number) {
  for (; static_cast<std::int32_t>(number - pings_.answered) > 0; ++pings_.answered)
    send(mqtt::pingresp_packet);
}

void mqtt_client::watch_pings() {
  if (pings_.answered == pings_.read || std::exchange(watches_pings_, true)) return;
  service_.after(mqtt_ping_delay_max, session_->while_connected([this, number = pings_.read] {
    watches_pings_ = false;
    answer_pings_up_to(number);
    watch_pings();
  }));
}

void mqtt_client::on_disconnect(std::string_view body) {
  const auto [code, properties] = mqtt::read_outcome(body, mqtt::packet_type::disconnect);
  if (!properties.error.empty()) return reject(properties.error, properties.error_code);
  if (session_expiry_ == 0 && properties.session_expiry.value_or(0) != 0)
    return reject("DISCONNECT cannot extend a session whose expiry interval is 0",
                  mqtt::reason_code::protocol_error);
  if (properties.session_expiry) session_->set_expiry(*properties.session_expiry);
  if (code == mqtt::reason_code::success) drop_will();
  phase_ = phase::disconnected;
  if (!session_->deliveries.ledger.entries().empty()) session_->save_ledger([] {});
  // Reading goes on, so that the end of TLS or WebSocket does not count as discarded input.
  const auto finish = [this] {
    service_.soon(session_->while_connected([this] { close({}, close_reason::client_closed); }));
  };
  steps_.push_back({[this, finish] { session_->when_saved(finish); }});
  run_steps();
}

void mqtt_client::on_timer(instant now) {
  // Its packets may have stayed unread.
  if (!owner_.may_read() || has_ended() || service_.state.stalls.was_stalled_at(deadline()))
    last_read_ = now;
  if (now < last_read_ + silence_max_)
    return service_.state.timers.arm(*this, last_read_ + silence_max_);
  owner_.close_as_stale(now);
}

void mqtt_client::send_last_packet(close_reason reason) {
  using enum close_reason;
  if (reason == client_closed || reason == read_error || reason == write_error) return;
  std::string packet;
  if (phase_ == phase::connected && is_version_5()) {
    packet = mqtt::disconnect_packet(closing_code_.value_or(reason_code_of(reason)));
  } else if (phase_ < phase::connected) {
    const bool has_old_code =
        phase_ == phase::connecting && (is_refused_login(reason) || reason == storage_failure);
    if (closing_code_ || has_old_code || is_version_5())
      packet = mqtt::refusal_packet(version_, closing_code_.value_or(refusal_code_of(reason)));
  }
  if (packet.empty()) return;
  if (service_.state.rules.trace) owner_.trace("->>", mqtt::describe(packet));
  static_cast<void>(owner_.output().append_copy(as_bytes(packet)));
}

void mqtt_client::on_closing(close_reason reason, instant now) {
  service_.now = now;
  disarm();
  send_last_packet(reason);
  leave_connect_queue();
  // The input that a successor has cut off may end with DISCONNECT.
  if (is_replaced_ && has_unread_input()) drop_will();
  if (deferred_ != nullptr)
    service_.state.counts.input_discarded_bytes.add(deferred_->packets.size());
  if (will_ != nullptr && phase_ >= phase::connected &&
      (reason != close_reason::duplicate_client_id || is_version_5()))
    publish_will();
  if (session_ != nullptr) session_->end();
}

void mqtt_client::close(std::string_view why, close_reason reason) {
  if (why.empty()) return owner_.close(reason, service_.now);
  owner_.close_with({}, why, reason, service_.now);
}

void mqtt_client::refuse(mqtt::reason_code code, std::string_view why) {
  service_.state.counts.bad_connects.add();
  closing_code_ = code;
  close(why, close_reason::protocol_violation);
}

void mqtt_client::reject(std::string_view error, mqtt::reason_code code) {
  closing_code_ = code;
  service_.state.counts.mqtt_malformed_packets.add();
  close(error, close_reason::protocol_violation);
}

void mqtt_client::reject_size(std::size_t bytes, std::size_t limit) {
  service_.state.counts.payload_too_large.add();
  close("maximum payload exceeded: " + std::to_string(bytes) + " vs " + std::to_string(limit),
        close_reason::maximum_payload_exceeded);
}

void mqtt_client::report(std::string_view action, const mqtt::api_response& response) {
  service_.state.counts.mqtt_storage_errors.add();
  std::string text = "unable to ";
  text.append(action).append(" in account ").append(quoted(owner_.account().name));
  service_.state.events.on_client_error(owner_.identity(),
                                        text.append(": ").append(response.description));
}

std::size_t mqtt_client::subject_limit() const noexcept {
  return std::min<std::size_t>(service_.state.limits.max_control_line, mqtt::subject_bytes_max);
}

bool mqtt_client::read_topic(std::string_view topic, std::string& subject) {
  if (!mqtt::subject_of_topic(topic, subject)) {
    reject("invalid topic " + quoted(topic.substr(0, 128)) +
               ": it must be UTF-8 without wildcards or control characters, and not empty",
           mqtt::reason_code::invalid_topic);
  } else if (subject.size() > subject_limit()) {
    service_.state.counts.control_line_too_long.add();
    close("the topic exceeds max_control_line", close_reason::maximum_control_line_exceeded);
  }
  return owner_.is_open();
}

void mqtt_client::wait_for_workers(continuation next) {
  after_workers_ = std::move(next);
  owner_.on_ping(service_.now);
}

void mqtt_client::on_workers_caught_up(instant now) {
  service_.now = now;
  std::exchange(after_workers_, {})();
}

void mqtt_client::run_alone(continuation next) {
  gate_ = gate::closed;
  steps_.push_back({std::move(next)});
  run_steps();
}

void mqtt_client::run_steps() {
  while (owner_.is_open() && !steps_.empty() && steps_.front().requests == 0) {
    const continuation next = std::move(steps_.front().next);
    steps_.pop_front();
    if (next) next();
  }
  if (steps_.size() <= steps_max / 2) schedule_deferred();
}

}  // namespace wirebird::broker
