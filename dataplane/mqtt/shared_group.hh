#pragma once

#include "dataplane/mqtt/mqtt_store.hh"

namespace wirebird::mqtt {

/// The stored state of a shared subscription with QoS 1: a consumer that delivers to a queue group,
/// and a marker in `$MQTT_sess` for each member with QoS 1. The last such member that leaves
/// deletes the consumer. No session record names it, so nats-server leaves it alone.
class shared_group {
 public:
  static constexpr std::string_view queue = "members";
  static constexpr std::size_t hash_size = 16;

  struct member {
    std::string hash;                 ///< of the client ID; empty for a member with QoS 0
    std::vector<std::string> denied;  ///< subjects that it may not receive
  };

  shared_group(mqtt_store&, const std::string& sid);

  /// Differs between JetStream domains, each of which has a consumer of its own.
  [[nodiscard]] const std::string& hash() const noexcept { return hash_; }
  [[nodiscard]] const std::string& sid() const noexcept { return sid_; }
  [[nodiscard]] const std::string& subject() const noexcept { return subject_; }
  [[nodiscard]] std::string consumer() const;
  [[nodiscard]] std::string deliver_subject() const { return "$MQTT.sub." + hash_; }

  // The requests of these functions outlive the object.
  void join(const member&, bool is_clean, const response_handler&) const;
  void leave(const std::string& member_hash, const response_handler&) const;
  /// Returns a message to the group, or discards it if no member, present or absent, may receive
  /// it.
  void decline(const member&, const internal_message&) const;
  /// Removes the members whose sessions have left without notice, in a crash or on nats-server.
  static void remove_orphans(mqtt_store&, std::uint64_t from = 1);
  /// Creates the consumer if it is missing.
  void ensure_consumer(bool is_clean, const response_handler&) const;

 private:
  struct drain_progress {
    std::string marker;
    std::uint64_t last_sequence = 0;  ///< of the stream, when the drain began
    std::uint64_t ack_floor = 0;
    instant advanced_at{};
  };

  [[nodiscard]] std::string marker_of(std::string_view name, std::string_view kind = "share") const;
  void write_marker(const member&, const response_handler&) const;
  void await_deletions(instant until, const response_handler&) const;
  /// Responds with `message_not_found` unless a member may receive the subject. With an empty
  /// subject, any member counts.
  void find_member(const std::string& subject, std::uint64_t from, const response_handler&) const;
  void write_consumer(bool is_clean, const response_handler&) const;
  /// Deletes the consumer when the members with QoS 0 have taken its messages. Responds earlier.
  void drain(const response_handler&) const;
  void check_drain_later(const drain_progress&) const;
  void delete_if_empty(const response_handler&) const;

  mqtt_store* store_;
  std::string sid_;
  std::string hash_;
  std::string subject_;
};

/// Makes the consumer of a group offer this message again. Ignores messages of other consumers.
void return_to_group(mqtt_store&, std::string_view ack_subject, duration delay = 100ms);

}  // namespace wirebird::mqtt
