#pragma once

#include "protocol/mqtt/jetstream.hh"
#include "protocol/mqtt/ledger_text.hh"

#include <chrono>
#include <vector>

namespace wirebird::protocol::mqtt {

/// The names of the consumers of shared subscriptions begin with this. Their messages belong to no
/// session, so the text of a ledger leaves them out.
inline constexpr std::string_view shared_consumer_prefix = "$MQTT_SHARE_";

/// The packet identifiers that a server has in use towards one client, and the QoS 2 messages that
/// the client has received. JetStream delivers at least once, and may forget acknowledgements in a
/// crash. A stored ledger turns that into exactly once: a message keeps its identifier until
/// PUBREC, and is recognised afterwards.
class delivery_ledger {
 public:
  enum class stage : std::uint8_t {
    restored,  ///< an earlier connection may have got the PUBLISH
    queued,
    sent,
    released,  ///< PUBREC has arrived, and PUBCOMP has not
  };
  struct entry {
    std::string consumer{};  ///< empty for a retained message
    delivery_info message{};
    std::uint8_t qos = 0;
    stage at = stage::queued;
    std::string ack_subject{};
    std::chrono::nanoseconds offered_at{};  ///< when `ack_wait` began, on the server's clock
    /// The positions of its first and its latest PUBLISH among those of the connection; 0: unsent.
    std::uint64_t first_position = 0;
    std::uint64_t last_position = 0;
  };

  /// returns: the identifier that the entry has got; 0 if all are in use.
  [[nodiscard]] std::uint16_t add(entry);
  /// returns: 0 unless this message has an identifier.
  [[nodiscard]] std::uint16_t id_of(const std::string& consumer, std::uint64_t sequence) const;
  /// returns: how many messages of the consumer have an identifier.
  [[nodiscard]] std::size_t count_of(const std::string& consumer) const;
  /// Whether the message has an identifier, and JetStream has offered it to this connection.
  [[nodiscard]] bool is_offered(const std::string& consumer, std::uint64_t sequence) const;
  /// returns: the number of such messages up to this sequence.
  [[nodiscard]] std::size_t count_offered(const std::string& consumer, std::uint64_t last) const;
  /// Notes the ascending sequences of unacknowledged messages that have got no identifier.
  void set_waiting(const std::string& consumer, std::vector<std::uint64_t> sequences);
  /// Forgets those. returns: them and the other messages that is_offered() denies, in their order.
  [[nodiscard]] std::vector<std::uint64_t> take_unoffered(const std::string& consumer);
  /// Whether a final text would list any message.
  [[nodiscard]] bool has_open_messages() const;
  [[nodiscard]] entry* find(std::uint16_t id) noexcept;
  void erase(std::uint16_t id);
  /// Notes the message as received, and keeps the identifier in use. An unknown one is added.
  entry& release(std::uint16_t id);
  /// An earlier connection has sent a retained message with this identifier, and got no answer.
  /// returns: false if another message has the identifier.
  [[nodiscard]] bool restore_retained(std::uint16_t id, std::uint8_t qos);
  [[nodiscard]] const std::map<std::uint16_t, entry>& entries() const noexcept { return entries_; }

  [[nodiscard]] bool was_received(const std::string& consumer, const delivery_info&) const;
  /// returns: true when so many gaps have been added that set_floor() is worth a request.
  [[nodiscard]] bool take_wants_floor(const std::string& consumer);
  /// The consumer has no unacknowledged message up to this sequence.
  void set_floor(const std::string& consumer, std::uint64_t sequence);
  /// The consumer is deleted. Its identifiers stay in use until the client acknowledges them.
  void forget(const std::string& consumer);

  /// Entries with QoS 1 and waiting messages are outdated by the next PUBACK, so only a final text
  /// should have them.
  [[nodiscard]] std::string text(bool with_qos1) const;
  /// Ignores what it cannot read.
  [[nodiscard]] static delivery_ledger read(std::string_view text);

 private:
  struct progress {
    std::map<std::uint64_t, std::uint16_t> ids;  ///< by sequence
    sequence_ranges received;
    std::vector<std::uint64_t> waiting;  ///< see set_waiting()
    std::uint64_t newest_time = 0;       ///< of any message that was added
    /// The ranges of earlier connections are kept longest: their acknowledgements may be lost.
    std::uint64_t restored_to = 0;
    std::size_t restored_ranges = 0;
    std::size_t new_ranges = 0;  ///< since take_wants_floor()
  };

  void read_line(std::string_view);

  std::map<std::uint16_t, entry> entries_;
  std::map<std::string, progress> consumers_;
  std::uint16_t last_id_ = 0;
};

}  // namespace wirebird::protocol::mqtt
