#pragma once

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/back_pressure/backlog_pace.hh"
#include "dataplane/broker/connection/back_pressure/light_publishers.hh"
#include "dataplane/broker/connection/back_pressure/publisher_wait_meter.hh"
#include "dataplane/broker/connection/subscriber.hh"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

namespace wirebird::broker {

/// Messages to one subject that are about to be written to a link.
struct offered_publishes {
  std::string_view subject;
  std::string_view reply;  ///< of the first one
  std::size_t count = 1;
  std::size_t bytes = 0;  ///< of their headers and payloads
};

/// `free_output`: bytes that all output may still take of the arena. Each subscriber may take a
/// part of them, so some memory is always left (Choudhury and Hahne, 1998).
[[nodiscard]] constexpr backlog_marks marks_for(std::uint64_t max_pending,
                                                std::size_t free_output) noexcept {
  const std::uint64_t fair = std::max(free_output / lag_fraction_of_free, lag_bytes_min);
  // The last quarter takes the messages that are under way when publishers begin to wait.
  const std::uint64_t lag = std::min(max_pending - max_pending / 4, fair);
  return {lag / backlog_fraction_of_lag, lag};
}

/// The back-pressure of one subscriber: when messages arrive faster than it takes them, this makes
/// its publishers wait. A subscriber creates it when it first needs it.
/// dataplane/FLOW_CONTROL.md explains the levels of a backlog, and which publishers wait.
class back_pressure {
 public:
  struct collaborators {
    const options& rules;
    counters& counts;
    event_sink& events;
    timer_wheel& timers;
    waiting_publishers& stopped;
    remote_publishers& elsewhere;
  };

  back_pressure(subscriber& owner, const collaborators&);
  ~back_pressure();

  /// Whether a link that lags drops and counts these messages. Their publisher gets no 503.
  [[nodiscard]] bool drops(const offered_publishes&, const publisher_ref&, instant now);
  /// The subscriber lags and has got messages of this publisher, which may have to wait.
  void throttle(const publisher_ref&, std::uint64_t bytes, instant now);
  void on_backlog(instant now);
  void on_progress(instant now);
  /// The subscriber has taken output after so long, and more is waiting.
  void on_silence_ended(duration length) noexcept {
    longest_silence_ = std::max(longest_silence_, length);
  }
  /// returns: the longest of those since it last caught up.
  [[nodiscard]] duration longest_silence() const noexcept { return longest_silence_; }
  void release_publishers();
  /// The subscriber closes.
  void stop();
  /// The publisher is informed when the backlog has gone, unless a later one takes its place.
  void owe_pace_to(const publisher_address&) noexcept;
  [[nodiscard]] std::uint64_t known_rate() const noexcept { return pace_.known_rate(); }
  [[nodiscard]] unsigned wait_level() const noexcept;
  [[nodiscard]] bool is_over_limit() const noexcept;
  [[nodiscard]] publisher_wait_meter& stall() noexcept { return stall_; }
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

  /// The publishers of one level that have been asked to wait.
  struct waiting_group {
    std::uint64_t workers = 0;  ///< other workers that have some, a bit each
    std::uint64_t turn_at = 0;  ///< the output position of their next turn; 0: the group is empty
  };

  /// returns: the size of the output above which publishers wait.
  [[nodiscard]] std::uint64_t wait_mark() const noexcept;
  /// returns: 0 up to that mark.
  [[nodiscard]] unsigned level() const noexcept;
  [[nodiscard]] bool is_light(const publisher_ref&, std::uint64_t bytes);
  [[nodiscard]] bool has_local_waiters() const noexcept;
  void release_group(unsigned of_level);
  [[nodiscard]] const stream::send_queue& output() const noexcept {
    return std::as_const(owner_).output();
  }
  /// returns: the time until the subscriber counts as stopped, which may be negative.
  [[nodiscard]] duration alive_for(instant now) const noexcept;
  [[nodiscard]] bool drops_instead_of_waiting(const publisher_ref&) const noexcept;
  [[nodiscard]] bool drops_for_engine(const offered_publishes&, const publisher_ref&, instant now);
  [[nodiscard]] bool is_engine_output_full(bool is_stalled) const noexcept;
  void throttle_for_engine(publisher_ref, std::uint64_t bytes, instant now);
  /// returns: whether the publisher waits, as far as this worker knows.
  bool request_wait(const publisher_ref&, const laggard&, std::uint64_t bytes, instant now);

  subscriber& owner_;
  collaborators with_;
  backlog_pace pace_;
  light_publishers light_;
  publisher_wait_meter stall_;
  std::array<waiting_group, backlog_levels + 1> groups_{};  ///< by publisher_ref::level()
  bool is_waited_for_ = false;  ///< the subscriber lags, and its last publisher waits
  bool has_waiters_ = false;
  bool has_paced_link_ = false;
  bool has_far_publishers_ = false;  ///< behind leaf connections or gateways, since it has lagged
  duration longest_silence_{};
  /// A few are enough: one publisher that continues takes a stopped subscriber to its limit.
  std::array<publisher_address, 8> uninformed_{};
  bool owes_pace_ = false;
  std::uint64_t due_position_ = 0;  ///< the output up to here must be taken by `due_at_`
  instant due_at_{};
  std::unique_ptr<engine_reserve> engine_;
};

}  // namespace wirebird::broker
