// The will of an MQTT client. The client may be gone by the time that a fan-out can begin, so its
// store publishes the will.
#include "dataplane/broker/client/quoted.hh"
#include "dataplane/broker/mqtt/import_copies.hh"
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/retained_messages.hh"

namespace wirebird::broker {

namespace {

struct last_will {
  /// `session`: its successor waits until the will is stored; null for a delayed will.
  void publish(mqtt_session* session) const {
    client_session* const from = store->session();
    mqtt::message will = message;
    will.subject =
        from == nullptr ? std::string() : service->mapped(store->account(), will.subject);
    if (will.subject.empty()) return;
    if ((user != nullptr && user->may && !auth::may_publish(*user->may, will.subject)) ||
        (login != nullptr && !login->may_publish(*service, store->account(), will.subject)))
      return refuse(will.subject);
    if (expiry) will.properties.insert(0, mqtt::expiry_line(*expiry, service->unix_ms()));
    std::optional<import_copies> copies;
    if (will.flags.qos > 0) copies.emplace(*service, store->account(), will);
    service->publish(*from, will, {}, copies ? copies->live_line() : std::string_view());
    if (is_to_be_retained(will)) retain(*store, will, await(session));
    if (copies) copies->store_with_own(*store, will, await(session));
  }

  [[nodiscard]] response_handler await(mqtt_session* session) const {
    client_state& state = service->state;
    // A shutdown waits for the will. A session that has ended makes it wait anyway.
    const std::size_t drains = session == nullptr || session->client() != nullptr ? 1 : 0;
    state.input_drains += drains;
    const auto on_stored = [&state, drains](const mqtt::api_response& response) {
      if (response.failed()) state.counts.mqtt_storage_errors.add();
      state.input_drains -= drains;
    };
    return session == nullptr ? response_handler(on_stored) : session->before_successor(on_stored);
  }

  mqtt_service* service;
  mqtt_store* store;
  mqtt::message message;  ///< before any mapping
  std::function<void(std::string_view subject)> refuse;
  std::shared_ptr<const auth::user> user{};
  std::optional<std::uint32_t> expiry{};
  std::shared_ptr<departed_login> login{};  ///< null unless the will is delayed
};

}  // namespace

bool mqtt_client::read_will(const mqtt::connect_packet& packet) {
  const mqtt::publish_packet& will = *packet.will;
  if (will.flags.qos == 2 && service_.rules().rejects_qos2) {
    refuse(mqtt::reason_code::qos_not_supported, "server does not accept QoS2 for Will messages");
    return false;
  }
  will_ = std::make_unique<mqtt::message>(
      mqtt::message{{}, std::string(will.payload), will.flags, std::string(packet.user)});
  if (is_version_5()) {
    const auto properties = mqtt::read_properties(will.properties, mqtt::property_place::will);
    if (!read_lines(properties, will_->properties)) return false;
    if (will_->properties.size() > mqtt::property_lines_bytes_max) {
      reject("the properties of the will exceed 32 KiB as headers",
             mqtt::reason_code::packet_too_large);
      return false;
    }
    v5_->will_delay = properties.will_delay;
    v5_->will_expiry = properties.message_expiry;
  }
  return read_topic(will.topic, will_->subject);
}

void mqtt_client::keep_login_for_will() {
  v5_->will_login = std::make_shared<departed_login>();
  auth::login_question& question = v5_->will_login->question;
  question.kind = owner_.terms_.is_websocket ? auth::mqtt_websocket : auth::mqtt;
  add_credentials(question, *owner_.connect_);
  const stream::tls_facts* const tls = owner_.connection_->tls();
  if (tls == nullptr || tls->peer == nullptr) return;
  question.certificate = {tls->peer->names(), tls->peer->subject};
  v5_->will_login->certificate.emplace().key_digest = tls->peer->key_digest;
}

bool mqtt_client::publish_retained_will() {
  if (awaits_connack() || !has_retained_will()) return false;
  is_stopped_ = true;
  if (is_version_5()) v5_->will_delay = 0;
  publish_will();
  drop_will();
  return true;
}

void mqtt_client::publish_will() {
  const auto refuse_will = [&state = service_.state, client = owner_.identity(),
                            name = owner_.connect_->name,
                            user = user_text(owner_.login_.get())](std::string_view subject) {
    client_identity gone{client.id, client.remote, name, {}, {}, client.link, client.is_websocket};
    gone.is_mqtt = true;
    state.counts.publishes_refused.add();
    state.events.on_refusal(gone, "Publish Violation - " + user + ", Subject " + quoted(subject));
  };
  if (owner_.is_reserved(will_->subject)) return refuse_will(will_->subject);
  if (is_version_5()) will_->properties.append(publisher_line());
  note_retain(*will_);
  last_will will{&service_, &session_->store(), std::move(*will_), refuse_will};
  if (owner_.login_ != nullptr) will.user = owner_.login_->shared_user();
  if (is_version_5()) will.expiry = v5_->will_expiry;
  if (is_version_5() && v5_->will_delay > 0 && session_->expiry_seconds() > 0) {
    will.login = std::move(v5_->will_login);
    will.login->user = will.user;
    const std::chrono::seconds delay(std::min(v5_->will_delay, session_->expiry_seconds()));
    constexpr std::size_t overhead_bytes = 1024;
    const mqtt::message& kept = will.message;
    const std::size_t bytes = overhead_bytes + will.login->bytes() + owner_.connect_->name.size() +
                              kept.user.size() + kept.subject.size() + kept.properties.size() +
                              kept.payload.size();
    const client_state& state = service_.state;
    // Beyond half of the heap, the connected devices of all accounts would be restricted.
    if (heap_rules::fits(state.rules.heap_bytes_max / 2, heap_bytes(),
                         state.tenants.charged_heap_bytes(owner_.account()), bytes)) {
      const auto charge = std::make_shared<heap_charge>();
      charge->set(owner_.account().record, bytes);
      return session_->delay_will(
          {[will, charge] { will.publish(nullptr); },
           std::min<instant>(service_.now + delay, will.login->end(owner_.account()))});
    }
  }
  service_.soon(
      session_->before_successor([will, session = session_.get()] { will.publish(session); }));
}

}  // namespace wirebird::broker
