// What one thread of a run has counted. After the run, the tallies of all threads are merged.
#pragma once

#include "perf/load/figures/histogram.hh"
#include "perf/load/figures/report.hh"
#include "perf/load/messages/sequence_check.hh"
#include "perf/load/options.hh"
#include "perf/load/run/validity.hh"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

struct message_counts {
  std::uint64_t published = 0;
  std::uint64_t delivered = 0;

  [[nodiscard]] message_counts operator-(const message_counts& other) const {
    return {published - other.published, delivered - other.delivered};
  }
  message_counts& operator+=(const message_counts& other) {
    published += other.published;
    delivered += other.delivered;
    return *this;
  }
};

struct tally {
  std::size_t threads = 1;
  double seconds = 0;  ///< the measured time
  message_counts measured;
  message_counts total;  ///< with the warm-up and the drain
  std::uint64_t published_by_slowest = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t spread = 0;
  std::optional<std::uint64_t> churned;
  histogram latency;
  histogram lateness;
  std::uint64_t unsent = 0;      ///< due at a fixed rate, but not sent when the run ended
  double held_back_seconds = 0;  ///< for which the server has made a publisher wait
  generator_load generator;      ///< of the thread that has fared worst

  sequence_faults sequence;
  std::uint64_t garbled = 0;
  std::uint64_t foreign = 0;        ///< messages that this run has not sent
  std::vector<std::string> broken;  ///< why connections have ended

  void merge(const tally& other);
};

/// Adds the broken connections, and a warning about messages of another sender.
/// throws: start_error if the other sender's load explains the end: the server has reported a slow
/// consumer, and has garbled nothing.
void add_connection_faults(const options&, const tally&, report& out);
/// The same, and the lost, duplicated, reordered and garbled messages.
void add_message_faults(const options&, tally&, report& out);

}  // namespace wirebird::load
