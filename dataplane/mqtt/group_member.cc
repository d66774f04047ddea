#include "dataplane/mqtt/group_member.hh"

#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

/// So many members have to hang before their windows fill the `max_ack_pending` of the group.
constexpr std::size_t windows_per_group = 16;
constexpr duration pass_on_interval = 10ms;

/// A member with room announces the ID of its store and its listener below this subject.
std::string idle_prefix(const shared_group& group) {
  return std::string(reply_root) + group.hash() + ".";
}

}  // namespace

group_member::group_member(mqtt_session& session, const std::string& sid)
    : session_part(session), group(store_, sid), consumer_(group.consumer()) {}

shared_group::member group_member::description() const {
  return {session_.groups.uses_consumer(group.sid()) ? session_.hash : std::string(),
          client_->subscriber.denied_subjects(queue_of(group.sid()))};
}

void group_member::start() {
  if (listener_ != 0) return;
  listener_ = store_.listen(
      group.deliver_subject(),
      [this](const auto& each, auto tag) { shared_from_this()->on_message(each, tag.empty()); },
      shared_group::queue);
  session_.deliveries.members[consumer_] = this;
  serve();
}

void group_member::stop() {
  if (listener_ != 0) store_.stop_listening(std::exchange(listener_, 0));
  session_.deliveries.members.erase(consumer_);
  set_idle(false);
  update_announcement();
  while (!waiting.empty())
    if (const auto next = take()) return_to_group(store_, next->message.reply);
}

void group_member::update_announcement() {
  const bool takes_all =
      client_ != nullptr && client_->takes_messages() && session_.groups.has_joined(group.sid()) &&
      client_->port->may_receive_all(group.sid()) && client_->subscriber.may_use_consumers();
  if (takes_all == (consumer_announcement_ != 0)) return;
  if (!takes_all) return store_.stop_listening(std::exchange(consumer_announcement_, 0));
  consumer_announcement_ = store_.groups.announce_consumer(group);
}

void group_member::set_idle(bool is_idle) {
  if (is_idle == (idle_announcement_ != 0)) return;
  if (!is_idle) return store_.stop_listening(std::exchange(idle_announcement_, 0));
  idle_announcement_ =
      store_.announce(idle_prefix(group) + "idle", store_.id() + "." + std::to_string(listener_));
}

std::vector<std::string> group_member::idle_members() const {
  std::vector<std::string> addresses = store_.announced(idle_prefix(group), "idle");
  std::erase(addresses, store_.id() + "." + std::to_string(listener_));
  return addresses;
}

void group_member::pass_to(const std::vector<std::string>& idle, const internal_message& message) {
  const std::string_view next = idle[turn_++ % idle.size()];
  const std::size_t dot = next.find('.');
  store_.post({next.substr(0, dot), stored_envelope, next.substr(dot + 1)}, message);
}

bool group_member::has_room() const {
  if (listener_ == 0) return false;
  // Without acknowledgements, only the output of the client can slow a backlog down.
  if (session_.granted_qos(group.sid()) == 0)
    return client_->port->output_bytes() <= worker_.rules.max_pending / 4;
  const auto window = std::max<std::size_t>(store_.rules().max_ack_pending / windows_per_group, 1);
  return session_.deliveries.ledger.count_of(consumer_) <
         std::min<std::size_t>(window, client_->receive_maximum);
}

bool group_member::admits(const internal_message& message) {
  const std::string& sid = group.sid();
  const std::string_view subject = message.subject.substr(message_stream.prefix.size());
  // Only a subscription that was granted QoS 0 may be served without acknowledgements.
  if (!client_->takes_messages() || !client_->port->is_subscribed(sid) ||
      (session_.granted_qos(sid) != 0 &&
       !(session_.groups.has_joined(sid) && client_->subscriber.may_use_consumers()))) {
    stop();
    return_to_group(store_, message.reply);
  } else if (qos_in(message.headers) == 0 || is_hidden_from(sid, subject) ||
             !is_valid_text(subject)) {
    store_.send({message.reply});
  } else if (!client_->subscriber.may_receive(sid, subject)) {
    set_idle(false);  // the other members would pass it their whole backlog
    group.decline(description(), message);
  } else {
    return true;
  }
  return false;
}

void group_member::on_message(const internal_message& message, bool is_pushed) {
  const auto info = read_ack_subject(message.reply);
  if (!info || !message.subject.starts_with(message_stream.prefix) || !admits(message)) return;
  // No live copy follows a message of a backlog, so it counts like a redelivery.
  const bool is_old = info->deliveries > 1 || info->time / 1'000'000 + 2000 < worker_.unix_ms();
  const copy_event event = is_old ? copy_event::redelivered : copy_event::delivered;
  const std::string_view subject = message.subject.substr(message_stream.prefix.size());
  if (is_pushed)
    store_.groups.broadcast(group.hash(), copy_receipt::of(event, {subject, message.payload}));
  const bool is_repeat = session_.deliveries.ledger.id_of(consumer_, info->sequence) != 0;
  const bool fits = waiting.empty() && has_room();
  const bool may_wait = waiting_bytes_.bytes() < worker_.rules.max_pending &&
                        session_.deliveries.may_queue(message.payload.size());
  if (is_pushed && (is_repeat || (!fits && !may_wait)))
    if (const auto idle = idle_members(); !idle.empty()) return pass_to(idle, message);
  if (is_repeat || fits) {
    deliver(message, worker_.now);
    return serve();
  }
  set_idle(false);
  if (!may_wait) return return_to_group(store_, message.reply, store_.rules().ack_wait / 8);
  const auto replaced = waiting.extract(info->sequence);
  const auto added = waiting.emplace(info->sequence, offer{kept_message(message), worker_.now});
  store_.account.charge(waiting_bytes_, waiting_bytes_.bytes() +
                                            added.first->second.message.bytes() -
                                            (replaced ? replaced.mapped().message.bytes() : 0));
  if (!std::exchange(will_pass_on_, true))
    worker_.soon([self = shared_from_this()] { self->pass_on(); });
}

void group_member::deliver(const internal_message& message, instant offered_at) {
  if (session_.granted_qos(group.sid()) != 0)
    return session_.deliveries.on_message(group.sid(), consumer_, 1, message, offered_at);
  store_.send({message.reply});
  if (!has_expired(expiry_in(message.headers), worker_.unix_ms()))
    client_->subscriber.send_live(
        group.sid(),
        {message.subject.substr(message_stream.prefix.size()), message.payload, message.headers});
}

std::optional<group_member::offer> group_member::take() {
  offer next = std::move(waiting.extract(waiting.begin()).mapped());
  store_.account.charge(waiting_bytes_, waiting_bytes_.bytes() - next.message.bytes());
  if (session_.deliveries.is_ending(next.offered_at)) return std::nullopt;
  return next;
}

void group_member::serve() {
  const auto self = shared_from_this();  // a delivery may close the client
  while (!waiting.empty() && has_room())
    if (const auto next = take(); next && admits(next->message.view()))
      deliver(next->message.view(), next->offered_at);
  if (waiting.empty() && idle_announcement_ == 0 && has_room()) set_idle(true);
}

/// The idle members and this one get equal parts, so a member that hangs soon has nothing left.
void group_member::pass_on() {
  if (listener_ != 0) serve();
  will_pass_on_ = !waiting.empty();
  if (!will_pass_on_) return;
  const std::vector<std::string> idle = idle_members();
  const std::size_t kept = waiting.size() / (idle.size() + 1);
  while (waiting.size() > kept ||
         (!waiting.empty() && session_.deliveries.is_ending(waiting.begin()->second.offered_at))) {
    const auto next = take();
    if (!next) continue;
    // The receiver assumes that `ack_wait` has just begun.
    if (worker_.now - next->offered_at > store_.rules().ack_wait / 32)
      store_.send({next->message.reply, progress_report});
    pass_to(idle, next->message.view());
  }
  worker_.after(pass_on_interval, [self = shared_from_this()] { self->pass_on(); });
}

}  // namespace wirebird::mqtt
