#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/slice_queue.hh"
#include "dataplane/broker/api/session_port.hh"
#include "dataplane/broker/client/advisory.hh"
#include "dataplane/broker/client/burst_prefetch.hh"
#include "dataplane/broker/client/client_host.hh"
#include "dataplane/broker/client/client_input.hh"
#include "dataplane/broker/client/client_login.hh"
#include "dataplane/broker/client/client_subscriptions.hh"
#include "dataplane/broker/client/drop_reports.hh"
#include "dataplane/broker/connection/input/rate_limiter.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/insight/client_meter.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/message_stages.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/connect_options.hh"
#include "protocol/ops.hh"
#include "protocol/writer.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// One client: the operations of the NATS client protocol. The broker owns it, on its thread, until
/// its subscriptions are gone from the table, which may be after its connection has ended. Idle it
/// uses about 1 KiB, half of that for what CONNECT said.
///
/// Without a login every operation is served, also before CONNECT. Where a login is required, only
/// CONNECT is served before it.
class client_session final : public publisher {
 public:
  struct collaborators : message_stages {
    flow_control& flow;
    client_host& host;
    class logins& logins;
    const slow_consumer_advisories& advisories;
    const protocol::server_info* const& identity;
    const siphash_key& secret;
    id_source& ids;
    random& choices;
    latency_tracker& latency;
    routed_replies& routed;
    own_messages& own;
    client_subscriptions::collaborators for_subscriptions;
    message_builder mapped;  ///< the messages that a client publishes, after a subject mapping
    burst_prefetch expected{};
  };

  client_session(collaborators&, stream::connection&, std::uint64_t id, instant now) noexcept;

  /// Sends INFO and begins to count as open. returns: false when there is no memory; then the
  /// session must be destroyed at once.
  [[nodiscard]] bool greet(std::string_view info_line, instant now);
  /// Before greet(): the client speaks MQTT, so it gets neither INFO nor PING.
  void speak_mqtt(std::unique_ptr<client_dialect>) noexcept;
  /// After greet(): joins `$G` unless a login is required.
  void admit(instant now);
  /// In place of greet(): it is wirebird-control. It gets no INFO, sends no CONNECT and has no
  /// login.
  void become_control() noexcept;
  /// Likewise for a thread of this process, in any account. Its requests may get a 503.
  void become_internal(account_state& in) noexcept {
    become_control();
    terms_.account = &in;
    no_responders_ = true;
  }
  /// After become_internal(): see catalogue_client.cc.
  void become_catalogue() noexcept;
  [[nodiscard]] bool is_catalogue() const noexcept { return is_catalogue_; }

  /// For an internal client. lifetime: the limits outlive it.
  void set_limits(const protocol::limits& of_parser) noexcept { input_.set_limits(of_parser); }
  /// Publishes a single message whose mapping and permission have been dealt with.
  void publish_checked(publication&, const audience&, instant now);

  // stream::handler and subscriber.
  void on_bytes(slice_queue& unread, instant now) override;
  [[nodiscard]] bool on_lone_input(byte_view, instant now) override;
  void on_progress(instant now) override;
  void on_ended(stream::end_reason, instant now) override;
  void prefetch_state() const noexcept override;
  void expect_bytes(byte_view) noexcept override;
  [[nodiscard]] client_identity identity() const noexcept override;
  void retire(subscription&) override;
  [[nodiscard]] client_dialect* dialect() const noexcept override { return dialect_.get(); }

  // For the broker.
  /// requires: its connection has not ended.
  [[nodiscard]] session_summary summary() const noexcept;
  [[nodiscard]] stream::path_facts facts() const noexcept { return connection_->facts(); }
  [[nodiscard]] client_subscriptions& subscribed() noexcept { return subscriptions_; }
  /// INFO has changed: sends it if the client understands that, now or after its first PONG.
  void tell_info(instant now);
  /// Sends an INFO with `ldm`, if the client understands that.
  void ask_to_leave(instant now);
  /// Sends a PING, whose PONG proves that the client has read all earlier messages.
  void request_receipt(instant now) { keepalive_.request_receipt(now); }
  [[nodiscard]] bool awaits_receipt() const noexcept { return keepalive_.awaits_receipt(); }
  /// The heap has no room for this client.
  void refuse_for_memory(instant now);
  /// The server has as many clients as `max_connections` allows.
  void refuse_for_server(instant now);
  /// Closes it if the server has more than that.
  void close_if_server_is_overfull(instant now);
  /// Applies a new configuration: a client that the new configuration knows with the same
  /// credentials gets its new permissions, one that it does not know is closed, and all others log
  /// in again.
  /// `successors`: null if only the accounts have changed.
  void review(const auth::user_mapping* successors, instant now);
  /// `$G` before the login.
  [[nodiscard]] account_state& account() const noexcept { return *terms_.account; }
  /// Those of its account, or of its user token.
  [[nodiscard]] const protocol::limits& limits() const noexcept;
  /// Closes it if its account has more clients than it may have.
  void close_if_surplus(instant now);
  /// Enters its traffic since the last call into the ranking of clients. Nothing once it is closed.
  void rank_traffic() noexcept;
  /// returns: null when no login was ever required.
  [[nodiscard]] client_login* login() noexcept { return login_.get(); }
  [[nodiscard]] login_party* party() noexcept override { return login_.get(); }

  std::uint32_t position = 0;  ///< in the broker's table of sessions

 private:
  friend class invariant_checks;
  friend class client_input;
  friend class client_login;
  friend class mqtt_port;

  void on_closing(close_reason, instant now) override;
  void on_barrier_passed(barrier_wait, instant now) override;
  void withdraw() override;
  [[nodiscard]] bool is_busy() const noexcept override {
    return dialect_ != nullptr && dialect_->is_busy();
  }
  /// The subscriptions of an MQTT client stay until its close, because its session stores them.
  [[nodiscard]] bool is_withdrawn() const noexcept { return is_peer_gone() && dialect_ == nullptr; }
  void schedule_clean_up() noexcept { flow_.tasks.wake(upkeep_, stream::work_class::transition); }
  /// Resumes input that has yielded. Removes the subscriptions of a closed or withdrawn client, and
  /// at last the session.
  void upkeep(instant);
  [[nodiscard]] bool takes_info() const noexcept {
    return is_connected_ && has_ponged_ && connect_->protocol >= 1;
  }
  [[nodiscard]] bool is_before_login() const noexcept {
    return login_ != nullptr && login_->is_pending();
  }

  // client_account.cc: membership in an account.
  /// What a client adds to the heap memory of its account, besides its subscriptions.
  [[nodiscard]] static constexpr std::size_t member_bytes() noexcept {
    return sizeof(client_session) + sizeof(protocol::connect_options);
  }
  /// Moves it into the account. returns: false if that is full; then the client is closed.
  /// requires: no subscription, unless it is a member already.
  [[nodiscard]] bool join(account_state&, instant now);
  /// Reports its login, once for each account that it joins.
  void announce(instant now);
  void leave_account() noexcept;
  /// Stops counting against the connection limits of the server, the account and the user.
  void release_connection_slots();
  void refuse_for_account(instant now);
  /// Chooses the limits of its parser.
  void apply_limits() noexcept;
  [[nodiscard]] bool has_too_many_subscriptions() const noexcept;

  // client_flow.cc: its rate limit and its slow-consumer policy.
  /// After its user, its account or their settings have changed.
  void apply_flow_rules(instant now);
  /// Moves its subscriptions to the value tables that its policy and its terms now call for.
  void rejoin_tables();
  void on_dropped(instant now) override;
  void report_stall(const publisher_stall&, instant now) override;
  [[nodiscard]] const auth::flow_rules* flow_rules_of_user() const noexcept override;
  void end_flow_rules(instant now);
  [[nodiscard]] flow_summary describe_flow() const noexcept;

  // client_publish.cc: from bytes to published messages.
  /// Asks the admission gates, which may pause the client. `subject` is empty if it is unknown.
  /// requires: they are active.
  [[nodiscard]] bool passes_gates(std::string_view subject, std::size_t bytes, bool is_complete,
                                  instant now);
  /// The same for the messages that take_batch() would publish.
  [[nodiscard]] bool batch_passes_gates(std::string_view input, instant now);
  /// Publishes the messages at the front that lie whole in this input and are plainly spelled.
  /// returns: whether there was one. If not, the parser must read.
  [[nodiscard]] bool take_batch(std::string_view& input, instant now);
  /// The same for lone input that is exactly one such message, of a client that publishes directly.
  /// returns: false if on_bytes() has to read it.
  [[nodiscard]] bool take_lone(std::string_view input, instant now);
  /// Finishes take_lone() for a message with a direct plan that needs a batch.
  void append_lone(const protocol::batch_item&, std::uint64_t hash, match_result& plan,
                   instant now);
  /// Finishes it for any other message.
  [[nodiscard]] bool take_lone_item(const protocol::batch_item&, std::uint64_t hash,
                                    match_result& plan, const char* line, instant now);
  /// Whether the server has to do nothing about the item's headers.
  [[nodiscard]] bool has_plain_headers(const protocol::batch_item&) const;
  /// Whether nothing but its permissions stands between its messages and the fan-out.
  [[nodiscard]] bool publishes_directly() const noexcept;
  /// returns: whether the plan that was looked up last permits the message, which then counts as
  /// published for the requests that the client serves.
  [[nodiscard]] bool admits_directly(const protocol::batch_item&);
  /// Publishes the messages of the item at `line` until the client has to stop. returns: the
  /// position behind the last one. The parser has to read a message that is left.
  [[nodiscard]] const char* take_item(publication&, match_result& plan, const char* line,
                                      instant now);
  /// returns: whether a message that begins with this operation is accepted.
  [[nodiscard]] bool may_begin_message(const protocol::publish_op&, instant now);
  /// returns: the publication for the next messages of this client, without an item.
  [[nodiscard]] publication begin_publishing(instant now) noexcept;
  /// Publishes as many messages as go together, and leaves their number in the item.
  void publish(publication&, match_result& plan, instant now);
  /// Prepares the next item after a sliced fan-out, and pauses the client if that is unfinished.
  void on_fanout(publication&, instant now);
  /// Publishes a message that arrived in pieces, or in another spelling.
  void publish_gathered(stored_handle, instant now);
  /// Whether this client may not publish there, whatever the permissions say.
  [[nodiscard]] bool is_reserved(std::string_view subject) const noexcept;
  /// Whether the server may publish trace events there for this client.
  [[nodiscard]] bool may_trace_to(std::string_view destination) const noexcept;
  /// The same after any subject mapping. returns: whether the messages were permitted.
  bool publish_as_named(publication&, match_result& plan, instant now);
  /// The same in an account with mappings or latency tracking.
  void publish_inspected(publication&, match_result& plan, instant now);
  /// Publishes messages that reach another account.
  /// See routed_responses::publish_with_prefix().
  [[nodiscard]] bool publish_routed(publication&, instant now);
  void publish_across(publication&, match_result& targets, instant now);
  /// Answers the first message, which asks for this client's user. In user_info.cc.
  void answer_user_info(publication&, match_result& targets, instant now);
  /// `before`: its traffic when the read began. `has_written`: the read has caused output.
  void end_read(const session_traffic& before, bool has_written, std::size_t left_bytes,
                instant now);
  void count_input_since(const session_traffic& before, instant now);
  void count_published(const protocol::batch_item&, instant now) noexcept;
  /// If the item may not be published, the client gets the error for its first message.
  [[nodiscard]] bool permits(publication&, instant now);
  void refuse_reserved(std::string_view how, std::string_view subject, instant now);
  void refuse_subject(std::string_view subject, instant now);

  /// Closes the catalogue unless it may carry out this operation of the parser.
  [[nodiscard]] bool admits_as_catalogue(protocol::event, const protocol::parser&, instant now);

  // client_traffic.cc: the traffic insight.
  void sample_published(const protocol::batch_item&, instant now) noexcept;
  void note_if_unmatched(const publication&, const match_result& targets) noexcept;
  void note_refused(std::string_view subject, instant now) noexcept;
  [[nodiscard]] sampled_client as_sampled() const noexcept;

  // client_ops.cc: one handler per operation.
  void on_connect(std::string_view json, instant now);
  /// Has the credentials in `connect_` checked.
  void log_in(instant now);
  /// Applies the accepted CONNECT.
  void enter(instant now);
  /// `reason`: for the log; without one, that of the pending login.
  void refuse_login(instant now, std::string_view reason = {});
  void on_info(std::string_view json, instant now);
  void on_subscribe(const protocol::subscribe_op&, instant now);
  void refuse_subscription(const protocol::subscribe_op&, instant now);
  void on_unsubscribe(const protocol::unsubscribe_op&, instant now);
  void finish_unsubscribe(instant now);
  /// Other workers must hear of a change before the next PONG.
  void on_interest_changed();
  void on_ping(instant now);
  void pong(instant now);
  void on_client_error(std::string_view text, instant now);
  /// Tells the client and the log; the connection stays open.
  void refuse_operation(counter&, std::string_view text, std::string_view log_text, instant now);
  void refuse_operation(counter& count, std::string_view text, instant now) {
    refuse_operation(count, text, text, now);
  }
  void acknowledge(instant now) {
    if (verbose_) reply(protocol::ok_line, now);
  }

  collaborators& with_;
  std::unique_ptr<client_dialect> dialect_;  ///< null: it speaks the NATS protocol
  std::unique_ptr<client_login> login_;      ///< null: none was ever required
  std::unique_ptr<rate_limiter> limiter_;    ///< null: it has no rate limit
  std::uint32_t caught_up_bytes_ = 0;  ///< unread input that arrived before the last UNSUB's wait
  std::uint16_t info_known_;           ///< number of the INFO that the client got last
  bool is_connected_ : 1 = false;      ///< its CONNECT was accepted
  bool verbose_ : 1 = true;
  bool pedantic_ : 1 = true;
  bool is_catalogue_ : 1 = false;
  bool has_ponged_ : 1 = false;             ///< to the client, after its CONNECT
  bool is_counted_out_ : 1 = false;         ///< it is off the number of open clients already
  bool is_member_ : 1 = false;              ///< it has joined account()
  bool is_counted_in_account_ : 1 = false;  ///< towards the limit of connections
  bool is_asked_to_leave_ : 1 = false;
  bool is_announced_ : 1 = false;  ///< account() has had its CONNECT event
  client_input input_;
  // A plain message touches none of the following members; see prefetch_state().
  instant start_;
  client_subscriptions subscriptions_;
  std::unique_ptr<protocol::connect_options> connect_;  ///< null before CONNECT
  std::unique_ptr<drop_reports> drop_reports_;          ///< null: nothing was dropped yet
  client_roster::entry* listed_ = nullptr;              ///< null unless it counts against limits
  subscription* pending_unsubscribe_ = nullptr;         ///< the UNSUB of it waits for other workers
  client_meter meter_;
  stream::job<client_session, &client_session::upkeep> upkeep_{*this};
};

static_assert(sizeof(client_session) + sizeof(protocol::connect_options) <= 1448);

}  // namespace wirebird::broker
