#pragma once

#include "dataplane/mqtt/mqtt_store.hh"
#include "protocol/mqtt/ledger.hh"
#include "protocol/mqtt/retained_ledger.hh"

namespace wirebird::mqtt {

class group_member;

/// A message of the consumer of a subscription with this QoS.
struct stored_offer {
  const std::string& sid;
  const std::string& consumer;
  std::uint8_t qos;
  const internal_message& message;
  delivery_info info;
  instant offered_at;  ///< when `ack_wait` began
};

/// The messages that a session sends from JetStream, until the client has acknowledged them. With
/// QoS 2, neither PUBLISH nor PUBREL leaves before the ledger that records it is stored. All
/// functions but send_queued() and the last three require that the session has its client.
class stored_deliveries : session_part {
 public:
  using session_part::session_part;

  /// Discards a message that the client does not get, and repeats one that it has got. This may
  /// close the client. `has_arrived`: the message has not waited. returns: whether add() is due.
  [[nodiscard]] bool screen(stored_offer&, bool has_arrived);
  /// Queues the message behind the earlier ones.
  void add(const stored_offer&);
  /// Both steps for a job of a shared subscription, which has no order.
  void on_job(const std::string& sid, const std::string& consumer, const internal_message&,
              instant offered_at);
  /// returns: how many more messages of the delivery_order the client may get.
  [[nodiscard]] std::size_t free_slots() const noexcept;
  /// Sends what the client's window and its output admit.
  void send_queued();
  /// The same in a later step.
  void send_soon();
  void on_output_taken();
  [[nodiscard]] bool may_queue(std::size_t bytes) const noexcept;
  /// Whether JetStream will repeat a message before a progress report could reach it.
  [[nodiscard]] bool is_ending(instant offered_at) const noexcept;
  /// `sequence`: of the message in `$MQTT_rmsgs`.
  void send_retained(const std::string& sid, std::uint8_t qos, const mqtt::message&,
                     std::uint64_t sequence);
  /// The subscription has got all its retained messages. `is_recorded`: the record lists its
  /// lookup.
  void finish_lookup(const std::string& sid, bool is_recorded);
  /// A live message of this topic is sent, so a retained one that still waits is outdated.
  void drop_waiting_retained(std::string_view topic);
  /// Whether a live message may have to call that function.
  [[nodiscard]] bool awaits_quota() const noexcept { return quota_ && quota_->has_retained; }
  /// The messages of consumers wait from hold() until release().
  void hold() noexcept { is_held_ = true; }
  void release();
  [[nodiscard]] std::size_t queued_bytes() const noexcept { return queued_bytes_; }
  /// A message of the session's consumer of PUBRELs.
  void on_stored_pubrel(const internal_message&);
  /// Whether the delivery with this identifier, if any, can be answered with this packet.
  [[nodiscard]] bool may_be_answered(std::uint16_t id, packet_type);
  /// PUBACK, PUBREC or PUBCOMP.
  void on_acknowledged(packet_type, std::uint16_t id);
  [[nodiscard]] bool has_acknowledged() const noexcept { return acknowledged_position_ > 0; }
  /// The sent messages of this consumer no longer count against `max_ack_pending`.
  void free_window(const std::string& consumer);
  /// Sends the PUBRELs that an earlier connection has left open.
  void resume();
  /// Whether the last write of a connection has something to note for the next one.
  [[nodiscard]] bool has_open_messages() const {
    return ledger.has_open_messages() || !retained.empty();
  }
  /// Leaves the open PUBRELs where a nats-server looks for them.
  void hand_over();
  /// Gives the unacknowledged messages of shared subscriptions to the other members.
  void return_shared();

  delivery_ledger ledger;
  retained_ledger retained;
  bool had_ledger = false;                       ///< false if nats-server has had the session last
  std::map<std::string, group_member*> members;  ///< by consumer; they add and remove themselves

 private:
  using stage = delivery_ledger::stage;
  /// About what the ledger and its index need for one identifier.
  static constexpr std::size_t ledger_entry_bytes = 320;

  struct queued_packet {
    std::uint16_t id;
    bool is_recorded;
    bool is_job;
    std::size_t payload_bytes;
    std::string bytes;
    std::uint64_t expiry;  ///< in Unix milliseconds, or 0
  };
  struct waiting_retained {
    std::string sid;
    std::uint8_t qos;
    std::uint16_t restored_id;  ///< from an earlier connection, or 0
    mqtt::message message;
    std::uint64_t sequence;
    std::size_t bytes;
  };
  /// The Receive Maximum of an MQTT 5 client.
  struct send_quota {
    std::set<std::uint16_t> used;  ///< until PUBACK or PUBCOMP
    std::multimap<std::string, waiting_retained, std::less<>> retained;  ///< by topic
    std::size_t unsent_retained = 0;  ///< with QoS 2, which wait for the ledger
    bool has_retained = false;        ///< until send_queued() finds `retained` empty
  };

  /// Keeps JetStream from repeating messages within `ack_wait` of the last acknowledgement, unless
  /// the client has skipped them.
  void report_progress();
  void repeat(std::uint16_t id, const stored_offer&);
  [[nodiscard]] std::string packet_for(const stored_offer&, publish_flags, std::uint16_t id);
  /// Ends a delivery that the client does not get.
  void discard(std::uint16_t id);
  [[nodiscard]] bool has_quota() const noexcept;
  void use_quota(std::uint16_t id);
  void write_retained(const std::string& sid, std::uint8_t qos, const mqtt::message&,
                      std::uint64_t sequence, std::uint16_t restored_id = 0);
  /// The client does not get this retained message with an identifier.
  void skip_retained(const std::string& sid, std::uint64_t sequence, std::uint16_t restored_id);
  /// Ends the exchange of an earlier connection whose message is not repeated. Accepts any number.
  void free_restored(std::uint16_t id);
  void send_waiting_retained();
  [[nodiscard]] bool may_write();
  void write_front();
  void on_pubrec(std::uint16_t id, const delivery_ledger::entry&);
  void record_release(std::uint16_t id, std::string ack_subject);
  void send_pubrel(std::uint16_t id);
  void repeat_pubrels();
  void acknowledge(std::string_view ack_subject);

  std::list<queued_packet> queue_;  ///< they wait for the ledger, the window or the output
  std::size_t queued_jobs_ = 0;
  std::size_t queued_bytes_ = 0;
  std::unique_ptr<send_quota> quota_;  ///< null until an MQTT 5 client gets a message
  heap_charge charge_;
  std::size_t in_flight_ = 0;
  std::map<std::uint16_t, instant> pubrels_;  ///< when each open one was sent
  instant acknowledged_at_{};
  // See delivery_ledger::entry::first_position.
  std::uint64_t sent_position_ = 0;
  std::uint64_t acknowledged_position_ = 0;  ///< the highest; open messages below it are skipped
  std::uint64_t reported_position_ = 0;      ///< the same at the last report_progress()
  bool will_report_ = false;
  bool is_held_ = false;
  bool will_repeat_ = false;
  bool is_sending_ = false;
  bool will_send_ = false;
  bool will_retry_ = false;
};

}  // namespace wirebird::mqtt
