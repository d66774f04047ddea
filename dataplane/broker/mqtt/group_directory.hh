#pragma once

#include "dataplane/broker/mqtt/mqtt_context.hh"
#include "dataplane/broker/mqtt/stream_setup.hh"

namespace wirebird::broker {

class group_copies;
class mqtt_store;

/// The values are sent between servers.
enum class group_event : std::uint8_t {
  consumer_created,
  consumer_deleted,
  delivered,
  redelivered,
  live_dropped,
};

/// Reports to all workers with members of a shared subscription what one of them has seen.
struct group_receipt {
  group_event event{};
  std::uint64_t topic = 0;    ///< a hash of the subject
  std::uint64_t content = 0;  ///< a hash of the subject and the payload

  [[nodiscard]] static std::uint64_t topic_of(std::string_view subject) noexcept;
  [[nodiscard]] static group_receipt of(group_event, std::string_view subject,
                                        std::string_view payload) noexcept;
};

/// The shared subscriptions with members on this worker, and what the workers and servers announce
/// to each other about shared subscriptions. A group is named by shared_group::hash().
class group_directory {
 public:
  explicit group_directory(mqtt_store& store) noexcept : store_(store) {}

  /// The result is valid until remove_member().
  [[nodiscard]] group_copies& add_member(const std::string& hash);
  void remove_member(const std::string& hash);
  /// This worker gets the receipt within the call.
  void broadcast(const std::string& hash, const group_receipt&);

  /// Announces that a member takes all stored messages of this subject for the queue group.
  /// returns: the number for mqtt_store::stop_listening().
  [[nodiscard]] std::uint64_t announce_consumer(const std::string& hash, std::string_view subject,
                                                std::string_view queue);
  /// A NATS client cannot pair copies, so a group with such an announcement gets no live copy of a
  /// stored message. returns: the other groups of the plan, as audience::queues.
  [[nodiscard]] std::optional<std::string> choose_live_queues(const mqtt::message&,
                                                              const match_result& plan);

 private:
  struct local_group {
    std::shared_ptr<group_copies> copies;
    std::uint64_t listener = 0;
    std::size_t members = 0;
  };

  [[nodiscard]] std::string announcement_subject(std::string_view subject);
  void send_receipts();

  mqtt_store& store_;
  std::map<std::string, local_group> groups_;
  std::map<std::string, std::string> unsent_receipts_;
  std::string announcement_prefix_;
};

}  // namespace wirebird::broker
