#pragma once

#include "dataplane/base/counter.hh"
#include "dataplane/crossing/mesh.hh"

#include <deque>
#include <vector>

namespace wirebird::simulator {

/// Counts the cache lines that change their owner when the workers of one host use their lanes
/// (dataplane/crossing/README.md). It reads the lanes' positions, so the workers need no counters.
///
/// A core waits for each line of positions and stamps, because its next step depends on the value.
/// The lines of a record are consecutive, so the core fetches several at a time. They count for the
/// producer, which has to take them from the consumer's cache, and again for the consumer.
class shared_lines {
 public:
  struct counts {
    counter awaited;
    counter streamed;
    counter of_clock;  ///< the part of `awaited` that is the one line of crossing::lane_clock
  };

  explicit shared_lines(crossing::mesh&);

  /// Counts what has changed since the last call. requires: no other worker has run since then.
  void observe(unsigned worker);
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
  };

  [[nodiscard]] lane_state& lane_between(unsigned from, unsigned to) {
    return lanes_[from * workers_.size() + to];
  }
  static void observe_producer(const crossing::byte_ring&, lane_state&, counts&);
  /// returns: whether the consumer has fetched new records.
  static bool observe_consumer(const crossing::byte_ring&, lane_state&, counts&);

  std::deque<worker_state> workers_;
  std::vector<lane_state> lanes_;
  std::uint64_t clock_ = 0;
};

}  // namespace wirebird::simulator
