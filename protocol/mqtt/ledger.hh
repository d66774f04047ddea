#pragma once

#include "protocol/mqtt/jetstream.hh"

#include <chrono>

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
    std::string consumer{};  ///< empty for a retained message, which is never sent again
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
  [[nodiscard]] entry* find(std::uint16_t id) noexcept;
  void erase(std::uint16_t id);
  /// Notes the message as received, and keeps the identifier in use. An unknown one is added.
  entry& release(std::uint16_t id);
  [[nodiscard]] const std::map<std::uint16_t, entry>& entries() const noexcept { return entries_; }

  [[nodiscard]] bool was_received(const std::string& consumer, const delivery_info&) const;
  /// returns: true when so many gaps have been added that set_floor() is worth a request.
  [[nodiscard]] bool take_wants_floor(const std::string& consumer);
  /// The consumer has no unacknowledged message up to this sequence.
  void set_floor(const std::string& consumer, std::uint64_t sequence);
  /// The consumer is deleted. Its identifiers stay in use until the client acknowledges them.
  void forget(const std::string& consumer);

  /// Entries with QoS 1 are outdated by the next PUBACK, so only a final text should have them.
  [[nodiscard]] std::string text(bool with_qos1) const;
  /// Ignores what it cannot read.
  [[nodiscard]] static delivery_ledger read(std::string_view text);

 private:
  struct progress {
    void add_range(std::uint64_t first, std::uint64_t last);
    [[nodiscard]] bool covers(std::uint64_t sequence) const;

    std::map<std::uint64_t, std::uint16_t> ids;       ///< by sequence
    std::map<std::uint64_t, std::uint64_t> received;  ///< the first and last sequence of each range
    std::uint64_t newest_time = 0;                    ///< of any message that was added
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
