#include "dataplane/mqtt/mqtt_store.hh"

#include "dataplane/mqtt/message_copies.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "dataplane/mqtt/mqtt_session.hh"
#include "protocol/mqtt/guarded_copy.hh"

namespace wirebird::mqtt {

namespace {

constexpr std::uint64_t responses_sid = 1;
constexpr std::uint64_t claims_sid = 2;
constexpr std::uint64_t unstored_sid = 3;
constexpr std::uint64_t retain_flags_sid = 4;
/// These subjects carry no messages. Their queue groups announce facts to all workers and servers.
constexpr std::string_view options_subject = "$MQTT.sub.options";
constexpr std::string_view published_subject = "$MQTT.sub.published";
constexpr std::string_view retain_flags_queue = "retain-as-published";
constexpr std::size_t store_requests_max = 1024;
constexpr std::size_t store_request_bytes_max = 8 * 1024 * 1024;
constexpr std::size_t stalled_requests_max = 8 * store_requests_max;
constexpr std::size_t stalled_request_bytes_max = 2 * store_request_bytes_max;
constexpr std::size_t quiet_checks_of_stall = 3;
constexpr std::size_t store_waiters_per_turn = 16;
constexpr duration deadline_check_interval = 100ms;
/// The IDs of all stores of a process begin with the same characters.
constexpr std::size_t process_tag_size = 4;

}  // namespace

mqtt_store::mqtt_store(mqtt_service& of, broker::account_port& in)
    : service(of),
      worker(of.worker),
      account(in),
      origin_(rules().short_hash(worker.server().name)),
      id_(process_tag(rules(), worker.server().id) + unique_name(worker, 8)),
      reply_prefix_(std::string(reply_root).append(id_).append(".")),
      domain_(rules().domain),
      last_number_(retain_flags_sid) {
  for (const auto& [name, usual] : rules().account_domains)
    if (name == in.name() && !usual.empty()) domain_ = usual;
  if (domain_.empty()) domain_ = rules().own_domain;
  if (domain_ != rules().own_domain) api_prefix_ = "$JS." + domain_ + ".API.";
}

std::string mqtt_store::process_tag(const mqtt_rules& rules, std::string_view server_id) {
  return rules.short_hash(server_id, process_tag_size);
}

std::size_t mqtt_store::message_bytes_max() const noexcept {
  const std::int64_t own = worker.limits.max_payload;
  return static_cast<std::size_t>(is_local() ? own : std::min(own, worker.hub_max_payload()));
}

std::string mqtt_store::mapped(std::string_view subject) const {
  subject = account.mapped(subject);
  return subject.size() > subject_bytes_max ? std::string() : std::string(subject);
}

bool mqtt_store::is_local() const noexcept {
  return worker.server().has_jetstream && domain_ == rules().own_domain;
}

bool mqtt_store::is_from_this_process(const session_record& record) const noexcept {
  return record.origin == origin_ &&
         record.owner.starts_with(std::string_view(id_).substr(0, process_tag_size));
}

bool mqtt_store::is_from_this_server(const session_record& record) const noexcept {
  // A hub and its leaf node may have the same name.
  if (record.is_local != is_local()) return false;
  // A server without `server_name` is named after its ID, which changes with each start.
  const auto is_unnamed = [](std::string_view origin, std::string_view owner) {
    return !owner.empty() && origin.starts_with(owner.substr(0, process_tag_size));
  };
  const bool is_alone = is_local() && worker.server().cluster.empty();
  return record.origin == origin_ ||
         (is_alone && is_unnamed(origin_, id_) && is_unnamed(record.origin, record.owner));
}

void mqtt_store::on_connected() {
  client_->subscribe(reply_prefix_ + ">", responses_sid, {});
  client_->subscribe(unstored_subjects, unstored_sid, {});
  client_->subscribe("$MQTT.JSA.*.SP.*.*", claims_sid, {});
  if (wants_retain_flags_)
    client_->subscribe(options_subject, retain_flags_sid, retain_flags_queue);
}

void mqtt_store::on_disconnected() {
  const api_response lost{api_error::no_responders, "no memory for JetStream's messages"};
  worker.soon([this] { retained_subjects.drop(); });
  // A session leaves the map only in a later continuation.
  for (const auto& [hash, each] : sessions) each->fail("read from JetStream", lost);
}

void mqtt_store::request(internal_message message, std::string_view kind, purpose serves,
                         response_handler handler) {
  message.reply =
      reply_.assign(reply_prefix_).append(kind).append(".").append(std::to_string(++last_number_));
  request_bytes_ += message.payload.size();
  requests_.emplace_hint(
      requests_.end(), last_number_,
      open_request{std::move(handler), deadline(), message.payload.size(), serves});
  // A timeout makes room for new requests, but does not remove the bytes of the old ones.
  if (!is_silent_ || client_->unsent_bytes() < stalled_request_bytes_max) send(message);
  watch_deadlines();
}

void mqtt_store::watch_deadlines() {
  if (requests_.empty() || std::exchange(is_watching_, true)) return;
  const instant due = worker.now + deadline_check_interval;
  worker.after(deadline_check_interval, [this, due] {
    // While this worker was stalled, responses stayed unread.
    if (const duration late = worker.now - due; late > deadline_check_interval)
      for (auto& [number, each] : requests_) each.deadline += late;
    if (!requests_.empty()) ++quiet_checks_;
    if (is_stalled())
      for (waiter& each : waiting_)
        if (std::exchange(each.ends_at_stall, false)) worker.soon(std::exchange(each.next, [] {}));
    while (!requests_.empty() && requests_.begin()->second.deadline <= due)
      finish(requests_.begin()->first, {api_error::timeout, "timeout: JetStream does not respond"});
    is_watching_ = false;
    watch_deadlines();
  });
}

void mqtt_store::finish(std::uint64_t number, const api_response& response) {
  const auto found = requests_.find(number);
  if (found == requests_.end() || is_from_other_responder(found->second.serves, response)) return;
  if (found->second.serves == purpose::session && !response.failed())
    storing_domain_ = response.domain;
  // Later requests have waited behind this one, so their time starts now. Only the deadline of the
  // oldest request is checked, and each request passes its deadline on.
  if (const auto next = std::next(found); next != requests_.end())
    next->second.deadline =
        std::max(next->second.deadline, response.is_outage() ? found->second.deadline : deadline());
  const auto done = requests_.extract(found);
  request_bytes_ -= done.mapped().bytes;
  is_silent_ = response.error == api_error::timeout;
  if (!is_silent_) quiet_checks_ = 0;
  if (response.is_outage() || response.error == api_error::stream_not_found) streams.check_again();
  done.mapped().handler(response);
  serve_waiting();
}

/// A service with a wide subscription may answer too, so only a sequence proves storage.
bool mqtt_store::is_from_other_responder(purpose serves, const api_response& response) const {
  if (serves == purpose::acknowledgement) return false;
  if (response.failed()) return response.error == api_error::other && response.json.empty();
  if (serves == purpose::api) return false;
  if (response.sequence == 0) return true;
  // The other streams have the same subjects in each domain, and leaf connections pass those.
  if (serves == purpose::message) return storing_domain_ && response.domain != *storing_domain_;
  // The session stream of a server without a domain also takes the records of all domains. A
  // mapping of the API may have led to the stream of another domain than ours.
  return !domain_.empty() && response.domain != domain_ &&
         streams.session_prefix() != session_stream.subject(response.domain + ".");
}

void mqtt_store::on_message(std::uint64_t sid, const internal_message& received) {
  const auto posted = read_envelope(received.subject);
  internal_message message = received;
  if (posted) message = {posted->subject, received.payload, received.headers, posted->reply};
  if (posted && sid == unstored_sid) {
    if (std::exchange(message.reply, {}) == cluster_tag()) account.deliver_to_hooked(message);
    return;
  }
  if (sid == claims_sid)
    return on_claim(message.subject, read_response(message.headers, message.payload));
  if (!posted && sid == responses_sid) {
    if (handover.take(message)) return;
    return finish(last_number_in(message.subject), read_response(message.headers, message.payload));
  }
  const std::string_view tag = posted ? posted->tag : std::string_view();
  const auto found = listeners_.find(sid == responses_sid ? number_in(tag) : sid);
  if (found == listeners_.end()) return return_to_group(*this, message.reply);
  message_handler(found->second)(message, tag);  // a copy, because the call may remove the listener
}

void mqtt_store::on_claim(std::string_view subject, const api_response& response) {
  subject = subject.substr(0, subject.rfind('.'));
  const std::string_view hash = subject.substr(subject.rfind('.') + 1);
  if (!response.failed() && response.domain == domain_) absent.on_claim(hash, response.sequence);
  if (!response.failed()) imports.on_login();
  for (const auto& each : sessions_of(hash)) each->on_claim(response);
}

std::vector<std::shared_ptr<mqtt_session>> mqtt_store::sessions_of(std::string_view hash) const {
  std::vector<std::shared_ptr<mqtt_session>> found;
  for (auto [each, end] = sessions.equal_range(hash); each != end; ++each)
    found.push_back(each->second);
  return found;
}

bool mqtt_store::is_full() const noexcept {
  return requests_.size() >= store_requests_max || request_bytes_ >= store_request_bytes_max;
}

void mqtt_store::when_free(continuation next, bool or_stalled) {
  waiting_.push_back({std::move(next), or_stalled});
  serve_waiting();
}

bool mqtt_store::is_stalled() const noexcept {
  return is_silent_ || quiet_checks_ >= quiet_checks_of_stall;
}

bool mqtt_store::is_overrun() const noexcept {
  return is_stalled() &&
         (requests_.size() >= stalled_requests_max ||
          std::max(request_bytes_, client_->unsent_bytes()) >= stalled_request_bytes_max ||
          (is_silent_ && is_busy()));
}

void mqtt_store::serve_waiting() {
  if (waiting_.empty() || is_full() || std::exchange(is_serving_, true)) return;
  worker.soon([this] {
    for (std::size_t i = 0; i < store_waiters_per_turn && !waiting_.empty() && !is_full(); ++i) {
      const continuation next = std::move(waiting_.front().next);
      waiting_.pop_front();
      next();
    }
    is_serving_ = false;
    serve_waiting();
  });
}

void mqtt_store::cancel(std::uint64_t number) {
  const auto found = requests_.find(number);
  if (found == requests_.end()) return;
  if (const auto next = std::next(found); next != requests_.end())
    next->second.deadline = std::max(next->second.deadline, found->second.deadline);
  request_bytes_ -= found->second.bytes;
  requests_.erase(found);
  serve_waiting();
}

void mqtt_store::append_session(internal_message message, std::string_view claimed,
                                response_handler handler) {
  request(message, std::string(claimed.empty() ? "MS" : "SP.").append(claimed), purpose::session,
          std::move(handler));
}

/// A write with an impossible condition stores nothing, and its error names the last sequence.
void mqtt_store::await_writes(const stream_names& in, response_handler handler) {
  const bool is_for_sessions = in.name == session_stream.name;
  append({is_for_sessions ? session_subject("barrier") : in.subject(barrier_subject),
          {},
          header_writer().add("Nats-Expected-Last-Sequence", "999999999999999999").finish()},
         std::move(handler));
}

void mqtt_store::call(std::string_view operation, const stream_names& in, std::string_view json,
                      response_handler handler, std::string_view consumer) {
  std::string subject = api_prefix_;
  subject.append(operation);
  if (!in.name.empty()) subject.append(".").append(in.name);
  if (!consumer.empty()) subject.append(".").append(consumer);
  const bool loads = in.name == message_stream.name && operation == "STREAM.MSG.GET";
  request({subject, json}, loads ? loaded_message_kind : "API", purpose::api, std::move(handler));
}

void mqtt_store::load_next(const stream_names& in, std::string_view subject, std::uint64_t from,
                           response_handler handler) {
  call("STREAM.MSG.GET", in, object_of("seq", from, "next_by_subj", subject), std::move(handler));
}

void mqtt_store::scan_sessions(std::string_view filter, std::uint64_t from,
                               const response_handler& done) {
  when_free([=, this, subject = session_subject(filter)] {
    load_next(session_stream, subject, from, done);
  });
}

protocol::json_object_writer mqtt_store::consumer_configuration(const std::string& name,
                                                                const std::string& deliver_subject,
                                                                const std::string& filter,
                                                                duration inactive_threshold) const {
  protocol::json_object_writer out;
  add_members(out, "durable_name", name, "deliver_subject", deliver_subject);
  add_members(out, "filter_subject", filter, "ack_wait", rules().ack_wait.count());
  add_members(out, "deliver_policy", "new", "ack_policy", "explicit");
  add_members(out, "max_ack_pending", rules().max_ack_pending);
  add_members(out, "replay_policy", "instant", "num_replicas", 0);
  out.add_unless_zero("inactive_threshold", inactive_threshold.count());
  if (rules().has_memory_consumers) out.add("mem_storage", true);
  return out;
}

void mqtt_store::add_consumer(const stream_names& in, const std::string& name,
                              protocol::json_object_writer configuration, response_handler done) {
  protocol::json_object_writer body;
  body.add("stream_name", in.name);
  body.add("config", std::move(configuration));
  const auto create = [this, in, json = std::move(body).finish(), name](response_handler next) {
    call("CONSUMER.DURABLE.CREATE", in, json, std::move(next), name);
  };
  create([this, in, create, next = std::move(done)](const api_response& response) {
    if (response.error != api_error::too_many_consumers) return next(response);
    streams.lift_default_consumer_limit(in, [create, next] { create(next); });
  });
}

void mqtt_store::query(const std::string& consumer, response_handler done) {
  when_free([this, consumer, next = std::move(done)] {
    call("CONSUMER.INFO", message_stream, {}, next, consumer);
  });
}

void mqtt_store::find_backlog(const std::string& consumer,
                              const std::function<void(std::uint64_t)>& done) {
  const auto on_stream = [=, this](const api_response& stream) {
    if (stream.is_outage()) return done(UINT64_MAX);
    query(consumer, [done, last = number_at(stream.json, "state", "last_seq")](const auto& info) {
      done(info.is_outage() || read_consumer_state(info.json).has_backlog(last) ? last : 0);
    });
  };
  after_other_workers([=, this] {
    await_writes(message_stream, [=, this](const api_response& barrier) {
      if (barrier.is_outage()) return on_stream(barrier);
      call("STREAM.INFO", message_stream, {}, on_stream);
    });
  });
}

void mqtt_store::repeat_in_outage(int attempts,
                                  const std::function<void(response_handler)>& operation,
                                  const response_handler& done) {
  const auto on_response = [=, this](const api_response& response) {
    if (!response.is_outage() || attempts <= 1) return done(response);
    worker.after(2s, [=, this] { repeat_in_outage(attempts - 1, operation, done); });
  };
  when_free([operation, on_response] { operation(on_response); });
}

void mqtt_store::delete_consumer(const std::string& name) {
  const auto remove = [this, name](response_handler next) {
    call("CONSUMER.DELETE", message_stream, {}, std::move(next), name);
  };
  repeat_in_outage(60, remove, ignore_response);
}

void mqtt_store::delete_consumers(const session_record& of) {
  for (const auto& [sid, consumer] : of.consumers)
    if (sid != pubrel_sid) delete_consumer(consumer.name);
}

std::uint64_t mqtt_store::listen(std::string_view subject, message_handler handler,
                                 std::string_view queue) {
  listeners_.emplace(++last_number_, std::move(handler));
  client_->subscribe(subject, last_number_, queue);
  return last_number_;
}

void mqtt_store::stop_listening(std::uint64_t number) {
  listeners_.erase(number);
  client_->unsubscribe(number);
}

void mqtt_store::post(envelope to, const internal_message& content) {
  to.reply = content.reply;
  to.subject = content.subject;
  const std::string subject = subject_of(to);
  if (subject.size() > broker::control_line_bytes_max - 64 ||
      poster_->unsent_bytes() > worker.rules.max_pending)
    return worker.counts.deliveries_no_memory.add();
  poster_->send({subject, content.payload, content.headers});
}

void mqtt_store::request_retain_flags() {
  if (!wants_retain_flags_)
    client_->subscribe(options_subject, retain_flags_sid, retain_flags_queue);
  wants_retain_flags_ = true;
}

bool mqtt_store::are_retain_flags_requested() const {
  return account.has_queue(options_subject, retain_flags_queue);
}

void mqtt_store::announce_published(std::string_view copy_id) {
  if (is_published(copy_id) || copy_id.find_first_of(" \t\r\n") != std::string_view::npos) return;
  const std::uint64_t listener = announce(published_subject, copy_id);
  worker.after(std::chrono::hours(1), [this, listener] { stop_listening(listener); });
}

bool mqtt_store::is_published(std::string_view copy_id) const {
  return account.has_queue(published_subject, copy_id);
}

}  // namespace wirebird::mqtt
