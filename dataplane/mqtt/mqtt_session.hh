#pragma once

#include "dataplane/mqtt/delivery_budget.hh"
#include "dataplane/mqtt/delivery_order.hh"
#include "dataplane/mqtt/retained_catch_up.hh"
#include "dataplane/mqtt/session_consumers.hh"
#include "dataplane/mqtt/session_groups.hh"
#include "dataplane/mqtt/session_opener.hh"
#include "dataplane/mqtt/stored_deliveries.hh"

namespace wirebird::mqtt {

/// The stored state of one client ID while a connection has it. Each write of its record names the
/// previous one, so only one connection in the cluster can go on. Open work keeps this object
/// beyond the end of its client.
class mqtt_session : public std::enable_shared_from_this<mqtt_session> {
 public:
  /// A session with an expiry of 0 is clean: it ends with its connection.
  mqtt_session(mqtt_store&, mqtt_client*, std::string_view client_id, std::uint32_t expiry_seconds);
  /// For a session without a connection, unless its record has changed. This claims the record,
  /// publishes the will, which may be null, and removes the record's will. `expires`: the whole
  /// session is deleted.
  static void finish_absent(mqtt_store&, const session_record&, std::uint64_t sequence,
                            const std::shared_ptr<last_will>&, bool expires);

  /// Takes the session over, and sends CONNACK. The client reads nothing until then.
  void open(bool starts_clean);
  // These two open the client's gate when later packets may follow.
  void subscribe(const std::vector<filter_packet>&);
  void unsubscribe(const std::vector<filter_packet>&);
  /// The client is closed. This cancels the work that while_connected() guards.
  void end();
  void set_expiry(std::uint32_t seconds);
  /// Replaces the sealed will of the record. An empty text removes it.
  void store_will(std::string sealed);
  /// Publishes the will in a later step, and then removes it from the record. A successor waits.
  void publish_will(const std::shared_ptr<last_will>&);
  [[nodiscard]] bool is_finishing_will() const noexcept {
    return is_publishing_will_ || (is_writing_ && stored_will_ != 0);
  }
  /// The will passes to absent_sessions when this object ends.
  void delay_will(delayed_will will) { will_ = std::make_unique<delayed_will>(std::move(will)); }
  /// Closes the client if another server has claimed the record to publish its will.
  void confirm_ownership();
  /// returns: null after end().
  [[nodiscard]] mqtt_client* const& client() const noexcept { return client_; }

  /// returns: a function that calls `next` unless the client has gone. It keeps this object.
  [[nodiscard]] auto while_connected(auto next) {
    return connected_.guard([self = shared_from_this(), call = std::move(next)](
                                const auto&... arguments) { return call(arguments...); });
  }
  // The functions of the worker and the store, with that guard.
  void soon(auto next) { worker.soon(while_connected(std::move(next))); }
  void after(duration delay, auto next) { worker.after(delay, while_connected(std::move(next))); }
  void when_free(auto next) { store.when_free(while_connected(std::move(next))); }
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

  /// Writes the record in place of the one with this sequence, which makes this session the owner.
  void claim(std::uint64_t replaced, response_handler done);
  /// Ends the opener after its claim.
  void accept(bool is_resumed);
  [[nodiscard]] bool is_owner() const noexcept { return sequence_ != 0; }
  /// A new connection wants this client ID.
  [[nodiscard]] handover_answer on_successor(const handover_request&);
  /// Some connection has written, or has tried to write, the record of this client ID.
  void on_claim(const api_response&);
  [[nodiscard]] std::uint64_t takeover_key() const;

  /// Goes on once the present record is stored, if the client is still there.
  void save(continuation = [] {});
  /// The same, but a clean session goes on at once.
  void save_ledger(continuation next = [] {}) { record.is_clean ? next() : save(std::move(next)); }
  /// The same for the writes that have been asked for so far.
  void when_saved(continuation);
  [[nodiscard]] bool is_writing() const noexcept { return is_writing_; }
  /// Closes the client. `action` completes "unable to".
  void fail(std::string_view action, const api_response&);
  /// As fail(), which makes a device repeat its packets. A device that has ended will not do so,
  /// and its remaining packets are processed without answers. returns: whether the client is still
  /// there.
  bool fail_unless_ended(std::string_view action, const api_response&);
  /// For a request of a SUBSCRIBE. An outage closes the client as above, because clients connect
  /// again, but hardly any repeats a refused SUBSCRIBE. Other failures are only logged.
  [[nodiscard]] bool goes_on_after(std::string_view action, const api_response&);
  /// Deletes the state of QoS 2, which a new session would share with that of the record.
  void delete_exchanges(const session_record&, const response_handler& done);

  /// As client_dialect::offer().
  [[nodiscard]] bool on_live(const broker::live_message&);
  /// Leaves further messages in JetStream.
  void stop_deliveries();
  /// Drops the consumer of the subscription, or leaves its group.
  void stop_storing(const std::string& sid);
  void note_delivered(std::string_view subject) const {
    if (catch_up != nullptr) catch_up->on_delivered(subject);
  }
  /// returns: refused_qos unless a granted filter has this subscription.
  [[nodiscard]] std::uint8_t granted_qos(const std::string& sid) const;
  [[nodiscard]] filter_options options_of(std::string_view sid) const;
  [[nodiscard]] std::string pubrel_subject() const {
    return pubrel_stream.subject("pubrel." + hash);
  }
  [[nodiscard]] std::string unreleased_subject(std::string_view id) const {
    return unreleased_stream.subject(subject_of_client_id(record.client_id)).append(".").append(id);
  }

  mqtt_store& store;
  worker_services& worker;
  const std::string hash;  ///< of the client ID
  session_record record;   ///< save() has to follow a change
  delivery_order order{*this};
  delivery_share share{*this};
  stored_deliveries deliveries{*this};
  session_consumers consumers{*this};
  session_groups groups{*this};
  std::unique_ptr<subscribe_job> job;           ///< null unless it is subscribing
  std::unique_ptr<retained_catch_up> catch_up;  ///< null unless it has subscribed recently
  std::size_t unreleased = 0;  ///< QoS 2 messages of this connection that may lack their PUBREL
  bool has_no_local = false;   ///< a filter of this connection has, or has had, No Local
  bool awaits_filter_review = false;  ///< suspend_or_resume_filters() will try again

 private:
  /// What has been started after the end of the client.
  enum class ending : std::uint8_t { nothing, clean_up, gone };

  void close_as_replaced();
  void count_takeover();
  void write();
  void write_record(std::uint64_t replaced, bool claims, response_handler);
  void wind_down();
  void clean_up();
  void watch_absence();

  mqtt_client* client_;
  broker::work_handle connected_;
  std::unique_ptr<session_opener> opener_;  ///< null after accept()
  std::uint64_t sequence_ = 0;  ///< of the record; 0 unless this connection owns the session
  std::uint64_t claimed_ = 0;   ///< the first value of `sequence_`
  std::string domain_;          ///< that has stored the record
  instant write_at_{};
  std::vector<continuation> after_write_;
  std::vector<continuation> after_next_write_;
  std::unique_ptr<delayed_will> will_;
  std::size_t stored_will_ = 0;  ///< the digest_of_will() that the stored record may have
  unsigned open_work_ = 0;       ///< see before_successor()
  ending ending_ = ending::nothing;
  const bool is_absent_ = client_ == nullptr;  ///< it has never had a client
  bool is_writing_ = false;
  bool is_publishing_will_ = false;
};

}  // namespace wirebird::mqtt
