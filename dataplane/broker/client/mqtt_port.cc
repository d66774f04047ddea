#include "dataplane/auth/permission.hh"
#include "dataplane/base/check.hh"
#include "dataplane/broker/client/mqtt_host.hh"
#include "dataplane/broker/client/reserved_replies.hh"
#include "dataplane/broker/connection/output/output_trace.hh"
#include "dataplane/broker/connection/output/traffic_counts.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/stream/websocket_link.hh"
#include "protocol/mqtt/packets.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/put_text.hh"

#include <charconv>

namespace wirebird::broker {

/// What a dialect may do with its client_session.
class mqtt_port final : public session_port {
 public:
  mqtt_port(mqtt_host& host, client_session& owner) noexcept : host_(host), owner_(owner) {}

  void log_in(std::string_view name, std::string_view user, std::string_view password) override {
    if (host_.is_heap_full()) return owner_.refuse_for_memory(now());
    owner_.connect_ = std::make_unique<protocol::connect_options>();
    owner_.connect_->name = name;
    owner_.connect_->user = user;
    owner_.connect_->auth_token = owner_.connect_->pass = password;
    if (!owner_.login_->rules_of_login().required) {
      owner_.login_.reset();  // it has only limited the time until now
      if (is_websocket()) owner_.connection_->websocket()->awaits_login = false;
    }
    owner_.log_in(now());
  }
  const protocol::connect_options& credentials() const noexcept override {
    return *owner_.connect_;
  }
  std::shared_ptr<const auth::user> user() const noexcept override {
    return owner_.login_ == nullptr ? nullptr : owner_.login_->shared_user();
  }
  const auth::permissions* permissions() const noexcept override { return owner_.terms_.may; }
  bool reports_loss() const noexcept override { return owner_.reports_loss(); }
  account_id account() const noexcept override { return owner_.account().id; }
  std::size_t max_payload() const noexcept override { return owner_.limits().max_payload; }
  bool is_websocket() const noexcept override { return owner_.terms_.is_websocket; }
  const stream::tls_facts* tls() const noexcept override { return owner_.connection_->tls(); }

  bool may_read() const noexcept override { return owner_.may_read(); }
  void pause() noexcept override { owner_.pause(pause_reason::storage); }
  void resume() override { owner_.resume(pause_reason::storage, now()); }
  bool is_paused() const noexcept override { return owner_.is_paused_for(pause_reason::storage); }
  void pause_for_memory() noexcept override { owner_.pause_for_memory(now()); }
  bool is_paused_for_memory() const noexcept override {
    return owner_.is_paused_for(pause_reason::memory);
  }
  bool admits_message(std::string_view input) override {
    return (owner_.limiter_ == nullptr || owner_.limiter_->admits_message(now())) &&
           (!owner_.flow_.gates.is_active() || packet_passes_gates(input));
  }
  void note_activity() noexcept override { owner_.last_input_ = now(); }
  void gather(const slice& piece, std::string_view& input, std::uint32_t size,
              std::string& whole) override {
    partial_input& body = owner_.input_.partial();
    if (!body.has_message()) body.begin(owner_, {.subject = "mqtt", .total_size = missing_ = size});
    if (owner_.flow_.gates.is_active() && !input.empty() &&
        !passes_gates(body.message().payload_front(input), size, input.size() >= missing_))
      return;
    while (missing_ > 0) {
      std::string_view part = input.substr(0, missing_);
      if (part.empty()) return;
      const partial_input::room room = body.make_room(owner_, piece, part, now());
      if (room == partial_input::room::none) return pause_for_memory();
      if (room == partial_input::room::copied) body.append(part = body.window(part));
      input.remove_prefix(part.size());
      missing_ -= static_cast<std::uint32_t>(part.size());
    }
    publication stored{.stored = body.finish(owner_)};
    stored.item = stored.stored->item();
    std::string pieces;
    pieces.reserve(size);
    whole.append(payload_of(stored, pieces));
  }
  void read_kept_input(const continuation& read) override {
    const session_traffic before = owner_.traffic_;
    read();
    end_batch();
    host_.with.peers.release();
    owner_.count_input_since(before, now());
  }
  std::size_t unread_bytes() const noexcept override { return owner_.connection_->pending().bytes; }
  bool has_peer_ended() const noexcept override { return owner_.has_peer_ended(); }
  void wait_for_workers() override {
    // A message that has missed a new subscription must be retained before the client's lookup.
    if (std::exchange(has_subscribed_, false)) owner_.note_change(host_.with.peers.send_fence());
    owner_.on_ping(now());
  }

  void publish(const internal_message& message, const std::optional<std::string>& queues) override {
    if (auto outgoing = host_.publication_of(message))
      owner_.publish_checked(*outgoing, {queues}, now());
  }
  std::size_t publish_batch(const internal_message&, std::string_view, std::size_t) override;
  void end_batch() override { host_.with.output.end(); }
  void count_published(std::string_view subject, std::size_t bytes) noexcept override {
    protocol::batch_item item;
    item.subject = subject;
    item.total_size = static_cast<std::uint32_t>(bytes);
    owner_.count_published(item, now());
  }
  bool is_reserved(std::string_view to) const noexcept override { return owner_.is_reserved(to); }
  bool is_reserved_reply(std::string_view reply) const noexcept override {
    return wirebird::broker::is_reserved_reply(reply);
  }
  bool use_response_permit(std::string_view subject) override {
    return owner_.terms_.replies != nullptr && owner_.terms_.replies->use(subject, now());
  }

  outcome subscribe(std::string_view to, std::string_view queue, std::string_view sid) override {
    owner_.on_subscribe({to, queue, sid}, now());
    if (!is_subscribed(sid))
      return may_subscribe_to(to, queue) ? outcome::over_limit : outcome::forbidden;
    if (owner_.login_ != nullptr) owner_.login_->restart_review();
    has_subscribed_ = true;
    return outcome::added;
  }
  bool subscribe_to_inbox(std::string_view subject) override {
    if (owner_.has_too_many_subscriptions()) {
      host_.counts.subscriptions_exceeded.add();
      return false;
    }
    end_batch();
    client_subscriptions& all = owner_.subscriptions_;
    all.add(owner_, {subject, {}, inbox_sid}, all.hash_of(inbox_sid), false);
    set_hook(inbox_sid, delivery_hook::encode, true);
    if (owner_.login_ != nullptr) owner_.login_->restart_review();
    owner_.on_interest_changed();
    return true;
  }
  void unsubscribe(std::string_view sid) override {
    if (subscription* const known = find(sid)) owner_.retire(*known);
    owner_.on_interest_changed();
  }
  void join_subgroup(std::string_view sid, std::string_view name) override {
    if (subscription* const known = find(sid)) owner_.subscriptions_.follow_imports(*known, name);
    owner_.on_interest_changed();
  }
  void set_hook(std::string_view sid, delivery_hook hook, bool is_on) noexcept override {
    subscription* const known = find(sid);
    if (known == nullptr) return;
    if (hook == delivery_hook::offer) known->is_offered = is_on;
    if (hook == delivery_hook::encode) known->is_encoded = is_on;
    if (hook == delivery_hook::withhold) known->is_withheld = is_on;
    // Retained and withheld messages are newer than a waiting value, and do not wait.
    const bool releases = hook == delivery_hook::withhold && is_on;
    if (const interval_client* const values = interval_of(owner_))
      if (releases || !values->fits(*known)) owner_.subscriptions_.follow_imports(*known);
  }
  bool is_subscribed(std::string_view sid) const noexcept override { return find(sid) != nullptr; }
  bool may_receive(std::string_view sid, std::string_view subject) const override {
    const subscription* const by = find(sid);
    if (by == nullptr || permissions() == nullptr) return by != nullptr;
    const std::string_view queue = by->group == nullptr ? std::string_view() : by->group->text();
    // The message need not match the subscription, so the allow list is checked too.
    const auth::permission& rules = permissions()->subscribe;
    if (auth::may_read(rules, subject, queue)) return true;
    if (!rules.allow.uses_literal_token()) return false;
    // Such a rule permits only what the filter names. `a/#` also stands for `a`.
    std::string_view filter = plain_subject(by->subject->text());
    if (filter.ends_with(".>") && !protocol::matches(filter, subject)) filter.remove_suffix(2);
    return protocol::matches(filter, subject) && may_subscribe_to(filter, queue) &&
           auth::may_deliver(rules, subject, queue);
  }
  bool may_receive_all(std::string_view sid) const noexcept override {
    const subscription* const by = find(sid);
    return by != nullptr && !by->filtered;
  }

  void send(std::string_view bytes) override { owner_.reply(bytes, now()); }
  void send_last(std::string_view bytes) override {
    if (host_.rules.trace) trace_reply(owner_, bytes);
    static_cast<void>(owner_.output().append_copy(as_bytes(bytes)));
  }
  void count_delivered(std::size_t payload_bytes) override {
    count_output(owner_.flow().counts, *owner_.terms().account, link_class::none, 1, payload_bytes);
    owner_.on_delivered(1, payload_bytes, false, now(), now());
  }
  void count_for_subscription(std::string_view sid) noexcept override {
    if (subscription* const known = find(sid)) ++known->delivered;
  }
  void note_request(std::string_view sid, std::string_view reply) override {
    owner_.on_request(reply);
    if (subscription* const known = find(sid)) owner_.count_requests(*known, reply);
  }
  void permit_response(std::string_view reply, std::string_view headers) override {
    host_.with.output.clients.permit_reply(owner_, reply, headers, now());
  }
  std::size_t output_bytes() const noexcept override {
    return std::as_const(owner_).output().size();
  }
  output_range output_positions() const noexcept override {
    const stream::send_queue& output = std::as_const(owner_).output();
    const std::uint64_t begin = output.begin_position();
    return {begin, begin + owner_.connection_->sent_bytes(), output.end_position()};
  }
  bool is_peer_gone() const noexcept override { return owner_.is_peer_gone(); }

  void log_error(std::string_view text) override {
    host_.with.flow.events.on_client_error(owner_.identity(), text);
  }
  void trace_input(std::string_view text) override {
    WIREBIRD_ASSERT(host_.with.flow.rules.trace);
    owner_.trace("<<-", text);
  }
  void refuse_publish(std::string_view subject) override { owner_.refuse_subject(subject, now()); }
  void refuse_reply(std::string_view reply) override {
    owner_.refuse_reserved("with Reply of ", reply, now());
  }
  void refuse_subscription(std::string_view subject, std::string_view sid) override {
    owner_.refuse_subscription({subject, {}, sid}, now());
  }
  std::function<void(std::string_view)> later_refusal() const override {
    return [&host = host_, client = owner_.identity(), name = credentials().name,
            user = user_text(owner_.login_.get())](std::string_view subject) {
      host.counts.publishes_refused.add();
      host.with.flow.events.on_refusal(
          {client.id, client.remote, name, {}, {}, client.link, client.is_websocket, nullptr, true},
          "Publish Violation - " + user + ", Subject " + quoted(subject));
    };
  }

  bool is_open() const noexcept override { return owner_.is_open(); }
  void close(close_reason reason, std::string_view why) override {
    why.empty() ? owner_.close(reason, now()) : owner_.close_with({}, why, reason, now());
  }
  void close_after_input(close_reason reason, std::optional<duration> limit) override {
    owner_.close_after_input(reason, limit.value_or(ended_client_time_max), now());
  }
  void close_as_stale() override { owner_.close_as_stale(now()); }
  void enable_keepalive() noexcept override { owner_.connection_->enable_keepalive(now()); }

 private:
  instant now() const noexcept { return host_.now; }
  /// `input` begins with a PUBLISH packet, or is empty.
  [[nodiscard]] bool packet_passes_gates(std::string_view input);
  /// `front`: what has arrived of the body of a PUBLISH packet.
  [[nodiscard]] bool passes_gates(std::string_view front, std::size_t bytes, bool is_complete);
  subscription* find(std::string_view sid) const noexcept {
    return owner_.subscriptions_.find(sid, owner_.subscriptions_.hash_of(sid));
  }
  bool may_subscribe_to(std::string_view subject, std::string_view queue) const noexcept {
    return may_subscribe(permissions(), subject, queue) != auth::subscribe_verdict::refused;
  }

  mqtt_host& host_;
  client_session& owner_;
  std::uint32_t missing_ = 0;    ///< of the bytes that gather() waits for
  bool has_subscribed_ = false;  ///< since the last wait_for_workers()
};

[[gnu::noinline]] bool mqtt_port::packet_passes_gates(std::string_view input) {
  if (input.empty()) return true;
  const protocol::mqtt::fixed_header header = protocol::mqtt::read_fixed_header(input);
  // A large packet that is incomplete meets the gates in gather().
  const bool is_gathered =
      header.packet_size() > input.size() && header.body_size >= protocol::batch_item::large_size;
  if (header.size == 0 || is_gathered) return true;
  const std::size_t read_bytes = std::min<std::size_t>(input.size(), arena::block_bytes_max);
  return passes_gates(input.substr(header.size), std::max(header.packet_size(), read_bytes), true);
}

/// The subject stays unknown if the topic has not arrived whole, or if an alias stands for it.
[[gnu::noinline]] bool mqtt_port::passes_gates(std::string_view front, std::size_t bytes,
                                               bool is_complete) {
  constexpr std::size_t length_bytes = 2;
  std::string& subject = host_.gated_subject;
  const byte_view length = as_bytes(front.substr(0, length_bytes));
  const std::size_t topic_bytes =
      length.size() < length_bytes ? front.size() : std::size_t{length[0]} << 8U | length[1];
  const bool is_known =
      length_bytes + topic_bytes <= front.size() &&
      topic_bytes <= owner_.limits().max_control_line &&
      protocol::mqtt::subject_of_topic(front.substr(length_bytes, topic_bytes), subject);
  return owner_.passes_gates(is_known ? subject : std::string_view(), bytes, is_complete, now());
}

/// The packets become one item, as the repeated messages of a NATS client do.
[[gnu::flatten]] std::size_t mqtt_port::publish_batch(const internal_message& first,
                                                      std::string_view input,
                                                      std::size_t packet_size) {
  constexpr std::size_t digits_max = 4;
  constexpr std::uint32_t header_bytes = 25;  // a constant makes the copies below cheaper
  constexpr std::size_t slack_bytes = 64;
  debug_check(first.headers.size() == header_bytes);
  host_.check_outside_fanout();
  if (mapping_for(owner_.account(), first.subject) != nullptr) return 0;
  const std::size_t payload_size = first.payload.size();
  publication next = owner_.begin_publishing(now());
  next.from.is_busy = host_.with.flow.tasks.is_input_busy();
  protocol::batch_item& item = next.item;
  item.subject = first.subject;
  item.header_size = header_bytes;
  item.total_size = static_cast<std::uint32_t>(header_bytes + payload_size);

  std::array<char, 40> front{};
  char* end = protocol::put(front.data(), "25 ");
  end = protocol::put(std::to_chars(end, end + digits_max, item.total_size).ptr, "\r\n");
  std::memcpy(end, first.headers.data(), header_bytes);
  const auto front_size = static_cast<std::size_t>(end - front.data()) + header_bytes;
  item.body_bytes = item.stride = static_cast<std::uint32_t>(front_size + payload_size + 2);

  const std::string_view same = input.substr(0, packet_size - payload_size);
  const std::size_t room =
      std::min<std::size_t>(host_.with.fanouts.item_bytes_max(), arena::block_bytes_max);
  const std::size_t count_max =
      std::min(input.size() / packet_size, room / (item.stride + item.subject.size() + 8));
  while (item.count < count_max &&
         protocol::equal_texts(input.substr(item.count * packet_size, same.size()), same))
    ++item.count;
  if (owner_.limiter_ != nullptr) item.count = std::max(owner_.limiter_->count_allowed(item), 1U);

  host_.batch_bodies.resize(arena::block_bytes_max + slack_bytes);
  char* const bodies = host_.batch_bodies.data();
  for (std::size_t i = 0; i < item.count; ++i) {
    char* const body = bodies + i * item.stride;
    std::memcpy(body, front.data(), front.size());
    protocol::put(
        protocol::put(body + front_size, input.substr(i * packet_size + same.size(), payload_size)),
        "\r\n");
  }
  item.body = bodies;
  next.ends_input = input.size() == packet_size;
  const std::size_t stride = item.stride;
  return static_cast<std::size_t>(
             owner_.take_item(next, *next.match(host_.with.interest), bodies, now()) - bodies) /
         stride;
}

void mqtt_host::adopt(client_session& client) {
  client.speak_mqtt(module->accept(std::make_unique<mqtt_port>(*this, client)));
}

}  // namespace wirebird::broker
