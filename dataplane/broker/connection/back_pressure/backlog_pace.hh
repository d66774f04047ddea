#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>
#include <limits>

namespace wirebird::broker {

/// Measures how fast a subscriber takes its output, and how fast publishers send it more, in bytes
/// a second. The first is known only while there is a backlog: without one, the subscriber could
/// take more than it gets. Measured from acknowledgement to acknowledgement, so their size does not
/// matter.
///
/// `taken` and `sent` are the begin and the end of its send_queue; time is handed in.
class backlog_pace {
 public:
  static constexpr std::uint64_t unlimited = std::numeric_limits<std::uint64_t>::max();

  /// There is a backlog. Only the first call since on_caught_up() counts.
  void on_backlog(std::uint64_t taken, std::uint64_t sent, instant now) noexcept;
  /// The backlog is so large that publishers begin to wait; until now they sent as fast as they
  /// liked. Only the first call since on_caught_up() counts. requires: on_backlog().
  void on_lag(std::uint64_t sent, instant now) noexcept;
  /// More was acknowledged.
  void on_progress(std::uint64_t taken, instant now) noexcept;
  /// The backlog has gone.
  void on_caught_up(std::uint64_t taken, instant now) noexcept;

  /// returns: its rate in the last seconds with a backlog; 0: it never had one for long enough.
  [[nodiscard]] std::uint64_t known_rate() const noexcept { return rate_; }
  /// returns: its present rate; 0: not known yet. requires: on_backlog() and not on_caught_up().
  [[nodiscard]] std::uint64_t rate(std::uint64_t taken, instant now) const noexcept;
  /// returns: the rate of its publishers before they waited; `unlimited`: too high to measure.
  [[nodiscard]] std::uint64_t offered() const noexcept { return offered_; }

 private:
  void measure(std::uint64_t taken, instant now) noexcept;

  std::uint64_t rate_ = 0;
  std::uint64_t offered_ = 0;     ///< 0: publishers have not waited yet
  std::uint64_t sent_from_ = 0;   ///< where the backlog began...
  instant begin_{};               ///< ...and when
  std::uint64_t taken_from_ = 0;  ///< where the present measurement began...
  instant since_{};               ///< ...and when
  bool is_behind_ = false;
};

}  // namespace wirebird::broker
