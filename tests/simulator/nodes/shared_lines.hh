#pragma once

#include "dataplane/base/counter.hh"
#include "dataplane/crossing/mesh.hh"
#include "tests/simulator/nodes/contended_line.hh"

#include <deque>
#include <vector>

namespace wirebird::simulator {

/// Counts the cache lines that change their owner when the workers of one host use their lanes
/// (dataplane/crossing/README.md). It reads the lanes' positions, so the workers need no counters.
///
/// A core waits for each line of positions and stamps, because its next step depends on the value.
/// The lines of a record are consecutive, so the core fetches several at a time. They count for the
/// producer, which has to take them from the consumer's cache, and again for the consumer.
///
/// Cores queue for the lines that many of them write: the clock, and each set of senders.
class shared_lines {
 public:
  struct counts {
    counter awaited;
    counter streamed;
    counter of_clock;  ///< the part of `awaited` that is the one line of crossing::lane_clock
    counter queued_ns;
  };

  shared_lines(crossing::mesh&, duration transfer);

  /// Counts what has changed since the last call. requires: no other worker has run since then.
  void observe(unsigned worker);
  /// Queues for the lines that observe() has found. `now`: the worker's time, including their
  /// transfers. returns: the wait, which is also counted.
  duration queue(unsigned worker, instant now);
  [[nodiscard]] const counts& of(unsigned worker) const { return workers_.at(worker).lines; }

 private:
  struct record {
    std::uint64_t end = 0;  ///< position in the ring
    std::uint64_t lines = 0;
  };
  struct lane_state {
    std::deque<record> unread;
    std::uint64_t published = 0;
    std::uint64_t known_to_consumer = 0;  ///< the value of `published` that it has fetched
    std::uint64_t taken = 0;
    std::uint64_t known_to_producer = 0;  ///< the same for `taken`
  };
  struct worker_state {
    crossing::peer_workers peers;
    counts lines;
    std::uint64_t known_clock = 0;
    std::vector<contended_line*> wanted;  ///< until queue()
  };

  [[nodiscard]] lane_state& lane_between(unsigned from, unsigned to) {
    return lanes_[from * workers_.size() + to];
  }
  /// returns: whether the producer has published new records.
  static bool observe_producer(const crossing::byte_ring&, lane_state&, counts&);
  /// returns: whether the consumer has fetched new records.
  static bool observe_consumer(const crossing::byte_ring&, lane_state&, counts&);

  std::deque<worker_state> workers_;
  std::vector<lane_state> lanes_;
  std::uint64_t clock_ = 0;
  duration transfer_;
  contended_line clock_line_{transfer_};
  std::vector<contended_line> sender_lines_;  ///< by consumer
};

}  // namespace wirebird::simulator
