#include "dataplane/auth/permission.hh"
#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "dataplane/mqtt/retained_messages.hh"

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
  mqtt_session& session = *client.session;
  refuse_ = client.port->later_refusal();
  if (client.port->is_reserved(content.subject)) return refuse_(content.subject);
  if (client.is_version_5()) content.properties.append(client.publisher.publisher_line());
  client.publisher.note_retain(content);
  user_ = client.port->user();
  const std::chrono::seconds delay(std::min(delay_seconds_, session.record.expiry_seconds));
  if (!may_delay || delay == 0s) login_.reset();
  if (login_ != nullptr) {
    constexpr std::size_t overhead_bytes = 1024;
    login_->user = user_;
    const std::size_t bytes = overhead_bytes + login_->bytes() + session.record.client_id.size() +
                              content.user.size() + content.subject.size() +
                              content.properties.size() + content.payload.size();
    // Beyond half of the heap, the connected devices of all accounts would be restricted.
    const broker::account_port& account = session.store.account;
    const worker_services& worker = client.worker;
    if (worker.may_take(worker.rules.heap_bytes_max / 2 + account.charged_bytes(), bytes)) {
      account.charge(charge_, bytes);
      return session.delay_will(
          {[self = shared_from_this(), &store = session.store] { self->publish(store, nullptr); },
           std::min<instant>(worker.now + delay, login_->end(account))});
    }
  }
  client.worker.soon(session.before_successor(
      [self = shared_from_this(), &session] { self->publish(session.store, &session); }));
}

void last_will::publish(mqtt_store& store, mqtt_session* session) {
  if (!store.client().connect()) return;
  content.subject = store.mapped(content.subject);
  if (content.subject.empty()) return;
  if ((user_ != nullptr && user_->may && !auth::may_publish(*user_->may, content.subject)) ||
      (login_ != nullptr && !login_->may_publish(store, content.subject)))
    return refuse_(content.subject);
  if (expiry_seconds_)
    content.properties.insert(0, expiry_line(*expiry_seconds_, store.worker.unix_ms()));
  const message_copies copies(store, content);
  copies.publish(store.client(), {});
  if (is_to_be_retained(content)) retain(store, content, await_will(store.worker, session));
  if (content.flags.qos > 0) copies.store_all(await_will(store.worker, session));
}

}  // namespace wirebird::mqtt
