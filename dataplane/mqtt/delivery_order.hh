#pragma once

#include "dataplane/mqtt/consumer_feed.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::mqtt {

/// Merges the consumers of one session, and passes their messages to stored_deliveries in the order
/// of the stream. ORDER.md explains the method.
///
/// A message leaves only when it is within the limit() of every consumer, and when its live copy
/// has arrived or a check has covered it. A message that may leave at once is not copied. If
/// nothing moves for a while, a consumer_check asks JetStream, so no wait depends on a message that
/// will not come. All functions but the const ones and stop_all() require that the session has its
/// client.
class delivery_order : session_part {
 public:
  using session_part::session_part;

  /// Reads from the consumer of the subscription. `resumes`: it may have a backlog or
  /// unacknowledged messages, and recover() follows. requires: the record has that consumer.
  void start(const std::string& sid, bool resumes);
  /// Calls `done` when the unacknowledged messages have left, or after a second.
  void recover(continuation done);
  [[nodiscard]] bool has_started(std::string_view sid) const;
  /// The waiting messages stay in JetStream, and the ledger notes their sequences.
  void stop(std::string_view sid);
  void stop_all();

  /// The stored copy of this live message is expected. This may be called within a fan-out.
  void announce(std::string_view sid, const internal_message&);
  /// Passes on what may leave, and requests what is needed next. Only send_queued() calls this.
  void advance();

  [[nodiscard]] bool empty() const noexcept { return places_ == 0; }
  /// returns: how many messages of the subscription wait here.
  [[nodiscard]] std::size_t count_of(std::string_view sid) const;
  [[nodiscard]] std::size_t heap_bytes() const noexcept {
    return kept_bytes_ + places_ * sizeof(place);
  }

  // For a consumer_check.
  void listen(consumer_feed&);
  void forget_announcements(consumer_feed&, instant before);
  /// Gives up the places up to this sequence that lack their message. returns: their number.
  std::size_t forget_missing(consumer_feed&, std::uint64_t last);
  /// A check has changed the feed.
  void on_changed(consumer_feed&);

 private:
  using place = consumer_feed::place;
  struct announcement {
    consumer_feed* feed;
    std::uint32_t fingerprint;
    instant at;
  };
  /// The first place of all consumers, and the lowest of their limits.
  struct front {
    consumer_feed* feed = nullptr;  ///< null: no message waits
    std::uint64_t limit = UINT64_MAX;
    bool has_loss = false;
    bool awaits_turn = false;
    bool needs_check = false;  ///< some consumer waits for JetStream, whatever else is waiting
  };

  [[nodiscard]] consumer_feed& feed_of(std::string_view sid);
  void activate(consumer_feed&);
  [[nodiscard]] front find_front();
  [[nodiscard]] bool is_unannounced(const place& of) const noexcept {
    return of.fingerprint != 0 && of.sequence > checked_to_;
  }
  void on_message(consumer_feed&, const internal_message&);
  /// returns: the fingerprint of a stored message whose live copy has not arrived; otherwise 0.
  [[nodiscard]] std::uint32_t take_announcement(consumer_feed&, const internal_message&);
  void keep(place&, const internal_message&);
  void pass_on(consumer_feed&);
  void uncount(const place&);
  void request_missing(consumer_feed&);
  void extend_later();

  /// A message has arrived that the session has waited for.
  void note_progress(consumer_feed&) noexcept;
  void watch(bool is_waiting);
  void check();
  void check_consumers(bool checks_all, const api_response& barrier, std::uint64_t highest);

  std::map<std::string, std::shared_ptr<consumer_feed>, std::less<>> feeds_;  ///< by sid
  std::vector<consumer_feed*> active_;       ///< all that have a place, a limit or a turn
  std::vector<announcement> announcements_;  ///< oldest first; none with only one consumer
  std::shared_ptr<continuation> recovered_;  ///< null unless recover() is waiting
  std::size_t places_ = 0;
  std::size_t kept_bytes_ = 0;
  std::uint64_t highest_ = 0;     ///< sequence that has arrived
  std::uint64_t checked_to_ = 0;  ///< the limits account for all messages up to this sequence
  instant waiting_since_ = never;
  std::uint8_t idle_checks_ = 0;  ///< since the last progress; each one doubles the pause
  bool has_dropped_announcement_ = false;
  bool is_checking_ = false;
  bool will_watch_ = false;
  bool will_extend_ = false;
};

}  // namespace wirebird::mqtt
