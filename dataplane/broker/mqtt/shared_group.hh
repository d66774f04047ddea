#pragma once

#include "dataplane/broker/mqtt/mqtt_store.hh"

namespace wirebird::broker {

/// The stored state of a shared subscription with QoS 1: a consumer that delivers to a queue group,
/// and an empty message in `$MQTT_sess` for each member session. The last member that leaves
/// deletes the consumer. No session record names it, so nats-server and older releases leave it
/// alone.
class shared_group {
 public:
  static constexpr std::string_view queue = "members";

  /// `subject`: what the subscription with this sid matches.
  shared_group(mqtt_store&, const std::string& sid, std::string subject);

  [[nodiscard]] std::string consumer() const;
  [[nodiscard]] std::string deliver_subject() const { return "$MQTT.sub." + hash_; }

  // `member` is the hash of a client ID. The requests of these functions outlive the object.
  void join(const std::string& member, bool is_clean, const response_handler&) const;
  void leave(const std::string& member, const response_handler&) const;
  /// Creates the consumer if it is missing.
  void ensure_consumer(bool is_clean, const response_handler&) const;

 private:
  [[nodiscard]] std::string marker_of(std::string_view member) const;
  void write_consumer(bool is_clean, const response_handler&) const;
  void delete_consumer(const response_handler&) const;

  mqtt_store* store_;
  std::string hash_;
  std::string subject_;
  std::string description_;
};

/// Makes the consumer of a group offer this message again. Ignores messages of other consumers.
void return_to_group(mqtt_store&, std::string_view ack_subject);

}  // namespace wirebird::broker
