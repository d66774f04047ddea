#pragma once

#include "dataplane/broker/mqtt/mqtt_service.hh"

namespace wirebird::broker {

/// A message that an importing account could not store is posted on these subjects.
inline constexpr std::string_view unstored_subjects = "$MQTT.JSA.unstored.GL.all.>";

/// The stored copies of one message with QoS 1 or 2 in the accounts that imports carry it to. Only
/// the publisher's worker writes them, and the live copy lists those accounts in a header.
class import_copies {
 public:
  /// `id`: the `Nats-Msg-Id` of the copy in the publisher's own account, if that has one already.
  import_copies(mqtt_service&, const account_state& origin, const mqtt::message&,
                std::string id = {});

  /// The header line for the live copy; empty if that needs none.
  [[nodiscard]] const std::string& live_line() const noexcept { return live_line_; }
  /// Calls `done` once: within this call if there is nothing to store.
  void store(const mqtt::message&, const response_handler& done) const;
  /// The same, together with the copy in the publisher's own account.
  void store_with_own(mqtt_store& own, const mqtt::message&, const response_handler& done) const;
  /// returns: the store of an importing account that the publisher has to wait for, or null.
  [[nodiscard]] mqtt_store* busy_store() const;

 private:
  mqtt_service& service_;
  std::vector<std::pair<import_target, std::string>> targets_;  ///< each with its `Nats-Msg-Id`
  std::string id_;
  std::string live_line_;
};

/// Gives such a message with QoS 0 to this worker's subscriptions that have dropped its live copy.
void deliver_unstored(mqtt_store&, const internal_message&);

}  // namespace wirebird::broker
