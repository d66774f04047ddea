#pragma once

#include "dataplane/broker/replies/budgeted_replies.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "protocol/subject.hh"
#include "tests/mqtt/unit/fake_jetstream.hh"

#include <gtest/gtest.h>

/// Stand-ins for the interfaces in dataplane/broker/api: one worker with one account.
namespace wirebird::mqtt::test {

struct worker_data {
  broker::options options;
  broker::counters counters;
  timer_wheel wheel{instant()};
  std::size_t holds = 0;
  std::unique_ptr<broker::reply_store> reply_entries =
      broker::make_reply_store({options.heap_bytes_max, counters, wheel, [] { return false; }});
};

class fake_worker final : worker_data, public worker_services, public broker::account_port {
 public:
  /// A local client. Its messages reach JetStream and the other local clients in a later step.
  struct client final : broker::local_client {
    client(fake_worker& of, listener& to) : worker(of), receiver(to) {}

    bool connect() override {
      if (!std::exchange(is_connected, true)) receiver.on_connected();
      return true;
    }
    void publish(const internal_message& live, const std::optional<std::string>&) override {
      worker.publish(live);
    }
    void send(const internal_message& sent) override {
      connect();
      worker.soon([this, kept = kept_message(sent)] {
        worker.route(kept.view(), this);
        worker.held.push_back(kept);
        if (!worker.is_stopped) worker.release_requests();
      });
    }
    void subscribe(std::string_view subject, std::uint64_t sid, std::string_view) override {
      connect();
      worker.subscriptions_[{this, sid}] = subject;
    }
    void unsubscribe(std::uint64_t sid) override { worker.subscriptions_.erase({this, sid}); }
    std::size_t unsent_bytes() const noexcept override { return 0; }

    fake_worker& worker;
    listener& receiver;
    bool is_connected = false;
  };

  fake_worker() : worker_services({options, options.limits, counters, wheel, holds, instant()}) {
    settings->sha256 = [](std::string_view text) {
      std::array<std::uint8_t, 32> digest{};
      for (std::size_t i = 0; i < digest.size(); ++i)
        digest[i] = static_cast<std::uint8_t>(std::hash<std::string_view>()(text) >> i);
      return digest;
    };
    options.mqtt = settings;
  }

  /// Runs all work that is due within this time.
  void run(duration time = {}) {
    const instant end = now + time;
    while (!work_.empty() && work_.begin()->first <= end) {
      now = work_.begin()->first;
      work_.extract(work_.begin()).mapped()();
    }
    wheel.advance(now = end);
  }
  /// Gives a message to the local clients that have subscribed to its subject.
  void route(const internal_message& sent, const client* from = nullptr,
             std::string_view shown = {}) {
    for (const auto& [key, pattern] : decltype(subscriptions_)(subscriptions_))
      if (key.first != from && protocol::matches(pattern, sent.subject))
        key.first->receiver.on_message(key.second, {shown.empty() ? sent.subject : shown,
                                                    sent.payload, sent.headers, sent.reply});
  }
  /// returns: 0 unless a local client has subscribed to exactly this subject.
  std::uint64_t sid_of(std::string_view subject) const {
    for (const auto& [key, pattern] : subscriptions_)
      if (pattern == subject) return key.second;
    return 0;
  }
  void release_requests() {
    for (const kept_message& each : std::exchange(held, {}))
      if (jetstream.has_no_responder(each.subject))
        route({each.reply, {}, "NATS/1.0 503\r\n\r\n"});
      else if (const auto response = jetstream.handle(each); response && !each.reply.empty())
        route({each.reply, *response});
  }
  void publish(const internal_message& live) {
    EXPECT_FALSE(is_in_fanout) << "published within a fan-out";
    published.emplace_back(live);
  }

  void soon(continuation next) override { after({}, std::move(next)); }
  void after(duration delay, continuation next) override {
    work_.emplace(now + delay, std::move(next));
  }
  void after_other_workers(continuation next) override { soon(std::move(next)); }
  bool was_stalled_at(instant) const noexcept override { return false; }
  bool may_take(std::size_t, std::size_t) const noexcept override { return has_memory; }
  std::size_t output_bytes_max() const noexcept override { return output_share; }
  broker::reply_store& replies() noexcept override { return *reply_entries; }
  account_port& account(accounts::account_id) override { return *this; }
  broker::server_description server() const noexcept override {
    return {"ID", "name", {}, true, 1};
  }
  bool has_links() const noexcept override { return false; }
  std::int64_t hub_max_payload() const noexcept override { return INT64_MAX; }
  std::string unique_text() override { return std::to_string(++texts_); }
  void log(std::string_view line) override { logged.emplace_back(line); }
  std::string quote(std::string_view text) const override { return std::string(text); }

  accounts::account_id id() const noexcept override { return 0; }
  std::string_view name() const noexcept override { return "$G"; }
  const accounts::account* definition() const noexcept override { return nullptr; }
  std::unique_ptr<broker::local_client> make_client(broker::local_client::listener& to) override {
    return std::make_unique<client>(*this, to);
  }
  void charge(heap_charge& paid, std::size_t bytes) const noexcept override {
    paid.set(record_, bytes);
  }
  std::size_t charged_bytes() const noexcept override { return record_->heap_bytes; }
  bool has_subscribers(std::string_view subject) const override {
    return jetstream.has_leader && subject.starts_with(message_stream.prefix);
  }
  bool has_queue(std::string_view, std::string_view) const override { return false; }
  std::vector<std::string> queues(std::string_view subject, std::string_view) const override {
    const auto found = announced.find(subject.substr(subject.rfind('.') + 1));
    return found == announced.end() ? std::vector<std::string>() : found->second;
  }
  std::size_t interested_peers(std::string_view) const override { return 0; }
  void deliver_to_hooked(const internal_message& live) override { publish(live); }
  std::string_view mapped(std::string_view subject) override { return subject; }
  std::vector<broker::import_target> importers_of(std::string_view, bool) override { return {}; }
  bool imports(accounts::account_id, std::string_view) const override { return false; }

  const std::shared_ptr<mqtt_rules> settings = std::make_shared<mqtt_rules>();
  broker::route_rules& routes = options.route;
  fake_jetstream jetstream;
  bool is_stopped = false;  ///< JetStream reads nothing, so requests stay in `held`
  std::vector<kept_message> held;
  std::vector<kept_message> published;
  std::vector<std::string> logged;
  bool is_in_fanout = false;
  bool has_memory = true;
  static constexpr std::size_t output_share = std::size_t{1} << 20;
  /// What other workers announce, by the last token of the subject.
  std::map<std::string_view, std::vector<std::string>> announced;

 private:
  std::multimap<instant, continuation> work_;
  std::map<std::pair<client*, std::uint64_t>, std::string> subscriptions_;
  std::shared_ptr<accounts::account_record> record_ =
      std::make_shared<accounts::account_record>("$G");
  std::uint64_t texts_ = 0;
};

/// The broker's side of a client that needs no login.
struct fake_port final : broker::session_port {
  using view = std::string_view;

  explicit fake_port(fake_worker& of) : worker(of) {}

  void read() {
    view rest = input;
    dialect->parse({}, rest);
    input = std::string(rest);
  }

  void log_in(view name, view user_name, view) override {
    said.name = name;
    said.user = user_name;
    dialect->on_login();
  }
  const protocol::connect_options& credentials() const noexcept override { return said; }
  std::shared_ptr<const auth::user> user() const noexcept override { return nullptr; }
  const auth::permissions* permissions() const noexcept override { return nullptr; }
  accounts::account_id account() const noexcept override { return 0; }
  std::size_t max_payload() const noexcept override { return 4096; }
  bool is_websocket() const noexcept override { return false; }
  const stream::tls_facts* tls() const noexcept override { return nullptr; }

  bool may_read() const noexcept override { return is_open() && !paused; }
  void pause() noexcept override { paused = true; }
  void resume() override {
    paused = false;
    worker.soon(pending.guard([this] { read(); }));
  }
  bool is_paused() const noexcept override { return paused; }
  void pause_for_memory() noexcept override { ADD_FAILURE(); }
  bool is_paused_for_memory() const noexcept override { return false; }
  bool admits_message(std::string_view) override { return true; }
  void note_activity() noexcept override {}
  void gather(const slice&, view&, std::uint32_t, std::string&) override { ADD_FAILURE(); }
  void read_kept_input(const continuation& read_it) override { read_it(); }
  std::size_t unread_bytes() const noexcept override { return input.size(); }
  bool has_peer_ended() const noexcept override { return false; }
  void wait_for_workers() override { dialect->on_workers_caught_up(); }

  void publish(const internal_message& live, const std::optional<std::string>&) override {
    worker.publish(live);
  }
  std::size_t publish_batch(const internal_message& first, view, std::size_t) override {
    worker.publish(first);
    return 1;
  }
  void end_batch() override {}
  void count_published(view, std::size_t) noexcept override {}
  bool is_reserved(view) const noexcept override { return false; }
  bool is_reserved_reply(view) const noexcept override { return false; }
  bool use_response_permit(view) override { return false; }

  outcome subscribe(view, view, view sid) override {
    sids.emplace(sid);
    return outcome::added;
  }
  bool subscribe_to_inbox(view) override { return sids.emplace(broker::inbox_sid).second; }
  void unsubscribe(view sid) override { sids.erase(std::string(sid)); }
  void join_subgroup(view, view) override {}
  void set_hook(view, broker::delivery_hook, bool) noexcept override {}
  bool is_subscribed(view sid) const noexcept override { return sids.contains(sid); }
  bool may_receive(view sid, view) const override { return is_subscribed(sid); }
  bool may_receive_all(view sid) const noexcept override { return is_subscribed(sid); }

  void send(view bytes) override {
    if (!is_open()) return;
    output.append(bytes);
    written_bytes += bytes.size();
  }
  void send_last(view bytes) override { output.append(bytes); }
  void count_delivered(std::size_t) override {}
  void count_for_subscription(view) noexcept override {}
  void note_request(view, view) override {}
  void permit_response(view reply, view headers) override { permits.emplace(reply, headers); }
  std::size_t output_bytes() const noexcept override { return output.size(); }
  broker::output_range output_positions() const noexcept override {
    return {written_bytes - output.size(), written_bytes - output.size(), written_bytes};
  }
  bool is_peer_gone() const noexcept override { return false; }

  void log_error(view) override {}
  void trace_input(view) override {}
  void refuse_publish(view) override { ADD_FAILURE(); }
  void refuse_reply(view) override { ADD_FAILURE(); }
  void refuse_subscription(view, view) override { ADD_FAILURE(); }
  std::function<void(view)> later_refusal() const override { return {}; }

  bool is_open() const noexcept override { return !closed_for; }
  void close(close_reason reason, view) override {
    if (closed_for) return;
    closed_for = reason;
    const bool was_in_fanout = std::exchange(worker.is_in_fanout, true);
    dialect->on_closing(reason, worker.now);
    worker.is_in_fanout = was_in_fanout;
  }
  void close_after_input(close_reason reason, std::optional<duration>) override {
    close(reason, {});
  }
  void close_as_stale() override { close(close_reason::stale_connection, {}); }
  void enable_keepalive() noexcept override { uses_keepalive = true; }

  fake_worker& worker;
  broker::client_dialect* dialect = nullptr;
  broker::work_handle pending;
  protocol::connect_options said;
  std::set<std::string, std::less<>> sids;
  std::map<std::string, std::string> permits;  ///< the headers of requests, by reply subject
  std::string input;
  std::string output;
  std::uint64_t written_bytes = 0;
  std::optional<close_reason> closed_for;
  bool paused = false;
  bool uses_keepalive = false;
};

}  // namespace wirebird::mqtt::test
