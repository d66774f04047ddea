#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/auth/permission.hh"
#include "dataplane/base/check.hh"
#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "dataplane/mqtt/retained_messages.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt {

namespace {

/// Changes with the user's configured password. It tells nothing without this server's secret.
std::string password_check_of(const mqtt_rules& rules, const auth::user* user) {
  constexpr std::size_t check_size = 12;
  const bool is_listed = user != nullptr && rules.users.contains(user->name);
  const auto found = rules.password_hashes.find(is_listed ? user->name : std::string());
  if (found == rules.password_hashes.end()) return {};
  return rules.short_hash(found->second + rules.wills->secret, check_size);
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
  session.publish_will(shared_from_this());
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

/// The text is a line of JSON, followed by the properties and the payload.
std::string last_will::seal(mqtt_client& client) {
  WIREBIRD_ASSERT(client.session != nullptr);
  const mqtt_store& store = client.session->store;
  mqtt::message sealed = content;
  sealed.subject = store.mapped(content.subject);
  const auth::permissions* const may = client.port->permissions();
  if (sealed.subject.empty() || client.port->is_reserved(content.subject) ||
      (may != nullptr && !auth::may_publish(*may, sealed.subject)))
    return {};
  client.publisher.note_retain(sealed);
  constexpr std::size_t later_lines_bytes = 128;  // the ID, the expiry and the publisher
  if (id_.empty() && content.flags.qos > 0 &&
      live_size(sealed) + later_lines_bytes <= store.message_bytes_max())
    id_ = unique_name(client.worker);
  protocol::json_object_writer out;
  add_members(out, "subject", sealed.subject, "flags", sealed.flags.bits(), "id", id_, "delay",
              delay_seconds_, "property_bytes", sealed.properties.size());
  // As in the header of the retained message.
  if (is_to_be_retained(sealed)) out.add("source", sealed.user);
  if (expiry_seconds_) out.add("expiry", *expiry_seconds_);
  if (const auto user = client.port->user())
    describe_user(out, store, *user);
  else
    out.add("anonymous", true);
  out.add("password_check", password_check_of(store.rules(), client.port->user().get()));
  // No other server may publish what the permissions of routes keep from it.
  is_shared_ =
      accounts::permits_imported(store.worker.rules.route.exports, nullptr, sealed.subject);
  return client.service.keys.seal(
      store, client.session->record.client_id,
      std::move(out).finish() + '\n' + sealed.properties + sealed.payload, is_shared_);
}

std::shared_ptr<last_will> last_will::restore(const mqtt_store& store,
                                              const session_record& record) {
  using protocol::json_member;
  const auto opened = store.service.keys.open(store, record);
  if (!opened) return nullptr;
  std::string_view body = opened->text;
  const std::string_view json = body.substr(0, body.find('\n'));
  body.remove_prefix(std::min(json.size() + 1, body.size()));
  auto will = std::make_shared<last_will>();
  mqtt::message& content = will->content;
  std::uint64_t flags = 0;
  std::uint64_t delay = 0;
  std::uint64_t property_bytes = 0;
  std::uint64_t expiry = UINT64_MAX;
  std::string password_check;
  const std::array wanted{json_member{"subject", &content.subject},
                          json_member{"password_check", &password_check},
                          json_member{"flags", &flags},
                          json_member{"id", &will->id_},
                          json_member{"delay", &delay},
                          json_member{"property_bytes", &property_bytes},
                          json_member{"source", &content.user},
                          json_member{"expiry", &expiry},
                          json_member{"anonymous", &will->is_anonymous_}};
  will->user_ = read_described_user(store, json);
  if (!protocol::read_json_object(json, wanted) || will->user_ == nullptr) return nullptr;
  content.flags = publish_flags::of(static_cast<unsigned>(flags));
  if (content.flags.qos > 2 || content.subject.size() > subject_bytes_max ||
      !protocol::is_well_formed(content.subject) ||
      (!opened->is_own && !accounts::permits_imported(store.worker.rules.route.imports,
                                                      store.account.definition(), content.subject)))
    return nullptr;
  content.properties = body.substr(0, property_bytes);
  content.payload = body.substr(content.properties.size());
  will->delay_seconds_ = static_cast<std::uint32_t>(delay);
  if (expiry <= UINT32_MAX) will->expiry_seconds_ = static_cast<std::uint32_t>(expiry);
  will->is_mapped_ = will->is_restored_ = true;
  will->is_foreign_ = !opened->is_own;
  will->refuse_ = [&worker = store.worker](std::string_view subject) {
    worker.counts.publishes_refused.add();
    worker.log("Publish Violation - Will from a stopped server, Subject " + worker.quote(subject));
  };
  // Another server may have another bcrypt hash for the same password.
  if (opened->is_own && !password_check.empty() &&
      password_check != password_check_of(store.rules(), will->user_.get()))
    will->refuse_(std::exchange(content.subject, {}));
  return will;
}

bool last_will::authorize(mqtt_store& store) {
  if (!std::exchange(is_mapped_, true)) content.subject = store.mapped(content.subject);
  if (content.subject.empty()) return false;
  if ((user_ != nullptr && user_->may && !auth::may_publish(*user_->may, content.subject)) ||
      (login_ != nullptr && !login_->may_publish(store, content.subject)) ||
      (is_restored_ && !described_user_may_publish(store, *user_, content.subject)) ||
      (is_anonymous_ && store.worker.rules.mqtt_login.required))
    refuse_(std::exchange(content.subject, {}));
  return !content.subject.empty();
}

void last_will::publish(mqtt_store& store, const response_handler& done) {
  if (!store.client().connect()) return done({api_error::no_responders, "the server has stopped"});
  if (!authorize(store)) return done({});
  const bool is_first = !std::exchange(was_published_, true);
  if (is_first && expiry_seconds_)
    content.properties.insert(0, expiry_line(*expiry_seconds_, store.worker.unix_ms()));
  const message_copies copies(store, content, id_);
  if (is_first) copies.publish(store.client(), {});
  // A successor has to wait for both writes, even if one of them fails.
  const auto outcome = std::make_shared<std::pair<int, api_response>>(1, api_response());
  const auto on_stored = [&worker = store.worker, outcome, done](const api_response& response) {
    if (response.failed()) {
      worker.counts.mqtt_storage_errors.add();
      outcome->second = {response.error, response.description};
    }
    if (--outcome->first == 0) done(outcome->second);
  };
  outcome->first += (is_to_be_retained(content) ? 1 : 0) + (content.flags.qos > 0 ? 1 : 0);
  if (is_to_be_retained(content)) retain(store, content, on_stored);
  if (content.flags.qos > 0) copies.store_all(on_stored);
  on_stored({});
}

}  // namespace wirebird::mqtt
