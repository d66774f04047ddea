#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

class copy_matcher;
class shared_group;

/// The values are sent between servers.
enum class copy_event : std::uint8_t {
  consumer_created,
  consumer_deleted,
  delivered,
  redelivered,
  live_dropped,
};

/// Tells a copy_matcher what has become of one copy of a message, or of the consumer.
struct copy_receipt {
  copy_event event{};
  std::uint64_t topic = 0;    ///< a hash of the subject
  std::uint64_t content = 0;  ///< a hash of the subject and the payload

  [[nodiscard]] static copy_receipt of(copy_event, const internal_message&) noexcept;
};

/// The shared subscriptions with members on this worker, and what the workers and servers announce
/// to each other about shared subscriptions. A group is named by shared_group::hash().
class group_directory {
 public:
  explicit group_directory(mqtt_store& store) noexcept : store_(store) {}

  /// The result is valid until remove_member().
  [[nodiscard]] copy_matcher& add_member(const shared_group&, mqtt_session&);
  void remove_member(const std::string& hash, mqtt_session&);
  /// returns: the name for session_port::join_subgroup().
  [[nodiscard]] std::string subgroup_of(const std::string& sid) const;
  /// Relays the message to the matching groups with the same name that the fan-out has not served.
  /// returns: false if the caller has to deliver it to this member now.
  [[nodiscard]] bool on_live(const std::string& hash, mqtt_session& member, stored_copy,
                             const broker::live_message&);
  /// Gives each matching group the message in place of a stored copy that has failed.
  void relay_unstored(const internal_message&);

  /// This worker gets the receipt within the call.
  void broadcast(const std::string& hash, const copy_receipt&);

  /// Announces that a member takes all stored messages of the group. returns: its listener.
  [[nodiscard]] std::uint64_t announce_consumer(const shared_group&);
  /// A NATS member would get a message that the consumer has too, so a queue name gets no live copy
  /// if all its groups have such an announcement. returns: the other names, for
  /// message_source::publish().
  [[nodiscard]] std::optional<std::string> choose_live_queues(const mqtt::message&);

 private:
  struct local_group {
    std::string sid;
    std::shared_ptr<copy_matcher> copies;
    std::vector<std::uint64_t> listeners;
    std::vector<mqtt_session*> members;
    std::size_t turn = 0;
  };

  [[nodiscard]] bool withholds(const std::string& hash, mqtt_session& member, stored_copy,
                               const internal_message&);
  void on_relayed(const std::string& hash, const internal_message&, std::string tag);
  /// returns: a hash that is the same only on servers that are known to use the same JetStream.
  [[nodiscard]] const std::string& storage();

  mqtt_store& store_;
  std::map<std::string, local_group> groups_;
  std::map<std::string, std::string> unsent_receipts_;
  std::string storage_;
};

}  // namespace wirebird::mqtt
