#pragma once

#include "dataplane/mqtt/mqtt_store.hh"

namespace wirebird::mqtt {

/// A message that an importing account could not store is posted on these subjects, with
/// mqtt_store::cluster_tag() as its reply subject. Only that cluster has dropped the live copy.
inline constexpr std::string_view unstored_subjects = "$MQTT.JSA.unstored.GL.all.>";

/// The copies of one message: the live one, and with QoS 1 or 2 a stored one in its own account and
/// in each account that imports carry it to. Only the publisher's worker writes the stored copies,
/// and the live one lists the importing accounts in a header. The message outlives this object.
class message_copies {
 public:
  /// `id`: the `Nats-Msg-Id` of the copy in the publisher's own account, if that has one already.
  message_copies(mqtt_store& own, const mqtt::message&, std::string id = {});

  /// Gives the message to the present subscribers. requires: it is mapped and permitted.
  void publish(broker::message_source& from, std::string_view reply) const;
  /// Calls `done` once: within this call if there is nothing to store.
  void store_imported(const response_handler& done) const;
  /// The same, together with the copy in the publisher's own account.
  void store_all(const response_handler& done) const;
  /// returns: the queue of an importing account that the publisher has to wait for, or null.
  [[nodiscard]] import_queue* busy_importer() const;

 private:
  void choose_targets(std::vector<broker::import_target>);

  mqtt_store& own_;
  const mqtt::message& message_;
  std::vector<std::pair<broker::import_target, std::string>> targets_;  ///< with `Nats-Msg-Id`
  std::string id_;
  std::string live_line_;
};

/// Whether `$MQTT_msgs` of the subscriber's account has this message too. The header with the QoS
/// remains when a stream, an import or a NATS client passes only the live copy on.
[[nodiscard]] stored_copy stored_copy_of(const mqtt_store& subscriber, const broker::live_message&);

}  // namespace wirebird::mqtt
