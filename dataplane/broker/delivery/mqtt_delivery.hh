#pragma once

#include "dataplane/broker/delivery/message_writer.hh"

#include <cstdint>
#include <string>

namespace wirebird::broker {

/// How a message has reached a subscription.
enum class reached_as : std::uint8_t {
  subscriber,       ///< by itself, or as a member of its whole queue group
  subgroup_member,  ///< see live_message::is_for_subgroup
};

/// Writes items to MQTT clients as PUBLISH packets with QoS 0. Before MQTT 5, these name no
/// subscription, so an item is encoded once, and its subscribers share the bytes. One worker.
class mqtt_delivery {
 public:
  mqtt_delivery(const delivery_collaborators& with, message_writer& writer) noexcept
      : with_(with), writer_(writer) {}

  /// Whether an MQTT client has published the message with QoS 1 or 2.
  [[nodiscard]] static bool has_qos(const publication&);
  /// The next delivery may be of another item.
  void forget_item() noexcept { is_encoded_ = false; }
  /// returns: whether the subscriber has taken a message. requires: an open subscriber with the
  /// permission for `shown`, which is the item with the names that it sees.
  [[nodiscard]] bool deliver(subscription&, const publication&, const protocol::batch_item& shown,
                             reached_as);
  /// returns: the packet of a single message for this subscription and those that share its value
  /// table, or nothing if they cannot get the message. lifetime: until the next call.
  [[nodiscard]] std::string_view encode_value(const subscription&, const publication&);

 private:
  /// Lets the dialect drop, hold or relay the messages. returns: false if the whole item has to be
  /// written as usual.
  [[nodiscard]] bool offer(subscription&, const publication&, const protocol::batch_item& shown,
                           std::string_view headers, reached_as);
  /// Sets the members that do not depend on the version. returns: whether MQTT can carry the item.
  [[nodiscard]] bool prepare(const publication&, std::string_view subject);
  void encode_for(const subscription&, const publication&, const protocol::batch_item& shown);
  void encode(const publication&, std::string_view subject);
  [[nodiscard]] bool write_all(subscriber&);
  [[nodiscard]] bool deliver_one(subscription&, const publication&,
                                 const protocol::batch_item& shown, std::string_view packet);

  delivery_collaborators with_;
  message_writer& writer_;
  bool is_encoded_ = false;
  std::string subject_;
  std::string topic_;
  std::string pieces_;
  std::string packets_;
  subscriber* last_ = nullptr;  ///< its output ended with `packets_` at `last_end_`
  std::uint64_t last_end_ = 0;
};

}  // namespace wirebird::broker
