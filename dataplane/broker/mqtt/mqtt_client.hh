#pragma once

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/mqtt/departed_login.hh"
#include "dataplane/broker/mqtt/mqtt_service.hh"
#include "dataplane/broker/mqtt/mqtt_session.hh"
#include "dataplane/broker/mqtt/packet_reader.hh"

#include <list>
#include <unordered_set>

namespace wirebird::broker {

/// The MQTT protocol of one client_session. Publishes are stored concurrently, and all packets but
/// an overdue PINGREQ are answered in their order. Anything that sends may close the client.
class mqtt_client final : public client_dialect, private timer {
 public:
  /// Which packets are processed while a SUBSCRIBE, UNSUBSCRIBE or PUBREL is unfinished. The other
  /// packets are deferred. Acknowledgements of deliveries always pass.
  enum class gate : std::uint8_t { open, unretained_messages, closed };

  mqtt_client(client_session& owner, mqtt_service&) noexcept;
  ~mqtt_client() override = default;

  void parse(const slice& piece, std::string_view& input, instant now) override;
  void on_login(instant now) override;
  void on_permissions_changed(instant now) override;
  void on_workers_caught_up(instant now) override;
  [[nodiscard]] bool withhold(const live_packets&, instant now) override;
  void encode(const outgoing_message&, std::string& packets, instant now) override;
  [[nodiscard]] bool is_busy() const noexcept override {
    return !steps_.empty() || after_workers_ || is_waiting();
  }
  void on_closing(close_reason, instant now) override;
  void release_input() noexcept override { reader_.release(owner_); }

  // For its session.
  void accept(bool has_session);
  void refuse(mqtt::reason_code, std::string_view why);
  [[nodiscard]] bool is_version_5() const noexcept { return version_ == mqtt::version::v5; }
  /// requires: MQTT 5.
  [[nodiscard]] std::size_t receive_maximum() const noexcept { return v5_->receive_maximum; }
  /// returns: a PUBLISH; an empty text if No Local or the Maximum Packet Size excludes the message.
  [[nodiscard]] std::string packet_for(const outgoing_message&, mqtt::publish_flags,
                                       std::uint16_t id);
  /// returns: SUBACK or UNSUBACK; an empty text if it is too large, and then the client closes
  /// soon.
  [[nodiscard]] std::string filter_answer(mqtt::packet_type, const mqtt::filter_packet&);
  /// `why`: for the log; may be empty.
  void close(std::string_view why, close_reason);
  /// Logs a failure of JetStream. `action` completes "unable to".
  void report(std::string_view action, const mqtt::api_response&);
  void send(std::string_view packet) {
    if (!is_mute_ && !packet.empty()) owner_.reply(packet, service_.now);
  }
  /// Sends nothing more, and closes after the remaining input.
  void mute();
  [[nodiscard]] bool is_mute() const noexcept { return is_mute_; }
  [[nodiscard]] std::size_t output_bytes() const noexcept {
    return std::as_const(owner_).output().size();
  }
  void send_message(std::string_view packet, std::size_t payload_bytes);
  /// Sends a message with QoS 0 that has left the fan-out, in order with the retained messages.
  void send_live(std::string_view sid, const internal_message&);
  /// A Sparkplug B death gets the present time. The result may lie in `buffer`.
  [[nodiscard]] std::string_view outgoing_payload(std::string_view subject,
                                                  std::string_view payload,
                                                  std::string& buffer) const;
  /// The messages of the subscription are withheld until end_answer(). Permissions or limits may
  /// refuse it.
  [[nodiscard]] mqtt::reason_code subscribe(std::string_view subject, const std::string& sid,
                                            std::uint8_t qos);
  void set_qos(std::string_view sid, std::uint8_t qos) noexcept;
  void unsubscribe(std::string_view sid);
  [[nodiscard]] bool is_subscribed(std::string_view sid) const noexcept {
    return find(sid) != nullptr;
  }
  /// Whether its permissions admit subscriptions with QoS 1 and 2.
  [[nodiscard]] bool may_use_consumers() const noexcept;
  /// For a stored message, which has not passed the checks of the fan-out.
  [[nodiscard]] bool may_receive(std::string_view sid, std::string_view subject) const noexcept;
  [[nodiscard]] bool may_receive_all(std::string_view sid) const noexcept;
  /// returns: the subjects that its permissions deny to this queue group.
  [[nodiscard]] std::vector<std::string> denied_subjects(std::string_view queue) const;
  /// Whether a live message has overtaken the retained message of this subject.
  [[nodiscard]] bool has_newer_message(std::string_view subject) const;
  /// Goes on when a NATS client would get its PONG.
  void wait_for_workers(continuation);
  void resume_reading();
  void set_gate(gate);
  /// The answers to later packets wait until end_answer().
  void begin_answer(gate);
  void end_answer();
  /// The live messages of the subscription bypass the session, unless they are being withheld.
  void settle(std::string_view sid) noexcept;
  [[nodiscard]] bool awaits_connack() const noexcept { return phase_ < phase::connected; }
  [[nodiscard]] bool has_disconnected() const noexcept { return phase_ == phase::disconnected; }
  /// The device sends nothing beyond what has arrived.
  [[nodiscard]] bool has_ended() const noexcept {
    return has_disconnected() || owner_.has_peer_ended();
  }
  [[nodiscard]] bool has_unread_input() const noexcept {
    return deferred_ != nullptr || owner_.connection_->pending().bytes > 0;
  }
  /// Whether closing now would lose a packet. The requests of a PUBLISH outlive the client.
  [[nodiscard]] bool has_backlog() const noexcept { return is_waiting() || has_unread_input(); }
  [[nodiscard]] bool takes_messages() const noexcept {
    return !owner_.is_peer_gone() && !is_replaced_ && !is_mute_ && !has_disconnected();
  }
  /// returns: how many earlier connections with its ID and credentials wait for the session.
  [[nodiscard]] unsigned connects_ahead() const noexcept;
  void leave_connect_queue() noexcept;
  /// Closes for a successor when the received packets are processed, or at the limit.
  void give_way(duration limit);
  [[nodiscard]] bool is_replaced() const noexcept { return is_replaced_; }
  void drop_will() noexcept { will_.reset(); }
  /// For a shutdown, while the device is still connected. returns: false if it has no such will.
  [[nodiscard]] bool publish_retained_will();

 private:
  enum class phase : std::uint8_t { expecting, connecting, connected, disconnected };
  /// What follows once JetStream has confirmed this packet and all earlier ones.
  struct pending_step {
    continuation next;
    unsigned requests = 0;
    bool has_failed = false;  ///< only its first failure is logged
  };
  /// The live messages of subscriptions whose retained messages are being loaded. If too many have
  /// to wait, they go first, and replace the retained messages of their topics.
  struct withheld_messages {
    std::set<std::string, std::less<>> sids;
    std::string packets;
    std::unordered_set<std::size_t> sent_topics;  ///< hashes; empty until messages have gone first
  };
  struct deferred_input {
    std::string packets;
    continuation refusal;  ///< closes the client for an invalid packet behind `packets`
    bool is_last = false;  ///< nothing more is read
    bool is_scheduled = false;
  };
  /// A NATS service does not return correlation data, so the server keeps them.
  struct open_request {
    std::string response_subject;
    std::string correlation_data;
  };
  struct version_5_state {
    std::uint32_t packet_bytes_max = 0;
    std::uint16_t receive_maximum = 0;
    bool has_assigned_id = false;
    std::uint32_t will_delay = 0;
    std::shared_ptr<departed_login> will_login;  ///< null unless the will has a delay
    std::optional<std::uint32_t> will_expiry;
    std::map<std::uint16_t, std::string> aliases;  ///< subjects
    std::string inbox;  ///< with the number of a request, it is the reply subject
    std::map<std::uint64_t, open_request> requests;
    std::uint64_t last_request = 0;
    std::size_t request_bytes = 0;
    /// The packet identifiers of responses with QoS 2, until PUBREL. The permission of
    /// `allow_responses` ends with the connection, so these messages are published at once.
    std::set<std::uint16_t> permitted_responses;
  };
  /// The counts may wrap.
  struct ping_counts {
    std::uint32_t read = 0;
    std::uint32_t processed = 0;
    std::uint32_t answered = 0;
  };

  /// Packets of one client that wait for JetStream.
  static constexpr std::size_t steps_max = 256;
  static constexpr std::size_t filters_bytes_max = 256 * 1024;
  static constexpr std::uint16_t topic_aliases_max = 64;

  [[nodiscard]] bool is_waiting() const noexcept {
    return gate_ != gate::open || deferred_ != nullptr ||
           owner_.is_paused_for(pause_reason::storage);
  }

  [[nodiscard]] bool has_retained_will() const noexcept {
    return will_ != nullptr && will_->flags.retains && !has_ended();
  }

  // mqtt_client_input.cc
  [[nodiscard]] bool may_begin(char first);
  [[nodiscard]] bool admits(const mqtt::fixed_header&);
  void gather(const slice& piece, std::string_view& input);
  /// Takes the packet at the front of the input, and perhaps more like it.
  void take_packet(const mqtt::fixed_header&, std::string_view& input);
  [[nodiscard]] bool is_within_rate(mqtt::packet_type);
  [[nodiscard]] bool must_wait(const mqtt::fixed_header&) const noexcept;
  [[nodiscard]] bool must_defer(const mqtt::fixed_header&) const noexcept;
  [[nodiscard]] deferred_input& deferred();
  /// Calls `refusal` when the earlier packets are processed.
  void refuse_input(continuation refusal);
  void schedule_deferred(duration delay = {});
  void process_deferred();
  /// Defers further packets. returns: the function that ends the wait.
  [[nodiscard]] continuation wait_for_store();

  // mqtt_client.cc
  void process_packet(const mqtt::fixed_header&, std::string_view& input);
  void on_connect(const mqtt::connect_packet&);
  void on_filters(mqtt::packet_type, std::string_view body, std::string_view& rest);
  void answer_ping();
  void answer_pings_up_to(std::uint32_t number);
  void watch_pings();
  void on_acknowledgement(mqtt::packet_type, std::string_view body);
  /// Whether the delivery with this identifier, if any, can be answered with this packet.
  [[nodiscard]] bool suits_delivery(mqtt::packet_type, std::uint16_t id) const;
  void on_disconnect(std::string_view body);
  void send_last_packet(close_reason);
  void on_timer(instant now) override;
  void reject(std::string_view error, mqtt::reason_code = mqtt::reason_code::malformed_packet);
  void reject_size(std::size_t bytes, std::size_t limit);
  /// returns: false if that has closed the client.
  [[nodiscard]] bool read_topic(std::string_view topic, std::string& subject);
  [[nodiscard]] std::size_t subject_limit() const noexcept;
  /// Closes the gate, and goes on when all earlier packets are answered.
  void run_alone(continuation);
  void run_steps();

  // mqtt_client_subscriptions.cc
  [[nodiscard]] subscription* find(std::string_view sid) const noexcept;
  void send_withheld();

  // mqtt_client_publish.cc
  void on_publish(const mqtt::fixed_header&, std::string_view& input);
  /// returns: how many packets it has published.
  [[nodiscard]] std::size_t publish_repeats(std::string_view input, std::size_t packet_size,
                                            std::size_t payload_size);
  void publish_one(const mqtt::publish_packet&, std::string properties);
  /// The message exceeds a limit when its properties have become headers.
  void refuse_size(const mqtt::publish_packet&, std::size_t bytes, std::size_t limit);
  void queue_answer(const mqtt::publish_packet&, mqtt::reason_code);
  void retain_unacknowledged(const mqtt::message&);
  /// `id`: the packet identifier.
  [[nodiscard]] bool may_publish(const mqtt::message&, std::uint16_t id);
  /// Adds the header for Retain As Published, unless the message would exceed `max_payload`.
  void note_retain(mqtt::message&) const;
  /// returns: the handler for a request that the last step waits for.
  [[nodiscard]] response_handler await(bool is_acknowledged);
  void release(std::uint16_t id);
  void store_released(std::uint16_t id, const mqtt::stream_message&);
  void complete_release(std::uint16_t id, mqtt::reason_code = mqtt::reason_code::success);

  // mqtt_client_properties.cc. Functions that read return false if they have closed the client.
  [[nodiscard]] bool read_lines(const mqtt::property_set&, std::string& lines);
  /// Sets the subject buffer of the service, and the header lines.
  [[nodiscard]] bool read_version_5(const mqtt::publish_packet&, std::string& lines);
  [[nodiscard]] std::string publisher_line() const;
  [[nodiscard]] bool permits_response_topic(const mqtt::message&);
  [[nodiscard]] bool is_permitted_response(const mqtt::message&, std::uint16_t id);
  /// returns: an empty text unless the message is a request.
  [[nodiscard]] std::string reply_for(const mqtt::message&);
  void append_packet(std::string& out, const outgoing_message&, mqtt::message_properties,
                     mqtt::publish_flags, std::uint16_t id);

  // mqtt_client_will.cc
  /// returns: false if that has closed the client.
  [[nodiscard]] bool read_will(const mqtt::connect_packet&);
  void keep_login_for_will();
  void publish_will();

  client_session& owner_;
  mqtt_service& service_;
  packet_reader reader_;
  std::shared_ptr<mqtt_session> session_;  ///< null before the login
  std::unique_ptr<mqtt::message> will_;
  std::unique_ptr<version_5_state> v5_;      ///< null for older versions
  std::shared_ptr<connect_queue> connects_;  ///< null unless it has `ticket_`
  connect_queue::ticket ticket_ = 0;
  std::unique_ptr<deferred_input> deferred_;  ///< null unless a packet has to wait
  std::list<pending_step> steps_;
  continuation after_workers_;
  std::unique_ptr<withheld_messages> withheld_;  ///< null unless it is subscribing
  std::size_t bytes_in_shortage_ = 0;  ///< of stored messages, since it has waited for memory
  duration silence_max_{};             ///< zero: no limit
  instant last_read_{};
  ping_counts pings_;
  std::uint32_t session_expiry_ = 0;
  gate gate_ = gate::open;
  phase phase_ = phase::expecting;
  bool starts_clean_ = false;
  bool is_bridge_ = false;
  bool is_stopped_ = false;  ///< its will is published, which no message may follow
  bool watches_pings_ = false;
  mqtt::version version_ = mqtt::version::v3_1_1;
  std::optional<mqtt::reason_code> closing_code_;  ///< more exact than the close_reason
  bool is_mute_ = false;
  bool is_replaced_ = false;
  bool awaits_store_ = false;
};

}  // namespace wirebird::broker
