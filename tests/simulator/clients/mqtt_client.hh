#pragma once

#include "tests/simulator/checker/history.hh"
#include "tests/simulator/clients/client.hh"

namespace wirebird::simulator {

struct mqtt_options {
  std::string client_id{};  ///< empty: one of its own
  bool is_clean = true;
  std::uint16_t receive_maximum = 0;         ///< unless 0, it uses MQTT 5
  std::uint32_t session_expiry_seconds = 0;  ///< only with MQTT 5; UINT32_MAX: never
  std::uint16_t packet_bytes_max = 0;        ///< only with MQTT 5; 0: no limit
  std::string will_topic{};                  ///< empty: it has no will
  unsigned will_qos = 0;
  bool is_checked = true;  ///< false: the checker does not see what it receives
};

struct mqtt_delivery {
  const message* what = nullptr;  ///< null: the payload is empty
  std::string topic{};
  unsigned qos = 0;
  bool is_retained = false;
  bool is_duplicate = false;
  std::uint16_t id = 0;
  moment at{};
  bool is_acknowledged = false;
};

/// An MQTT client, made by simulation::connect_as(). The checker sees its messages, and what
/// arrives for the filters of this connection without the retain flag. Topics need no escaping.
class mqtt_client final : public client {
 public:
  mqtt_client(simulation&, node&, const client_options&, const mqtt_options& = {});

  /// SUBACK confirms the subscription.
  subscription& subscribe(const std::string& filter, unsigned qos = 0);
  void unsubscribe(const std::string& filter);
  [[nodiscard]] bool has_filter(const std::string& filter) const {
    return filters_.contains(filter);
  }
  /// Whether it has sent an UNSUBSCRIBE for this filter since the session got it.
  [[nodiscard]] bool has_unsubscribed(const subscription&) const;
  /// PUBACK or PUBCOMP confirms the message.
  message& publish(const std::string& topic, unsigned qos = 0, bool retains = false,
                   std::size_t bytes = 0);
  /// The history does not get this message. `properties` are encoded, and only MQTT 5 sends them.
  void publish_unrecorded(const std::string& topic, unsigned qos, bool retains,
                          const std::string& payload, const std::string& properties);
  void acknowledge(const mqtt_delivery&);
  /// Acknowledges the messages that it has left open, and all later ones.
  void resume_acknowledging();
  /// Sends DISCONNECT and closes.
  void disconnect();

  void flush() override;
  [[nodiscard]] bool awaits_answer() const override { return pings_ > 0 || !unconfirmed_.empty(); }
  void drop_callbacks() override { on_message = nullptr; }

  const mqtt_options login;
  std::function<void(const mqtt_delivery&)> on_message;
  /// Gets the subject and the payload of a message that is not in the history, if `is_checked`.
  std::function<void(subscription&, std::string_view, std::string_view)> on_unrecorded;
  std::vector<mqtt_delivery> received;
  std::optional<unsigned> connack;  ///< its return code
  bool has_session = false;
  bool acknowledges = true;

 private:
  /// What an acknowledgement sets.
  struct awaited {
    moment* confirmed = nullptr;
    bool* is_refused = nullptr;  ///< may be null
  };

  std::size_t parse(std::string_view unparsed) override;
  void on_end() override;
  void on_packet(unsigned first_byte, std::string_view body);
  void on_publish(unsigned flags, std::string_view body);
  void report(const mqtt_delivery&, message&, std::string_view payload);
  void send_packet(unsigned first_byte, const std::string& body);
  /// returns: the properties with their length; nothing for MQTT 3.1.1.
  [[nodiscard]] std::string property_block(const std::string& properties = "") const;
  /// returns: a new packet identifier, whose acknowledgement sets the moment.
  std::string expect(moment& confirmed, bool* is_refused = nullptr);

  std::map<std::string, subscription*> filters_;
  std::map<std::string, moment> unsubscribed_;  ///< the last time, by subject
  std::map<std::uint16_t, awaited> unconfirmed_;
  moment unrecorded_confirmed_;
  std::uint16_t last_id_ = 0;
  std::size_t pings_ = 0;
};

}  // namespace wirebird::simulator
