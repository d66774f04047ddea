// When the messages of a run at a fixed rate are due, and what such a run reports. Latency counts
// from the due time, so a stalled server cannot hide the wait of the messages that it holds up.
#pragma once

#include "perf/load/figures/report.hh"
#include "perf/load/options.hh"
#include "perf/load/run/tally.hh"

#include <cstdint>
#include <string>

namespace wirebird::load {

/// Message k is due at start + k / rate.
struct schedule {
  nanoseconds start = 0;
  double interval_ns = 0;
  std::uint64_t messages = 0;

  [[nodiscard]] nanoseconds due(std::uint64_t message) const {
    return start + static_cast<nanoseconds>(static_cast<double>(message) * interval_ns);
  }
  /// returns: how many messages were due at `now`.
  [[nodiscard]] std::uint64_t due_by(nanoseconds now) const;
};

/// returns: the schedule of all clients with the warm-up, which has no start yet.
/// requires: a rate.
[[nodiscard]] schedule schedule_of(const options&);
/// returns: the time from the start to the first message that is measured.
[[nodiscard]] nanoseconds warm_up_of(const options&);
/// returns: for how long overdue messages may still be sent after the last one was due.
[[nodiscard]] nanoseconds catch_up_time(const options&);
/// returns: how long a thread may sleep without sending late what is due in `time_left`.
[[nodiscard]] nanoseconds sleep_before(nanoseconds time_left);

/// In a round, unsent messages are no fault, and leaving them out would hide a stall at the end. So
/// each gets the time that it has waited as its latency.
void count_unsent(const options&, tally&);
/// Adds the generator's own delay and judges it. Outside a round, unsent messages are a fault.
/// `unsent_text` follows their number. `limit_text`: what bounds those under way, or nothing.
void judge_fixed_rate(const options&, const tally&, const std::string& unsent_text,
                      const std::string& limit_text, report& out);

}  // namespace wirebird::load
