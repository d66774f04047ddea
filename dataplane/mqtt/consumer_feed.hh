#pragma once

#include "dataplane/mqtt/backlog_turns.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::mqtt {

/// What a connected session knows about one of its consumers: the messages that wait for their
/// turn, and whether further ones may come. A delivery_order owns it.
///
/// Invariants: `places` is absent rather than empty, and ascends by sequence. No place has a higher
/// sequence than `complete_to`. A message has a place or is sent, but never both.
struct consumer_feed : std::enable_shared_from_this<consumer_feed> {
  /// A message that JetStream has offered. Without memory, it keeps only its place in the order,
  /// and a NAK fetches it again.
  struct place {
    std::uint64_t sequence = 0;
    std::uint32_t bytes = 0;
    std::uint32_t fingerprint : 30 = 0;  ///< 0 unless it waits for its live copy
    std::uint32_t is_duplicate : 1 = 0;  ///< JetStream had offered it to an earlier connection
    std::uint32_t is_requested : 1 = 0;  ///< it counts in delivery_share::requested_bytes
    std::unique_ptr<kept_message> message{};

    [[nodiscard]] bool is_under_way() const noexcept { return is_requested && message == nullptr; }
  };
  enum class phase : std::uint8_t {
    announced,  ///< only its live copies arrive so far
    resuming,   ///< the state of the consumer is needed
    starting,   ///< it waits for its turn, or for JetStream to take its NAKs
    listening,
    stopped,  ///< only open requests still refer to it
  };

  explicit consumer_feed(std::string_view of) : sid(of) {}

  /// returns: the highest sequence that the session may send as far as this consumer is concerned.
  [[nodiscard]] std::uint64_t limit() const noexcept {
    if (has_loss()) return lost_after;
    return is_behind || announced > 0 ? complete_to : UINT64_MAX;
  }
  [[nodiscard]] bool has_loss() const noexcept { return may_have_lost || lost > 0; }
  [[nodiscard]] bool has_turn() const noexcept { return turn.messages > 0 && turn.number == 0; }
  /// Deliveries behind this sequence may not have arrived.
  void suspect_loss(std::uint64_t after) noexcept;
  /// Notes what any delivery says about the consumer.
  void on_delivery(const delivery_info&) noexcept;

  /// returns: null if the message has no place.
  [[nodiscard]] place* find(std::uint64_t sequence) noexcept;
  void insert(place);
  /// returns: how many places have at most this sequence.
  [[nodiscard]] std::size_t count_up_to(std::uint64_t sequence) const noexcept;
  /// returns: false unless a place behind the sequence has waited for this live copy.
  [[nodiscard]] bool pair(std::uint32_t fingerprint, std::uint64_t after) noexcept;

  /// Keeps the front of a delivery's reply subject, whose form depends on the engine.
  void note_ack_subject(std::string_view);
  /// returns: the subject for a NAK or a progress report.
  [[nodiscard]] std::string ack_subject(std::uint64_t sequence) const;

  const std::string sid;
  std::string consumer;    ///< empty in the first phase
  std::string ack_prefix;  ///< empty until it is needed
  std::optional<std::deque<place>> places;
  instant extended_at{};  ///< `ack_wait` has begun at this time or later for all places
  backlog_turns::turn turn;
  std::uint64_t listener = 0;

  std::uint64_t deliveries = 0;   ///< the consumer's own number of its latest delivery
  std::uint64_t offered_to = 0;   ///< the highest sequence that has arrived
  std::uint64_t complete_to = 0;  ///< apart from a loss, no new message has at most this sequence
  std::size_t announced = 0;      ///< live copies whose stored copies have not arrived
  // So many unacknowledged messages between these sequences are unknown to the session.
  std::size_t lost = 0;
  std::uint64_t lost_after = 0;
  std::uint64_t lost_to = 0;

  instant failing_since = never;  ///< JetStream has answered, but not for this consumer
  std::uint8_t idle_checks = 0;   ///< since the last message that the session has waited for
  phase at = phase::announced;
  bool is_behind = false;      ///< the consumer may have further messages without a live copy
  bool may_have_lost = false;  ///< `lost` has to be counted
  bool is_checked = false;     ///< a consumer_check is running
  bool has_delivered = false;  ///< since that check began
  bool is_active = false;      ///< it is in the list of its delivery_order
};

}  // namespace wirebird::mqtt
