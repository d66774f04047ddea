#pragma once

#include "dataplane/broker/flow/backlog_pace.hh"
#include "dataplane/broker/flow/subscriber.hh"

#include <array>
#include <memory>

namespace wirebird::broker {

/// Messages to one subject that are about to be written to a link.
struct offered_publishes {
  std::string_view subject;
  std::string_view reply;  ///< of the first one
  std::size_t count = 1;
  std::size_t bytes = 0;  ///< of their headers and payloads
};

enum class overflow_action : std::uint8_t { write, hold, drop };

/// Decides what happens when messages arrive faster than one subscriber takes them: its publishers
/// wait, or the messages are held or dropped. A subscriber creates it with its first backlog.
class overflow_policy {
 public:
  struct collaborators {
    const options& rules;
    counters& counts;
    event_sink& events;
    waiting_publishers& stopped;
    remote_publishers& elsewhere;
  };

  overflow_policy(subscriber& owner, const collaborators& with) : owner_(owner), with_(with) {}

  /// Counts the messages that it drops. Their publisher gets no 503.
  [[nodiscard]] overflow_action decide(const offered_publishes&, const publisher_ref&, instant now);
  /// The subscriber lags and has got messages of this publisher, which may have to wait.
  void throttle(const publisher_ref&, instant now);
  void on_backlog(instant now);
  void on_progress(instant now);
  void release_publishers();
  /// The publisher is informed when the backlog has gone, unless a later one takes its place.
  void owe_pace_to(const publisher_address&) noexcept;
  [[nodiscard]] std::uint64_t known_rate() const noexcept { return pace_.known_rate(); }
  /// returns: when the output that is being timed must have been taken whole.
  [[nodiscard]] instant strict_deadline(bool restarts, instant now);

 private:
  /// The bytes that have entered a link to the storage engine although they could be dropped.
  struct engine_reserve {
    std::array<std::uint64_t, 256> used_by_subject{};  ///< by hash
    std::uint64_t used = 0;
    std::uint64_t renewed_at = 0;  ///< the reserve is whole again once the engine has taken this
    bool has_dropped = false;
  };

  [[nodiscard]] const stream::send_queue& output() const noexcept { return *owner_.output_; }
  /// returns: the time until the subscriber counts as stopped, which may be negative.
  [[nodiscard]] duration alive_for(instant now) const noexcept;
  [[nodiscard]] bool drops_instead_of_waiting(const publisher_ref&) const noexcept;
  [[nodiscard]] bool drops_for_engine(const offered_publishes&, const publisher_ref&, instant now);
  [[nodiscard]] bool is_engine_output_full(bool is_stalled) const noexcept;
  void throttle_for_engine(publisher_ref, instant now);
  /// returns: whether the publisher waits, as far as this worker knows.
  bool request_wait(const publisher_ref&, const laggard&, instant now);

  subscriber& owner_;
  collaborators with_;
  backlog_pace pace_;
  std::uint64_t stopped_workers_ = 0;  ///< workers with waiting publishers, a bit each
  /// A few are enough: one publisher that continues takes a stopped subscriber to its limit.
  std::array<publisher_address, 8> uninformed_{};
  bool owes_pace_ = false;
  std::uint64_t due_position_ = 0;  ///< the output up to here must be taken by `due_at_`
  instant due_at_{};
  std::unique_ptr<engine_reserve> engine_;
};

}  // namespace wirebird::broker
