#pragma once

#include "dataplane/broker/mqtt/copy_matcher.hh"
#include "dataplane/broker/mqtt/group_member.hh"
#include "dataplane/broker/mqtt/retained_catch_up.hh"
#include "dataplane/broker/mqtt/stored_deliveries.hh"

#include <memory>
#include <set>

namespace wirebird::broker {

class mqtt_client;

/// The stored state of one client ID while a connection has it. Each write of its record names the
/// previous one, so only one connection in the cluster can go on. Open requests keep this object
/// beyond the end of its client.
class mqtt_session : public std::enable_shared_from_this<mqtt_session> {
 public:
  /// A session with an expiry of 0 is clean: it ends with its connection.
  mqtt_session(mqtt_store&, mqtt_client*, std::string_view client_id, std::uint32_t expiry_seconds);
  /// Deletes a session without a connection, unless its record has changed.
  static void expire(mqtt_store&, const mqtt::session_record&, std::uint64_t sequence);

  /// Takes the session over, and sends CONNACK. The client reads nothing until then.
  void open(bool starts_clean);
  // These two open the client's gate when later packets may follow.
  void subscribe(const std::vector<mqtt::filter_packet>&);
  void unsubscribe(const std::vector<mqtt::filter_packet>&);
  /// The client is closed.
  void end();
  [[nodiscard]] std::uint32_t expiry_seconds() const noexcept { return record_.expiry_seconds; }
  void set_expiry(std::uint32_t seconds);
  /// Before end(). requires: the session is not clean.
  void delay_will(delayed_will will) { will_ = std::make_unique<delayed_will>(std::move(will)); }

  /// A new connection wants this client ID.
  [[nodiscard]] handover_answer on_successor(const handover_request&);
  /// Some connection has written, or has tried to write, the record of this client ID.
  void on_claim(const mqtt::api_response&);
  /// Closes the client. `action` completes "unable to".
  void fail(std::string_view action, const mqtt::api_response&);
  /// As fail(), which makes a device repeat its packets. A device that has ended will not do so,
  /// and its remaining packets are processed without answers. returns: whether the client is still
  /// there.
  bool fail_unless_ended(std::string_view action, const mqtt::api_response&);
  /// Goes on once the present ledger is stored, if the client is still there. A clean session does
  /// so at once.
  void save_ledger(continuation);
  /// The same for the writes that have been asked for so far.
  void when_saved(continuation);

  /// returns: a function that calls `next` unless the client has gone.
  [[nodiscard]] auto while_connected(auto next) {
    return [self = shared_from_this(), call = std::move(next)](const auto&... arguments) {
      if (self->client() != nullptr) call(arguments...);
    };
  }
  /// returns: a function that calls `next`, and that must be called exactly once. A successor gets
  /// the session only after that call.
  [[nodiscard]] auto before_successor(auto next) {
    ++open_work_;
    return [self = shared_from_this(), call = std::move(next)](const auto&... arguments) {
      call(arguments...);
      --self->open_work_;
      self->wind_down();
    };
  }
  /// Leaves further messages in JetStream.
  void stop_deliveries();
  /// returns: null after end().
  [[nodiscard]] mqtt_client* client() const noexcept { return client_; }
  [[nodiscard]] mqtt_store& store() const noexcept { return store_; }
  [[nodiscard]] bool had_ledger() const noexcept { return had_ledger_; }
  [[nodiscard]] std::string pubrel_subject() const {
    return mqtt::pubrel_stream.subject("pubrel.").append(hash_);
  }
  [[nodiscard]] std::string unreleased_subject(std::string_view id) const {
    return mqtt::unreleased_stream.subject(mqtt::subject_of_client_id(record_.client_id))
        .append(".")
        .append(id);
  }

  [[nodiscard]] bool is_subscribing() const noexcept { return job_ != nullptr; }
  /// returns: the name; empty if the subscription has no consumer.
  [[nodiscard]] std::string consumer_of(const std::string& sid) const;
  /// returns: the names of its consumers if this is a clean session with a client.
  [[nodiscard]] std::vector<std::string> clean_consumers() const;
  /// Creates those consumers again, which does no harm to existing ones.
  void restore_clean_consumers();
  /// As subscriber::withhold(), for a message that the fan-out has not encoded yet.
  [[nodiscard]] bool on_live(const live_packets&);
  /// Counts a copy for a subscription that is not shared, if any of its copies may need pairing.
  void count_copy(std::string_view sid, copy_event, const internal_message& = {});
  /// returns: mqtt::refused_qos unless a granted filter has this subscription.
  [[nodiscard]] std::uint8_t granted_qos(const std::string& sid) const;
  /// Whether the session has, or is about to have, QoS 1 in this shared subscription.
  [[nodiscard]] bool uses_group_consumer(const std::string& sid) const {
    return groups_.contains(sid);
  }
  [[nodiscard]] bool has_joined_group(const std::string& sid) const {
    return groups_.contains(sid) && groups_.at(sid);
  }
  /// After a change of the client's permissions.
  void review_groups();
  /// Stops the deliveries of shared subscriptions, and leaves them if this is a clean session.
  void leave_clean_groups(const continuation& done);
  /// returns: the sids of the record's shared subscriptions with QoS 1, each with `false`.
  [[nodiscard]] static std::map<std::string, bool> groups_in(const mqtt::session_record&);
  [[nodiscard]] const std::string& hash() const noexcept { return hash_; }
  /// Whether a filter of this connection has, or has had, No Local.
  [[nodiscard]] bool has_no_local() const noexcept { return has_no_local_; }
  [[nodiscard]] mqtt::filter_options options_of(std::string_view sid) const;
  /// returns: the subscriptions through which the client receives this subject, without shared
  /// ones.
  [[nodiscard]] std::vector<std::string> sids_for(std::string_view subject) const;

  stored_deliveries deliveries{*this};
  std::unique_ptr<retained_catch_up> catch_up;  ///< null unless it has subscribed recently
  std::size_t unreleased = 0;  ///< QoS 2 messages of this connection that may lack their PUBREL

 private:
  /// One subscription of a filter. `a/#` has two, because it also matches `a`.
  struct filter_part {
    std::string subject;
    std::string sid;
    std::uint8_t qos;
    bool wants_retained = false;
  };
  /// A SUBSCRIBE in progress, or the filters of a resumed session, which have no packet identifier.
  struct filter_job {
    mqtt::filter_packet packet;
    /// The identifier and the number of filters of each SUBSCRIBE that `packet` combines.
    std::vector<std::pair<std::uint16_t, std::size_t>> requests{};
    std::size_t next = 0;
    std::vector<std::size_t> batch{};   ///< the filters whose consumers are being created
    std::set<std::string> requested{};  ///< the sids of those consumers
    std::size_t open_requests = 0;
    std::map<std::string, mqtt::consumer_record> new_consumers{};  ///< requested ones, by sid
    std::vector<filter_part> granted{};
    bool has_changed = false;
    bool has_joined = false;  ///< a shared subscription
    bool is_acknowledged = false;
  };

  /// The state of a connection that does not own its session yet.
  struct opening {
    instant refuse_at{};   ///< limits the wait for all predecessors
    instant give_up_at{};  ///< limits the retries of JetStream requests
    std::string unreachable_owner{};
    std::map<std::string, std::uint64_t> claims{};  ///< the latest one of each domain
    bool starts_clean = false;
  };
  /// What has been started after the end of the client.
  enum class ending : std::uint8_t { nothing, clean_up, gone };

  // mqtt_session_takeover.cc
  void wait_for_turn();
  void load();
  void on_record(const mqtt::stream_message&);
  void ask_owner(const std::string& owner, std::uint64_t sequence, instant since, duration timeout,
                 const continuation& when_free);
  /// returns: false if it has closed the client.
  [[nodiscard]] bool may_wait_longer();
  [[nodiscard]] bool is_flapping() const;
  void refuse_as_flapping();
  void claim(std::uint64_t replaced, const std::optional<mqtt::session_record>& old);
  void discard(const mqtt::session_record&);
  void retry(std::string_view action, const mqtt::api_response&);
  void accept(bool is_resumed);
  void close_as_replaced();
  void count_takeover();
  [[nodiscard]] std::uint64_t takeover_key() const;

  // mqtt_session.cc
  void save(continuation);
  void write();
  void write_record(std::uint64_t replaced, bool claims, response_handler);
  void wind_down();
  void clean_up();
  void delete_unsaved_consumers(int attempts = 60);
  void purge_unreleased(response_handler);
  [[nodiscard]] copy_matcher& copies_of(std::string_view sid);

  // mqtt_session_filters.cc
  [[nodiscard]] static std::vector<filter_part> parts_of(const mqtt::topic_filter&);
  [[nodiscard]] std::vector<filter_part> consumer_parts_of(const mqtt::topic_filter&) const;
  [[nodiscard]] static std::string filter_of(std::string_view sid);
  void set_options(const mqtt::topic_filter&);
  void add_filters();
  void end_filter_request_after_workers();
  void end_filter_request();
  void finish_batch();
  void grant_filter(const mqtt::topic_filter&);
  void refuse_filter(mqtt::topic_filter&, mqtt::reason_code);
  /// Drops the consumer of the subscription, or leaves its group.
  void stop_storing(const std::string& sid);
  void drop_consumer(const std::string& sid);
  void load_retained();
  void acknowledge_filters();
  void finish_filters();
  void listen(const filter_part&);

  // mqtt_session_consumers.cc
  [[nodiscard]] bool needs_consumer(const filter_part&) const;
  [[nodiscard]] bool has_too_many_consumers() const;
  void create_consumer(const filter_part&);
  [[nodiscard]] mqtt::consumer_record new_consumer(const filter_part&) const;
  void request_consumer(const std::string& sid, const mqtt::consumer_record&, response_handler);
  void renew_consumers_later();
  /// A subscription with a consumer gets QoS 0. The consumer stays until its messages are
  /// delivered.
  void keep_backlog(const std::string& sid);
  void watch_backlog(const std::string& sid, std::uint64_t last, duration pause = 100ms);

  // mqtt_session_groups.cc
  /// Subscribes the client. returns: the reason code for SUBACK.
  [[nodiscard]] mqtt::reason_code add_membership(const filter_part&);
  void remove_membership(const std::string& sid);
  void join_group(const std::string& sid);
  void leave_group(const std::string& sid);
  void when_groups_left(const continuation&);

  mqtt_store& store_;
  mqtt_client* client_;
  std::string hash_;
  mqtt::session_record record_;
  std::uint64_t sequence_ = 0;        ///< of the record; 0 unless this connection owns the session
  std::string domain_;                ///< that has stored the record
  std::uint64_t claimed_ = 0;         ///< the first value of `sequence_`
  std::unique_ptr<opening> opening_;  ///< null after accept()
  instant write_at_{};
  std::vector<continuation> after_write_;
  std::vector<continuation> after_next_write_;
  std::vector<std::string> unsaved_;   ///< sids of consumers that no written record has
  std::vector<std::string> obsolete_;  ///< names of consumers to delete after the next write
  std::map<std::string, std::uint64_t> listeners_;  ///< by sid
  std::unique_ptr<filter_job> job_;
  std::map<std::string, std::shared_ptr<copy_matcher>, std::less<>> copies_;  ///< by sid
  instant history_complete_at_{};  ///< until then, an earlier connection may have got a stored copy
  /// The sids of the groups that may list this session, and whether this connection has joined
  /// them.
  std::map<std::string, bool> groups_;
  std::map<std::string, std::shared_ptr<group_member>, std::less<>> memberships_;  ///< by sid
  std::unique_ptr<delayed_will> will_;
  unsigned open_leaves_ = 0;
  unsigned open_work_ = 0;  ///< see before_successor()
  ending ending_ = ending::nothing;
  bool is_writing_ = false;
  bool had_ledger_ = false;
  bool has_no_local_ = false;
  bool will_renew_ = false;
};

}  // namespace wirebird::broker
