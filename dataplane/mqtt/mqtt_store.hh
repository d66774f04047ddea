#pragma once

#include "dataplane/mqtt/absent_sessions.hh"
#include "dataplane/mqtt/backlog_turns.hh"
#include "dataplane/mqtt/group_directory.hh"
#include "dataplane/mqtt/import_queue.hh"
#include "dataplane/mqtt/retained_index.hh"
#include "dataplane/mqtt/retained_reader.hh"
#include "dataplane/mqtt/session_handover.hh"
#include "dataplane/mqtt/stream_setup.hh"
#include "protocol/mqtt/envelopes.hh"

#include <deque>
#include <unordered_map>

namespace wirebird::mqtt {

/// JetStream cannot tell a lost server from a partition, so this has to outlast partitions.
inline constexpr duration clean_consumer_expiry = std::chrono::hours(24);
/// JetStream starts an election after 4 to 9 s, and may need a second one.
inline constexpr duration election_time_max = 20s;
/// Follows the prefix of a stream in the write of await_writes().
inline constexpr std::string_view barrier_subject = "$MQTT.barrier";

/// `tag`: of the envelope in which the message was posted; empty for any other message.
using message_handler = std::function<void(const internal_message&, std::string_view tag)>;

/// The access of one worker to the JetStream of one account. Each handler is called once, with a
/// response or a timeout, and never from within the call that took it.
class mqtt_store final : broker::local_client::listener {
 public:
  mqtt_store(mqtt_service&, broker::account_port&);

  [[nodiscard]] const mqtt_rules& rules() const noexcept { return *worker.rules.mqtt; }
  /// returns: when so many consecutive requests would have timed out.
  [[nodiscard]] instant deadline(int requests = 1) const noexcept {
    return worker.now + requests * rules().api_timeout;
  }
  /// returns: the subject after the account's mappings; empty if they drop the message.
  [[nodiscard]] std::string mapped(std::string_view subject) const;
  [[nodiscard]] broker::local_client& client() const noexcept { return *client_; }
  void send(const internal_message& of) const { client_->send(of); }
  /// Goes on when all workers know what this store has subscribed to and sent so far.
  void after_other_workers(const continuation& next) {
    worker.soon([this, next] { worker.after_other_workers(next); });
  }

  /// Publishes to a stream.
  void append(internal_message of, response_handler done) {
    request(of, "MS", purpose::message, std::move(done));
  }
  /// The same for a session record. With a `claimed` hash, all servers see the response, and close
  /// their client of that session.
  void append_session(internal_message, std::string_view claimed, response_handler);
  /// returns: the number of the request that the preceding call has made.
  [[nodiscard]] std::uint64_t last_request() const noexcept { return last_number_; }
  /// Forgets a request, if it is still open. Its handler is not called.
  void cancel(std::uint64_t number);
  /// Responds when the stream has processed its queued writes, which reads would overtake.
  void await_writes(const stream_names&, response_handler);
  /// Sends to an acknowledgement subject. The response is empty, so only is_outage() has a meaning.
  void acknowledge(internal_message of, response_handler done) {
    request(of, "ACK", purpose::acknowledgement, std::move(done));
  }
  /// Calls `$JS.API.<operation>[.<stream>[.<consumer>]]`.
  void call(std::string_view operation, const stream_names&, std::string_view json,
            response_handler, std::string_view consumer = {});
  void load_last(const stream_names& in, std::string_view subject, response_handler done) {
    call("STREAM.MSG.GET", in, object_of("last_by_subj", subject), std::move(done));
  }
  [[nodiscard]] std::string session_subject(std::string_view hash) const {
    return std::string(streams.session_prefix()).append(hash);
  }
  void load_session(std::string_view hash, response_handler done) {
    load_last(session_stream, session_subject(hash), std::move(done));
  }
  /// Loads the first message of `$MQTT_sess` from this sequence on, when the store is not busy.
  void scan_sessions(std::string_view filter, std::uint64_t from, const response_handler&);
  void load_next(const stream_names&, std::string_view subject, std::uint64_t from,
                 response_handler);
  void delete_message(const stream_names& in, std::uint64_t sequence, response_handler done) {
    call("STREAM.MSG.DELETE", in, object_of("seq", sequence, "no_erase", true), std::move(done));
  }
  void purge(const stream_names& in, std::string_view subject, response_handler done) {
    call("STREAM.PURGE", in, object_of("filter", subject), std::move(done));
  }
  /// returns: the settings that the push consumers of sessions and of groups have in common.
  [[nodiscard]] protocol::json_object_writer consumer_configuration(
      const std::string& name, const std::string& deliver_subject, const std::string& filter,
      duration inactive_threshold) const;
  /// Creates or updates a durable consumer.
  void add_consumer(const stream_names&, const std::string& name,
                    protocol::json_object_writer configuration, response_handler);
  /// Requests the state of a consumer of `$MQTT_msgs` when the store is not busy.
  void query(const std::string& consumer, response_handler);
  /// Finds the last sequence of `$MQTT_msgs` behind what all workers have published so far. The
  /// result is 0 if the consumer has finished with those messages, and UINT64_MAX in an outage.
  void find_backlog(const std::string& consumer, const std::function<void(std::uint64_t)>& done);
  /// Starts the operation when the store is not busy, and again 2 s after each outage.
  void repeat_in_outage(int attempts, const std::function<void(response_handler)>& operation,
                        const response_handler& done);
  /// For `$MQTT_msgs`. Nothing waits for this, so it is repeated during an outage.
  void delete_consumer(const std::string& name);
  void delete_consumers(const session_record&);

  /// So much is unanswered that clients should wait. JetStream drops what its queues cannot hold.
  [[nodiscard]] bool is_busy() const noexcept { return is_full() || !waiting_.empty(); }
  [[nodiscard]] std::size_t open_requests() const noexcept { return requests_.size(); }
  /// `or_stalled`: a publisher with QoS 0 keeps the pace of JetStream only while that responds.
  void when_free(continuation, bool or_stalled = false);
  /// JetStream has left all requests unanswered for some tenths of a second.
  [[nodiscard]] bool is_stalled() const noexcept;
  /// It is stalled, and the reserve for publishers that do not wait is used up.
  [[nodiscard]] bool is_overrun() const noexcept;
  /// The last request has timed out.
  [[nodiscard]] bool is_silent() const noexcept { return is_silent_; }

  /// The handler also gets what is posted to id() with the result as the tag.
  /// returns: the number for stop_listening().
  [[nodiscard]] std::uint64_t listen(std::string_view subject, message_handler,
                                     std::string_view queue = {});
  /// Announces a fact to announced() on all servers until stop_listening().
  [[nodiscard]] std::uint64_t announce(std::string_view subject, std::string_view name) {
    return listen(
        subject, [](const auto&...) {}, name);
  }
  void stop_listening(std::uint64_t);
  /// returns: the names that are announced for `prefix` + `subject`. Permissions that deny these
  /// subjects still admit a subscription that begins with wildcards, so such a one does not count.
  [[nodiscard]] std::vector<std::string> announced(const std::string& prefix,
                                                   std::string_view subject) const {
    return account.queues(std::string(prefix).append(subject), prefix);
  }
  /// Passes a message to listeners of any store of the account, also of this one.
  void post(envelope, const internal_message&);

  /// Messages before MQTT 5 carry their RETAIN flag in a header, which NATS subscribers see, only
  /// after a subscription of the account has asked for Retain As Published on some server.
  void request_retain_flags();
  [[nodiscard]] bool are_retain_flags_requested() const;
  /// Tells all servers for an hour that live subscribers have this message with QoS 2.
  void announce_published(std::string_view copy_id);
  [[nodiscard]] bool is_published(std::string_view copy_id) const;

  /// The domain in the subjects of new session streams; may be empty.
  [[nodiscard]] const std::string& domain() const noexcept { return domain_; }
  /// This server, as records name it.
  [[nodiscard]] const std::string& origin() const noexcept { return origin_; }
  /// returns: a hash of the name of the cluster, or else of the ID of this server.
  [[nodiscard]] std::string cluster_tag() const {
    const broker::server_description server = worker.server();
    return rules().short_hash(server.cluster.empty() ? server.id : server.cluster);
  }
  /// Unique among all stores of all servers.
  [[nodiscard]] const std::string& id() const noexcept { return id_; }
  /// returns: the beginning of the IDs of that server's stores.
  [[nodiscard]] static std::string process_tag(const mqtt_rules&, std::string_view server_id);
  /// A larger write would close the leaf connection to the hub that stores it.
  [[nodiscard]] std::size_t message_bytes_max() const noexcept;
  /// Whether this server is part of the JetStream that it uses.
  [[nodiscard]] bool is_local() const noexcept;
  /// Whether a worker of this process has written the record.
  [[nodiscard]] bool is_from_this_process(const session_record&) const noexcept;
  /// The same for any process of this server. returns: false if the record cannot prove that.
  [[nodiscard]] bool is_from_this_server(const session_record&) const noexcept;
  /// Whether an earlier process of this server has written it, and so cannot be its owner any more.
  [[nodiscard]] bool has_restarted_since(const session_record& of) const noexcept {
    return is_local() && is_from_this_server(of) && !is_from_this_process(of);
  }
  /// `$MQTT.JSA.<id>.`
  [[nodiscard]] const std::string& reply_prefix() const noexcept { return reply_prefix_; }

  [[nodiscard]] std::vector<std::shared_ptr<mqtt_session>> sessions_of(std::string_view hash) const;

  mqtt_service& service;
  worker_services& worker;
  broker::account_port& account;
  stream_setup streams{*this};
  session_handover handover{*this};
  absent_sessions absent{*this};
  group_directory groups{*this};
  retained_reader retained{*this};
  retained_index retained_subjects{*this};
  import_queue imports{*this};
  backlog_turns turns{worker};
  std::size_t delivery_bytes = 0;  ///< the account's part of the delivery_budget
  /// The sessions that have a client or unfinished work, by the hash of the client ID. They add and
  /// remove themselves.
  std::multimap<std::string, std::shared_ptr<mqtt_session>, std::less<>> sessions;

 private:
  enum class purpose : std::uint8_t { api, message, session, acknowledgement };
  struct open_request {
    response_handler handler;
    instant deadline;
    std::size_t bytes;
    purpose serves;
  };
  struct waiter {
    continuation next;
    bool ends_at_stall;
  };

  void on_connected() override;
  void on_message(std::uint64_t sid, const internal_message&) override;
  void on_disconnected() override;
  void on_claim(std::string_view subject, const api_response&);
  void request(internal_message, std::string_view kind, purpose, response_handler);
  void finish(std::uint64_t number, const api_response&);
  void watch_deadlines();
  void serve_waiting();
  [[nodiscard]] bool is_full() const noexcept;
  [[nodiscard]] bool is_from_other_responder(purpose, const api_response&) const;

  broker::local_client::listener no_listener_;
  const std::unique_ptr<broker::local_client> client_ = account.make_client(*this);
  /// For post(), because a client does not get its own messages.
  const std::unique_ptr<broker::local_client> poster_ = account.make_client(no_listener_);
  std::string origin_;
  std::string id_;
  std::string reply_prefix_;
  std::string domain_;
  std::optional<std::string> storing_domain_;  ///< that has acknowledged the last session record
  std::string api_prefix_ = "$JS.API.";
  std::string reply_;  ///< for reuse
  std::map<std::uint64_t, open_request> requests_;
  std::unordered_map<std::uint64_t, message_handler> listeners_;
  std::deque<waiter> waiting_;
  std::size_t quiet_checks_ = 0;  ///< of the deadlines, since the last response
  std::size_t request_bytes_ = 0;
  std::uint64_t last_number_;  ///< of a request or a listener
  bool is_watching_ = false;
  bool is_serving_ = false;
  bool is_silent_ = false;
  bool wants_retain_flags_ = false;
};

}  // namespace wirebird::mqtt
