#include "dataplane/mqtt/mqtt_client.hh"

#include "dataplane/mqtt/suspended_filters.hh"

#include <algorithm>
#include <vector>

namespace wirebird::mqtt {

namespace {

reason_code reason_code_of(close_reason reason) noexcept {
  using enum close_reason;
  using code = reason_code;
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
    case maximum_user_connections_exceeded:
    case maximum_subscriptions_exceeded: return code::quota_exceeded;
    default:
      return broker::is_refused_login(reason) ? code::not_authorized : code::unspecified_error;
  }
}

/// Some reason codes are valid only in DISCONNECT.
reason_code refusal_code_of(close_reason reason) noexcept {
  using enum reason_code;
  if (broker::is_refused_login(reason)) return not_authorized;
  switch (const reason_code code = reason_code_of(reason)) {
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

client_part::client_part(mqtt_client& of) noexcept
    : client_(of), port_(*of.port), worker_(of.worker) {}

void mqtt_client::parse(const slice& piece, std::string_view& input) {
  last_read_ = worker.now;
  reader.parse(piece, input);
  port->end_batch();
}

void mqtt_client::process_packet(const fixed_header& header, std::string_view& input) {
  using type = packet_type;
  if (is_stopped_ && (header.type == type::publish || header.type == type::pubrel)) {
    worker.counts.input_discarded_bytes.add(header.packet_size());
    return input.remove_prefix(header.packet_size());
  }
  if (header.type == type::publish) return publisher.on_publish(header, input);
  port->end_batch();
  const std::string_view body = input.substr(header.size, header.body_size);
  input.remove_prefix(header.packet_size());
  switch (header.type) {
    case type::connect: return on_connect(read_connect(body));
    case type::subscribe:
    case type::unsubscribe: return on_filters(header.type, body, input);
    case type::disconnect: return on_disconnect(body);
    case type::auth:
      return reject("AUTH without an authentication method", reason_code::protocol_error);
    case type::pingreq: return wait_for_workers([this] { answers.answer_ping(); });
    default: return on_acknowledgement(header.type, body, input);
  }
}

void mqtt_client::on_acknowledgement(packet_type type, std::string_view body,
                                     std::string_view& rest) {
  const std::uint16_t id = read_packet_id(body);
  if (id == 0) return reject("packet identifier cannot be 0");
  if (is_version_5() && !session->deliveries.may_be_answered(id, type))
    return reject("the acknowledgement does not match the QoS of its message",
                  reason_code::protocol_error);
  if (body.size() > 2) {
    const auto [code, properties] = read_outcome(body.substr(2), type);
    if (!properties.error.empty()) return reject(properties.error, properties.error_code);
    // No PUBREL follows a refusal.
    if (type == packet_type::pubrec && code >= reason_code::unspecified_error)
      type = packet_type::puback;
  }
  if (type != packet_type::pubrel) return session->deliveries.on_acknowledged(type, id);
  std::vector<std::uint16_t> ids{id};
  while (!rest.empty() && ids.size() < answer_queue::steps_max && !worker.rules.trace) {
    const fixed_header next = read_fixed_header(rest, level_);
    if (next.size == 0 || next.type != type || next.packet_size() > rest.size()) break;
    // Some clients send the reason code for success, and an empty list of properties.
    const std::string_view next_body = rest.substr(next.size, next.body_size);
    if (next_body.size() > 4 || next_body.find_first_not_of('\0', 2) != next_body.npos) break;
    const std::uint16_t next_id = read_packet_id(next_body);
    if (next_id == 0 || std::ranges::contains(ids, next_id)) break;
    ids.push_back(next_id);
    rest.remove_prefix(next.packet_size());
  }
  answers.run_alone([this, ids = std::move(ids)] { publisher.release(ids); });
}

void mqtt_client::on_connect(const connect_packet& packet) {
  using enum reason_code;
  level_ = packet.level;
  if (!packet.error.empty())
    return packet.error_code > protocol_error ? refuse(packet.error_code, packet.error)
                                              : reject(packet.error, packet.error_code);
  if (packet.properties.has_authentication_method)
    return refuse(bad_authentication_method,
                  "authentication methods are not supported: use a user name and a password");
  if (subject_of_client_id(packet.client_id).size() > subject_limit())
    return refuse(invalid_client_id, "the client ID exceeds max_control_line");
  starts_clean_ = packet.is_clean;
  is_bridge = packet.is_bridge;
  has_assigned_id_ = packet.client_id.empty();
  session_expiry_ = packet.is_clean ? 0 : never_expires;
  if (is_version_5()) {
    session_expiry_ = packet.properties.session_expiry.value_or(0);
    packet_bytes_max = packet.properties.maximum_packet_size;
    receive_maximum = packet.properties.receive_maximum;
  }
  if (packet.will) will_ = last_will::read(*this, packet);
  if (!port->is_open()) return;
  phase_ = phase::connecting;
  silence_max_ = packet.keep_alive_seconds * 1500ms;
  if (packet.keep_alive_seconds == 0) port->enable_keepalive();
  const std::string name = has_assigned_id_ ? unique_name(worker) : std::string(packet.client_id);
  if (!has_assigned_id_) {
    // With the credentials in the key, a failing login delays no device.
    const std::string key = ((name + '\0').append(packet.user) + '\0').append(packet.password);
    connects_ = worker.rules.mqtt->connects;
    ticket_ = connects_->enter(static_cast<std::uint32_t>(std::hash<std::string>()(key)));
  }
  port->log_in(name, packet.user, packet.password);
}

void mqtt_client::on_login() {
  if (!port->is_open()) return;
  if (will_ != nullptr) {
    constexpr std::size_t later_lines_bytes = 64;  // the expiry and the publisher
    const std::size_t size = live_size(will_->content) + (is_version_5() ? later_lines_bytes : 0);
    if (size > port->max_payload()) return reject_size(size, port->max_payload());
    if (!publisher.permits_response_topic(will_->content))
      return refuse(reason_code::not_authorized, "the response topic of the will is reserved");
  }
  port->pause();
  session = std::make_shared<mqtt_session>(service.store_of(port->account()), this,
                                           port->credentials().name, session_expiry_);
  if (will_ != nullptr) session->store_will(will_->seal(*this));
  session->open(starts_clean_);
}

void mqtt_client::on_permissions_changed() {
  if (session == nullptr) return;
  session->groups.update_announcements();
  session->soon([this] {
    if (will_ != nullptr)
      if (std::string sealed = will_->seal(*this); sealed.empty() != session->record.will.empty())
        session->store_will(std::move(sealed));
    suspend_or_resume_filters(*session);
  });
}

void mqtt_client::accept(bool has_session) {
  if (!awaits_connack()) return;
  if (service.is_stopping && has_open_will()) return close(close_reason::server_shutdown);
  phase_ = phase::connected;
  if (silence_max_ != duration::zero()) worker.timers.arm(*this, worker.now + silence_max_);
  if (!is_version_5()) return send(connack_packet(level_, has_session, {}));
  constexpr std::uint32_t header_bytes = 128;  // `max_payload` includes those of the server
  const auto payload_max = static_cast<std::uint32_t>(port->max_payload());
  server_limits limits{has_assigned_id_ ? port->credentials().name : std::string_view(),
                       payload_max - std::min(payload_max / 2, header_bytes), topic_aliases_max,
                       worker.rules.mqtt->rejects_qos2};
  if (connack_packet(level_, has_session, limits).size() > packet_bytes_max)
    limits.maximum_packet_size = limits.topic_alias_maximum = 0;
  send(connack_packet(level_, has_session, limits));
}

/// Consecutive packets of one type share their requests to JetStream.
void mqtt_client::on_filters(packet_type type, std::string_view body, std::string_view& rest) {
  std::vector<filter_packet> packets{read_filters(type, body, level_)};
  if (!packets.front().error.empty())
    return reject(packets.front().error, packets.front().error_code);
  for (std::size_t bytes = body.size();
       !rest.empty() && packets.size() < answer_queue::steps_max && !worker.rules.trace;) {
    const fixed_header next = read_fixed_header(rest, level_);
    bytes += next.body_size;
    if (next.size == 0 || next.type != type || next.packet_size() > rest.size() ||
        bytes > filters_bytes_max)
      break;
    filter_packet packet = read_filters(type, rest.substr(next.size, next.body_size), level_);
    if (!packet.error.empty()) break;
    packets.push_back(std::move(packet));
    rest.remove_prefix(next.packet_size());
  }
  if (is_bridge)
    for (filter_packet& packet : packets)
      for (topic_filter& filter : packet.filters)
        filter.options = {.is_no_local = !is_shared(filter.subject), .keeps_retain = true};
  if (type == packet_type::subscribe)
    return answers.run_alone([this, packets] { session->subscribe(packets); });
  // What other workers have sent by now is still delivered.
  answers.run_alone(
      [this, packets] { wait_for_workers([this, packets] { session->unsubscribe(packets); }); });
}

void mqtt_client::on_disconnect(std::string_view body) {
  const auto [code, properties] = read_outcome(body, packet_type::disconnect);
  if (!properties.error.empty()) return reject(properties.error, properties.error_code);
  if (session_expiry_ == 0 && properties.session_expiry.value_or(0) != 0)
    return reject("DISCONNECT cannot extend a session whose expiry interval is 0",
                  reason_code::protocol_error);
  if (properties.session_expiry) session->set_expiry(*properties.session_expiry);
  if (code == reason_code::success) drop_will();
  phase_ = phase::disconnected;
  session->consumers.stop_listening();
  if (session->deliveries.has_open_messages()) session->save_ledger();
  // Reading goes on, so that the end of TLS or WebSocket does not count as discarded input.
  const auto finish = [this] { session->soon([this] { close(close_reason::client_closed); }); };
  answers.add([this, finish] { session->when_saved(finish); });
  answers.run();
}

void mqtt_client::wait_for_workers(continuation next) {
  after_workers_ = std::move(next);
  port->wait_for_workers();
}

void mqtt_client::resume_reading() {
  last_read_ = worker.now;
  port->resume();
}

void mqtt_client::on_timer(instant now) {
  // Its packets may have stayed unread.
  if (!port->may_read() || has_ended() || worker.was_stalled_at(deadline())) last_read_ = now;
  if (now < last_read_ + silence_max_) return worker.timers.arm(*this, last_read_ + silence_max_);
  port->close_as_stale();
}

void mqtt_client::report(std::string_view action, const api_response& response) {
  worker.counts.mqtt_storage_errors.add();
  port->log_error("unable to " + std::string(action) + " in account " +
                  worker.quote(session->store.account.name()) + ": " + response.description);
}

void mqtt_client::close(close_reason reason, std::string_view why,
                        std::optional<reason_code> code) {
  closing_code_ = code;
  port->close(reason, why);
}

void mqtt_client::refuse(reason_code code, std::string_view why) {
  worker.counts.bad_connects.add();
  close(close_reason::protocol_violation, why, code);
}

void mqtt_client::reject(std::string_view error, reason_code code) {
  worker.counts.mqtt_malformed_packets.add();
  close(close_reason::protocol_violation, error, code);
}

void mqtt_client::reject_size(std::size_t bytes, std::size_t limit) {
  worker.counts.payload_too_large.add();
  close(close_reason::maximum_payload_exceeded,
        "maximum payload exceeded: " + std::to_string(bytes) + " vs " + std::to_string(limit));
}

void mqtt_client::mute() {
  if (!std::exchange(is_mute_, true)) port->close_after_input(close_reason::storage_failure, {});
}

void mqtt_client::give_way(duration limit) {
  const bool is_first = !std::exchange(is_replaced_, true);
  const auto reason = has_ended() ? close_reason::client_closed : close_reason::duplicate_client_id;
  if (is_first && !has_ended())
    port->log_error("Closing because another connection has started with the same client ID");
  if (limit <= duration::zero()) return close(reason);
  if (is_first) port->close_after_input(reason, limit);
}

void mqtt_client::stop_jobs() {
  if (session == nullptr) return;
  has_stopped_jobs_ = true;
  session->soon([this] { session->groups.stop_deliveries(); });
}

void mqtt_client::drop_will() {
  if (std::exchange(will_, {}) != nullptr && session != nullptr) session->store_will({});
}

bool mqtt_client::release_will_for_shutdown() {
  if (is_stopped_) return session->is_finishing_will();
  if (awaits_connack() || !has_open_will()) return false;
  if (will_->delay_in(session->record) > 0s && !session->record.will.empty() &&
      service.keys.outlasts_stop(will_->is_shared())) {
    close(close_reason::server_shutdown);
    return true;
  }
  is_stopped_ = true;
  std::exchange(will_, {})->release(*this, false);
  return true;
}

void mqtt_client::send_last_packet(close_reason reason) {
  using enum close_reason;
  if (reason == client_closed || reason == read_error || reason == write_error) return;
  const bool has_old_code = phase_ == phase::connecting &&
                            (broker::is_refused_login(reason) || reason == storage_failure ||
                             reason == maximum_user_connections_exceeded);
  std::string packet;
  if (phase_ == phase::connected && is_version_5())
    packet = disconnect_packet(closing_code_.value_or(reason_code_of(reason)));
  else if (awaits_connack() && (closing_code_ || has_old_code || is_version_5()))
    packet = refusal_packet(level_, closing_code_.value_or(refusal_code_of(reason)));
  if (!packet.empty()) port->send_last(packet);
}

void mqtt_client::on_closing(close_reason reason, instant now) {
  worker.now = now;
  disarm();
  send_last_packet(reason);
  leave_connect_queue();
  // If the device has closed the connection, the input that a successor has cut off may end with
  // DISCONNECT.
  const bool was_open = reason == close_reason::duplicate_client_id && !has_ended();
  if (awaits_connack() || (is_replaced_ && !was_open && reader.has_unread_input())) drop_will();
  worker.counts.input_discarded_bytes.add(reader.deferred_bytes());
  if (will_ != nullptr) std::exchange(will_, {})->release(*this, true);
  if (session != nullptr) session->end();
}

}  // namespace wirebird::mqtt
