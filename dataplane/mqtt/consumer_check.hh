#pragma once

#include "dataplane/mqtt/consumer_feed.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace wirebird::mqtt {

/// Compares what a session knows about one consumer with the consumer's state, and makes JetStream
/// repeat the unacknowledged messages that the session lacks. That happens when the session
/// resumes, after a gap in the deliveries, and when a delivery_order does not move.
///
/// Silence may be an outage, so a message is given up only after JetStream has answered several
/// checks without sending it. A check is kept alive by its open request, and ends with its feed.
class consumer_check : session_part, public std::enable_shared_from_this<consumer_check> {
 public:
  consumer_check(mqtt_session& session, consumer_feed& feed) noexcept
      : session_part(session), feed_(feed.shared_from_this()) {}

  /// Whether the consumer needs checks even if no message waits for it.
  [[nodiscard]] static bool is_due(const consumer_feed& of) noexcept {
    return of.at != consumer_feed::phase::starting && (of.has_loss() || of.has_turn());
  }
  /// Does nothing while the feed has a check. `highest`: a sequence that the stream has.
  /// `is_stream_up`: it has just responded.
  static void start(mqtt_session&, consumer_feed&, std::uint64_t highest, bool is_stream_up);

 private:
  /// returns: a function that calls `next` unless the client has gone or the feed has stopped.
  [[nodiscard]] auto guarded(auto next);
  void on_failure(const api_response&, bool is_stream_up);
  void on_state(std::uint64_t highest);
  void on_resumed();
  void on_idle();
  void count_lost();
  void give_up();
  void repeat_lost(std::uint64_t last);
  void search(std::uint64_t from, std::uint64_t last);
  void repeat(std::uint64_t sequence);
  /// Ends the check when JetStream has taken all that it has sent.
  void confirm();
  void finish();
  [[nodiscard]] std::uint64_t window() const;

  const std::shared_ptr<consumer_feed> feed_;
  const instant began_at_ = worker_.now;
  consumer_state state_;
  instant listen_at_ = never;  ///< although the search is not finished
};

}  // namespace wirebird::mqtt
