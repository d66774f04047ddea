#pragma once

#include "dataplane/mqtt/answer_queue.hh"
#include "dataplane/mqtt/client_publisher.hh"
#include "dataplane/mqtt/client_subscriber.hh"
#include "dataplane/mqtt/last_will.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "dataplane/mqtt/mqtt_session.hh"

namespace wirebird::mqtt {

/// One connection, from CONNECT to its close. It passes each packet to the part that handles it.
/// Anything that sends may close the client.
class mqtt_client final : public broker::client_dialect, private timer {
 public:
  mqtt_client(mqtt_service& of, std::unique_ptr<broker::session_port> own) noexcept
      : service(of), worker(of.worker), port(std::move(own)) {}

  void parse(const slice& piece, std::string_view& input) override;
  void on_login() override;
  void on_permissions_changed() override;
  void on_workers_caught_up() override { std::exchange(after_workers_, {})(); }
  void on_output_taken() override {
    if (session != nullptr && session->client() != nullptr) session->deliveries.on_output_taken();
  }
  bool is_busy() const noexcept override {
    return !answers.empty() || after_workers_ || reader.is_waiting();
  }
  std::size_t property_packet_bytes_max() const noexcept override {
    return is_version_5() ? packet_bytes_max : 0;
  }
  std::optional<std::uint64_t> encoding_of(std::string_view sid) const override {
    return subscriber.encoding_of(sid);
  }
  bool has_got_request() const noexcept override { return subscriber.has_got_request(); }
  void stop_jobs() override;
  bool is_finishing_jobs() const noexcept override {
    return has_stopped_jobs_ && session->groups.has_open_jobs();
  }
  bool offer(const broker::live_message& live) override { return session->on_live(live); }
  void encode(const outgoing_message& of, std::string& to) override { subscriber.encode(of, to); }
  bool withhold(std::string_view sid, std::string_view subject, std::string_view packets) override {
    return subscriber.withhold(sid, subject, packets);
  }
  void on_closing(close_reason, instant now) override;

  [[nodiscard]] version level() const noexcept { return level_; }
  [[nodiscard]] bool is_version_5() const noexcept { return level_ == version::v5; }
  [[nodiscard]] bool awaits_connect() const noexcept { return phase_ == phase::expecting; }
  [[nodiscard]] bool awaits_connack() const noexcept { return phase_ < phase::connected; }
  [[nodiscard]] bool has_disconnected() const noexcept { return phase_ == phase::disconnected; }
  /// The device sends nothing beyond what has arrived.
  [[nodiscard]] bool has_ended() const { return has_disconnected() || port->has_peer_ended(); }
  /// Whether closing now would lose a packet. The requests of a PUBLISH outlive the client.
  [[nodiscard]] bool has_backlog() const {
    return reader.is_waiting() || reader.has_unread_input();
  }
  [[nodiscard]] bool takes_messages() const noexcept {
    return !port->is_peer_gone() && !is_replaced_ && !is_mute_ && !has_disconnected();
  }
  /// Whether the server may start a subscribe_job of its own through answer_queue::run_alone().
  [[nodiscard]] bool is_between_packets() const noexcept {
    return phase_ == phase::connected && reader.is_gate_open() && !after_workers_;
  }
  [[nodiscard]] bool is_mute() const noexcept { return is_mute_; }
  [[nodiscard]] bool is_replaced() const noexcept { return is_replaced_; }
  [[nodiscard]] std::size_t subject_limit() const noexcept {
    return std::min<std::size_t>(worker.limits.max_control_line, subject_bytes_max);
  }

  /// Takes the packet at the front of the input, and perhaps more like it.
  void process_packet(const fixed_header&, std::string_view& input);
  /// Sends CONNACK.
  void accept(bool has_session);
  void send(std::string_view packet) {
    if (!is_mute_ && !packet.empty()) port->send(packet);
  }
  /// Goes on when a NATS client would get its PONG.
  void wait_for_workers(continuation);
  void resume_reading();
  /// Logs a failure of JetStream. `action` completes "unable to".
  void report(std::string_view action, const api_response&);

  // These close the client. MQTT 5 gets the code, if there is one, or one for the reason.
  void close(close_reason, std::string_view why = {}, std::optional<reason_code> = {});
  /// For a valid CONNECT.
  void refuse(reason_code, std::string_view why);
  /// For an invalid packet.
  void reject(std::string_view error, reason_code = reason_code::malformed_packet);
  void reject_size(std::size_t bytes, std::size_t limit);
  /// Sends nothing more, and closes after the remaining input.
  void mute();
  /// Closes for a successor when the received packets are processed, or at the limit.
  void give_way(duration limit);

  /// returns: how many earlier connections with its ID and credentials wait for the session.
  [[nodiscard]] unsigned connects_ahead() const noexcept {
    return connects_ == nullptr ? 0 : connects_->count_ahead_of(ticket_);
  }
  void leave_connect_queue() noexcept {
    if (connects_ != nullptr) std::exchange(connects_, {})->leave(ticket_);
  }
  void drop_will();
  /// Publishes the will while the device is still connected. If a server can wait out the delay of
  /// the will, this closes the client instead. returns: false once nothing is left to do.
  [[nodiscard]] bool release_will_for_shutdown();

  mqtt_service& service;
  worker_services& worker;
  const std::unique_ptr<broker::session_port> port;
  std::shared_ptr<mqtt_session> session;  ///< null before the login
  packet_reader reader{*this};
  answer_queue answers{*this};
  client_publisher publisher{*this};
  client_subscriber subscriber{*this};
  // From CONNECT.
  std::uint32_t packet_bytes_max = UINT32_MAX;
  std::uint16_t receive_maximum = UINT16_MAX;
  bool is_bridge = false;

 private:
  enum class phase : std::uint8_t { expecting, connecting, connected, disconnected };

  [[nodiscard]] bool has_open_will() const noexcept { return will_ != nullptr && !has_ended(); }
  void on_connect(const connect_packet&);
  void on_filters(packet_type, std::string_view body, std::string_view& rest);
  void on_acknowledgement(packet_type, std::string_view body, std::string_view& rest);
  void on_disconnect(std::string_view body);
  void send_last_packet(close_reason);
  void on_timer(instant now) override;

  std::shared_ptr<last_will> will_;
  std::shared_ptr<connect_queue> connects_;  ///< null unless it has `ticket_`
  connect_queue::ticket ticket_ = 0;
  continuation after_workers_;
  duration silence_max_{};  ///< zero: no limit
  instant last_read_{};
  std::uint32_t session_expiry_ = 0;
  phase phase_ = phase::expecting;
  version level_ = version::v3_1_1;
  std::optional<reason_code> closing_code_;
  bool starts_clean_ = false;
  bool has_assigned_id_ = false;
  bool is_stopped_ = false;  ///< its will is published, which no message may follow
  bool has_stopped_jobs_ = false;
  bool is_mute_ = false;
  bool is_replaced_ = false;
};

}  // namespace wirebird::mqtt
