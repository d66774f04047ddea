#include "dataplane/mqtt/group_member.hh"

#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

constexpr duration pass_on_interval = 10ms;
/// A window is this multiple of the acknowledgements of one period. A client that works steadily
/// thus holds the jobs of 2 s, and one that acknowledges in batches holds four batches.
constexpr std::size_t window_growth = 4;
constexpr duration acknowledgement_period = 500ms;
/// The tag of a passed message is the receiver's listener, this character, and the start of
/// `ack_wait` in Unix milliseconds.
constexpr char time_separator = '-';

/// Below this subject, all members announce their address and their load as `members`, and those
/// with room announce their address as `idle`.
std::string member_prefix(const shared_group& group) {
  return std::string(reply_root) + group.hash() + ".";
}

/// In a large group, 16 members have to hang before their windows fill `max_ack_pending`.
std::size_t smallest_window(const mqtt_rules& rules) noexcept {
  return std::max<std::size_t>(rules.max_ack_pending / 16, 1);
}

/// Restarts `ack_wait` unless nearly all of it is left. Both ends of a pass do so, because the way
/// may be slow and their clocks may differ. returns: when `ack_wait` has begun.
instant restart_if_old(const mqtt_store& store, const internal_message& message, duration age) {
  // Each restart costs a message to JetStream, which is not worth a small part of `ack_wait`.
  if (age <= store.rules().ack_wait / 32) return store.worker.now - age;
  store.send({message.reply, progress_report});
  return store.worker.now;
}

/// On a worker that is behind, announcements of room are outdated, and passing messages in circles
/// would crowd out the acknowledgements. So a late round waits for a multiple of its delay.
void schedule_round(worker_services& worker, const continuation& round) {
  worker.after(pass_on_interval, [&worker, round, due = worker.now + pass_on_interval] {
    const duration delay = worker.now - due;
    if (delay <= pass_on_interval) return round();
    // The cap leaves a waiting message several rounds before JetStream repeats it.
    worker.after(std::min<duration>(16 * delay, worker.rules.mqtt->ack_wait / 16), round);
  });
}

duration age_in(std::string_view tag, std::uint64_t now_ms) noexcept {
  const std::size_t at = tag.find(time_separator);
  if (at == std::string_view::npos) return duration::max();
  return std::chrono::milliseconds(now_ms - std::min(number_in(tag.substr(at + 1)), now_ms));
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
      [this](const auto& each, auto tag) { shared_from_this()->on_message(each, tag); },
      shared_group::queue);
  session_.deliveries.members[consumer_] = this;
  serve();
}

void group_member::stop() {
  if (listener_ != 0) store_.stop_listening(std::exchange(listener_, 0));
  if (load_announcement_ != 0) store_.stop_listening(std::exchange(load_announcement_, 0));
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

std::string group_member::address() const {
  return store_.id() + "." + std::to_string(listener_);
}

/// An announcement reaches all servers, so the load is rounded down to whole smallest windows, and
/// a small decrease is not announced.
void group_member::announce_load() {
  const std::size_t step = smallest_window(store_.rules());
  const std::size_t load = session_.deliveries.ledger.count_of(consumer_);
  if (load_announcement_ != 0 && load < announced_load_ + step &&
      load + step / 2 >= announced_load_)
    return;
  announced_load_ = load - load % step;
  const std::uint64_t outdated = load_announcement_;
  load_announcement_ = store_.announce(member_prefix(group) + "members",
                                       address() + "." + std::to_string(announced_load_));
  if (outdated != 0) store_.stop_listening(outdated);
}

/// Each member gets an equal part of `max_ack_pending`, and one part stays free for a new member.
/// Others may hang with the larger windows of an earlier time, so it also takes at most half of
/// what they have left, and only the smallest window until its client has acknowledged something.
std::size_t group_member::share() {
  if (worker_.now < share_expires_at_) return share_;
  share_expires_at_ = worker_.now + pass_on_interval;
  const std::size_t total = store_.rules().max_ack_pending;
  std::map<std::string, std::size_t> loads;  // by address, which appears twice while a load changes
  for (const std::string& each : store_.announced(member_prefix(group), "members"))
    loads[each.substr(0, each.rfind('.'))] = last_number_in(each);
  loads[address()] = 0;
  const std::size_t part = total / (loads.size() + 1);
  std::size_t left = total;
  for (const auto& [member, load] : loads) {
    left -= std::min(left, load);
    if (load > part && !session_.deliveries.has_acknowledged()) left = 0;
  }
  share_ = std::max(std::min(part, left / 2), smallest_window(store_.rules()));
  return share_;
}

/// A sent message cannot be taken back for a member that arrives later, so a client gets more than
/// the smallest window only after it has shown that it needs more.
std::size_t group_member::window() {
  if (may_await_batch_) return share();
  const std::size_t smallest = smallest_window(store_.rules());
  if (!has_recent_acknowledgement()) return smallest;
  const std::size_t needed =
      std::max(window_growth * std::ranges::max(acknowledgements_), 2 * concurrency_.jobs());
  return needed <= smallest ? smallest : std::min(needed, share());
}

bool group_member::has_recent_acknowledgement() const noexcept {
  return acknowledgements_[0] > 0 && worker_.now - period_began_at_ < store_.rules().ack_wait;
}

void group_member::on_acknowledged() {
  const bool is_recent = has_recent_acknowledgement();
  if (!is_recent || worker_.now - period_began_at_ >= acknowledgement_period) {
    acknowledgements_ = {0, is_recent ? acknowledgements_[0] : 0};
    period_began_at_ = worker_.now;
  }
  ++acknowledgements_[0];
  may_await_batch_ = false;
  serve();
  concurrency_.on_acknowledged(session_.deliveries.ledger.count_of(consumer_),
                               smallest_window(store_.rules()), worker_.now);
}

void group_member::set_idle(bool is_idle) {
  if (is_idle == (idle_announcement_ != 0)) return;
  if (!is_idle) return store_.stop_listening(std::exchange(idle_announcement_, 0));
  idle_announcement_ = store_.announce(member_prefix(group) + "idle", address());
}

std::vector<std::string> group_member::idle_members() const {
  std::vector<std::string> addresses = store_.announced(member_prefix(group), "idle");
  std::erase(addresses, address());
  return addresses;
}

void group_member::pass_to(const std::vector<std::string>& idle, const internal_message& message,
                           instant offered_at) {
  const duration age = worker_.now - restart_if_old(store_, message, worker_.now - offered_at);
  const std::uint64_t began_ms = worker_.unix_ms() - static_cast<std::uint64_t>(age / 1ms);
  const std::string_view next = idle[turn_++ % idle.size()];
  const std::size_t dot = next.find('.');
  const std::string tag =
      std::string(next.substr(dot + 1)) + time_separator + std::to_string(began_ms);
  store_.post({next.substr(0, dot), stored_envelope, tag}, message);
}

bool group_member::has_room() {
  if (listener_ == 0) return false;
  // Without acknowledgements, only the output of the client can slow a backlog down.
  if (session_.granted_qos(group.sid()) == 0)
    return client_->port->output_bytes() <= worker_.rules.max_pending / 4;
  const std::size_t load = session_.deliveries.ledger.count_of(consumer_);
  return load < client_->receive_maximum &&
         (load < smallest_window(store_.rules()) || load < window());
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

void group_member::on_message(const internal_message& message, std::string_view tag) {
  const auto info = read_ack_subject(message.reply);
  if (!info || !message.subject.starts_with(message_stream.prefix) || !admits(message)) return;
  const bool is_pushed = tag.empty();
  const instant offered_at =
      is_pushed ? worker_.now : restart_if_old(store_, message, age_in(tag, worker_.unix_ms()));
  // No live copy follows a message of a backlog, so it counts like a redelivery.
  // Otherwise its receipt would cancel a later live message with the same content. A message
  // belongs to a backlog once it has been stored for 2 s.
  const bool is_old = info->deliveries > 1 || info->time / 1'000'000 + 2000 < worker_.unix_ms();
  const copy_event event = is_old ? copy_event::redelivered : copy_event::delivered;
  const std::string_view subject = message.subject.substr(message_stream.prefix.size());
  if (is_pushed)
    store_.groups.broadcast(group.hash(), copy_receipt::of(event, {subject, message.payload}));
  const bool is_repeat = session_.deliveries.ledger.id_of(consumer_, info->sequence) != 0;
  // A client that acknowledges only whole batches would never fill a batch above its window.
  if (is_repeat && !has_recent_acknowledgement()) may_await_batch_ = true;
  const bool fits = waiting.empty() && has_room();
  const bool may_wait = waiting_bytes_.bytes() < worker_.rules.max_pending &&
                        session_.deliveries.may_queue(message.payload.size());
  if (is_pushed && (is_repeat || (!fits && !may_wait)))
    if (const auto idle = idle_members(); !idle.empty()) return pass_to(idle, message, offered_at);
  if (is_repeat || fits) {
    deliver(message, offered_at);
    return serve();
  }
  set_idle(false);
  // The message can neither be sent nor wait here. Without a delay, JetStream would offer it again
  // at once.
  if (!may_wait) return return_to_group(store_, message.reply, store_.rules().ack_wait / 8);
  const auto replaced = waiting.extract(info->sequence);
  const auto added = waiting.emplace(info->sequence, offer{kept_message(message), offered_at});
  store_.account.charge(waiting_bytes_, waiting_bytes_.bytes() +
                                            added.first->second.message.bytes() -
                                            (replaced ? replaced.mapped().message.bytes() : 0));
  if (std::exchange(will_pass_on_, true)) return;
  const auto round = [self = shared_from_this()] { self->pass_on(); };
  is_pushed ? worker_.soon(round) : schedule_round(worker_, round);
}

void group_member::deliver(const internal_message& message, instant offered_at) {
  if (session_.granted_qos(group.sid()) != 0)
    return session_.deliveries.on_job(group.sid(), consumer_, message, offered_at);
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
  if (listener_ != 0) announce_load();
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
    if (const auto next = take()) pass_to(idle, next->message.view(), next->offered_at);
  }
  schedule_round(worker_, [self = shared_from_this()] { self->pass_on(); });
}

}  // namespace wirebird::mqtt
