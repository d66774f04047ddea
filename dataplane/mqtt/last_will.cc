#include "dataplane/auth/permission.hh"
#include "dataplane/base/check.hh"
#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "dataplane/mqtt/retained_messages.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt {

namespace {

/// returns: the handler for a write of the will, which a shutdown waits for.
response_handler await_will(worker_services& worker, mqtt_session* session) {
  // A session that has ended makes the shutdown wait anyway.
  const std::size_t holds = session == nullptr || session->client() != nullptr ? 1 : 0;
  worker.shutdown_holds += holds;
  const auto on_stored = [&worker, holds](const api_response& response) {
    if (response.failed()) worker.counts.mqtt_storage_errors.add();
    worker.shutdown_holds -= holds;
  };
  return session == nullptr ? response_handler(on_stored) : session->before_successor(on_stored);
}

}  // namespace

std::shared_ptr<last_will> last_will::read(mqtt_client& client, const connect_packet& packet) {
  const publish_packet& given = *packet.will;
  auto will = std::make_shared<last_will>();
  will->content = {{}, std::string(given.payload), given.flags, std::string(packet.user)};
  if (given.flags.qos == 2 && client.worker.rules.mqtt->rejects_qos2) {
    client.refuse(reason_code::qos_not_supported, "server does not accept QoS2 for Will messages");
  } else if (client.is_version_5()) {
    const auto properties = read_properties(given.properties, property_place::will);
    if (client.publisher.read_lines(properties, will->content.properties) &&
        will->content.properties.size() > property_lines_bytes_max)
      client.reject("the properties of the will exceed 32 KiB as headers",
                    reason_code::packet_too_large);
    will->delay_seconds_ = properties.will_delay;
    will->expiry_seconds_ = properties.message_expiry;
  }
  if (client.port->is_open() && client.publisher.read_topic(given.topic, will->content.subject) &&
      will->delay_seconds_ > 0)
    will->login_ = std::make_unique<departed_login>(*client.port, packet);
  return will;
}

void last_will::release(mqtt_client& client, bool may_delay) {
  WIREBIRD_ASSERT(client.session != nullptr);
  mqtt_session& session = *client.session;
  refuse_ = client.port->later_refusal();
  if (client.port->is_reserved(content.subject)) return refuse_(content.subject);
  if (client.is_version_5()) content.properties.append(client.publisher.publisher_line());
  client.publisher.note_retain(content);
  user_ = client.port->user();
  const std::chrono::seconds delay = delay_in(session.record);
  if (!may_delay || delay == 0s) login_.reset();
  if (login_ != nullptr) {
    login_->user = user_;
    if (reserve_memory(session.store, login_->bytes() + session.record.client_id.size()))
      return session.delay_will(
          {shared_from_this(),
           std::min<instant>(client.worker.now + delay, login_->end(session.store.account))});
  }
  client.worker.soon(session.before_successor(
      [self = shared_from_this(), &session] { self->publish(session.store, &session); }));
}

bool last_will::reserve_memory(const mqtt_store& store, std::size_t more_bytes) {
  constexpr std::size_t overhead_bytes = 1024;
  const std::size_t bytes = overhead_bytes + more_bytes + content.user.size() +
                            content.subject.size() + content.properties.size() +
                            content.payload.size();
  // Beyond half of the heap, the connected devices of all accounts would be restricted.
  const worker_services& worker = store.worker;
  if (!worker.may_take(worker.rules.heap_bytes_max / 2 + store.account.charged_bytes(), bytes))
    return false;
  store.account.charge(charge_, bytes);
  return true;
}

protocol::json_object_writer last_will::describe(const mqtt_store& store) const {
  protocol::json_object_writer out;
  add_members(out, "qos", unsigned{content.flags.qos}, "retain", content.flags.retains);
  // As in the header of the retained message.
  if (is_to_be_retained(content)) out.add("source", content.user);
  if (expiry_seconds_) out.add("expiry", *expiry_seconds_);
  if (user_ != nullptr) describe_user(out, store, *user_);
  return out;
}

std::shared_ptr<last_will> last_will::adopt(mqtt_store& store, const internal_message& received,
                                            std::string_view description) {
  using protocol::json_member;
  auto will = std::make_shared<last_will>();
  mqtt::message& content = will->content;
  content = {std::string(received.subject), std::string(received.payload)};
  if (const std::size_t frame = header_writer().finish().size(); received.headers.size() > frame)
    content.properties = received.headers.substr(frame - 2, received.headers.size() - frame);
  std::uint64_t qos = 0;
  std::uint64_t expiry = UINT64_MAX;
  const std::array wanted{json_member{"qos", &qos}, json_member{"retain", &content.flags.retains},
                          json_member{"source", &content.user}, json_member{"expiry", &expiry}};
  will->user_ = read_described_user(store, description);
  if (!protocol::read_json_object(description, wanted) || qos > 2 || will->user_ == nullptr ||
      content.subject.size() > subject_bytes_max || !protocol::is_well_formed(content.subject) ||
      !described_user_may_publish(store, *will->user_, content.subject) ||
      !will->reserve_memory(store, description.size()))
    return nullptr;
  content.flags.qos = static_cast<std::uint8_t>(qos);
  if (expiry <= UINT32_MAX) will->expiry_seconds_ = static_cast<std::uint32_t>(expiry);
  will->is_mapped_ = will->is_adopted_ = true;
  will->refuse_ = [&worker = store.worker](std::string_view subject) {
    worker.counts.publishes_refused.add();
    worker.log("Publish Violation - Will from a stopped server, Subject " + worker.quote(subject));
  };
  return will;
}

bool last_will::authorize(mqtt_store& store) {
  if (!std::exchange(is_mapped_, true)) content.subject = store.mapped(content.subject);
  if (content.subject.empty()) return false;
  if ((user_ != nullptr && user_->may && !auth::may_publish(*user_->may, content.subject)) ||
      (login_ != nullptr && !login_->may_publish(store, content.subject)) ||
      (is_adopted_ && !described_user_may_publish(store, *user_, content.subject)))
    refuse_(std::exchange(content.subject, {}));
  return !content.subject.empty();
}

void last_will::publish(mqtt_store& store, mqtt_session* session) {
  if (!store.client().connect() || !authorize(store)) return;
  if (expiry_seconds_)
    content.properties.insert(0, expiry_line(*expiry_seconds_, store.worker.unix_ms()));
  const message_copies copies(store, content);
  copies.publish(store.client(), {});
  if (is_to_be_retained(content)) retain(store, content, await_will(store.worker, session));
  if (content.flags.qos > 0) copies.store_all(await_will(store.worker, session));
}

}  // namespace wirebird::mqtt
