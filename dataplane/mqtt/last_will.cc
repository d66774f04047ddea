#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/auth/permission.hh"
#include "dataplane/base/check.hh"
#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "dataplane/mqtt/retained_messages.hh"
#include "protocol/json_reader.hh"
#include "protocol/rfc3339.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt {

namespace {

/// Marks the retained copy of a will, which is no sign of life.
constexpr std::string_view will_header = "Nmqtt-Will";

/// Without their `Z`, JetStream's times sort as texts.
bool is_stored_before(const stream_message& stored, std::uint64_t unix_ms) {
  const std::string limit = protocol::rfc3339_time(std::chrono::milliseconds(unix_ms));
  return stored.time.substr(0, stored.time.find('Z')) < limit.substr(0, limit.find('Z'));
}

/// Changes with the user's configured password. It tells nothing without this server's secret.
std::string password_check_of(const mqtt_rules& rules, const auth::user* user) {
  constexpr std::size_t check_size = 12;
  const auto found = user == nullptr ? rules.users.end() : rules.users.find(user->name);
  const std::string& hash =
      found == rules.users.end() ? rules.shared_password_hash : found->second.password_hash;
  return rules.short_hash(hash + rules.wills->secret, check_size);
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
  add_members(out, "origin", store.origin(), "began", store.worker.unix_ms());
  out.add("password_check", password_check_of(store.rules(), client.port->user().get()));
  // No other server may publish what the permissions of routes keep from it.
  is_shared_ =
      accounts::permits_imported(store.worker.rules.route.exports, nullptr, sealed.subject);
  return client.service.keys.seal(
      store, client.session->record.client_id,
      std::move(out).finish() + '\n' + sealed.properties + sealed.payload, is_shared_);
}

std::shared_ptr<last_will> last_will::restore(const mqtt_store& store, const session_record& record,
                                              bool is_late) {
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
  lost_connection lost;
  const std::array wanted{json_member{"subject", &content.subject},
                          json_member{"password_check", &password_check},
                          json_member{"origin", &lost.origin},
                          json_member{"began", &lost.began},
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
  if (is_late && content.flags.retains && is_to_be_retained(content)) {
    const std::uint64_t now = store.worker.unix_ms();
    const std::uint64_t started = store.rules().wills->started_at;
    const auto absence = std::min(now, static_cast<std::uint64_t>(server_loss_time / 1ms));
    lost.ended = lost.origin != store.origin() ? now - absence
                 : lost.began < started        ? started
                                               : now;
    will->lost_ = std::make_unique<lost_connection>(std::move(lost));
  }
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
  if (lost_ == nullptr) return write(store, {}, done);
  store.load_last(retained_stream, retained_stream.subject(content.subject),
                  [self = shared_from_this(), &store, done](const api_response& found) {
                    found.is_outage() ? done(found) : self->on_retained_value(store, found, done);
                  });
}

void last_will::on_retained_value(mqtt_store& store, const api_response& found,
                                  const response_handler& done) {
  // After a power cut, the clock may be far behind, so that an old value seems to be a new one.
  constexpr std::uint64_t clock_difference_ms = 5000;
  const stream_message& stored = found.message;
  const auto value = read_retained(stored);
  if (value && value->user == content.user && header_value(stored.headers, will_header).empty() &&
      !is_stored_before(stored, value->origin == lost_->origin ? lost_->ended : lost_->began) &&
      is_stored_before(stored, store.worker.unix_ms() + clock_difference_ms)) {
    if (!was_published_) return done({});
    // The value has come between the last attempt's load and its will, so subscribers need it
    // again.
    const message_copies copies(store, *value);
    copies.publish(store.client(), {});
    return value->flags.qos > 0 ? copies.store_all(done) : done({});
  }
  if (lost_->attempts_left == 0) return write(store, {}, done);
  --lost_->attempts_left;
  write(store,
        std::string(expected_sequence_header) + ":" + std::to_string(stored.sequence) + "\r\n",
        [self = shared_from_this(), &store, done](const api_response& outcome) {
          outcome.is_conflict() ? self->publish(store, done) : done(outcome);
        });
}

void last_will::write(mqtt_store& store, const std::string& condition,
                      const response_handler& done) {
  const bool is_first = !std::exchange(was_published_, true);
  if (is_first && expiry_seconds_)
    content.properties.insert(0, expiry_line(*expiry_seconds_, store.worker.unix_ms()));
  const message_copies copies(store, content, id_);
  if (is_first) copies.publish(store.client(), {});
  // A successor has to wait for both writes, even if one of them fails.
  const auto outcome = std::make_shared<std::pair<int, api_response>>(1, api_response());
  const auto on_stored = [&worker = store.worker, outcome, done](const api_response& response) {
    if (response.failed()) {
      if (!response.is_conflict()) worker.counts.mqtt_storage_errors.add();
      outcome->second = {response.error, response.description};
    }
    if (--outcome->first == 0) done(outcome->second);
  };
  outcome->first += (is_to_be_retained(content) ? 1 : 0) + (content.flags.qos > 0 ? 1 : 0);
  if (is_to_be_retained(content)) {
    constexpr std::size_t header_bytes = 512;  // beside the topic and the user
    mqtt::message value = content;
    if (live_size(value) + value.subject.size() + value.user.size() + header_bytes <=
        store.message_bytes_max())
      value.properties.insert(0, std::string(will_header) + ":1\r\n" + condition);
    retain(store, std::move(value), on_stored);
  }
  if (content.flags.qos > 0) copies.store_all(on_stored);
  on_stored({});
}

}  // namespace wirebird::mqtt
