#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/segments/segment.hh"
#include "dataplane/tcp/segments/seq.hh"
#include "dataplane/tcp/sliding_array.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace wirebird::tcp {

/// When bytes in front of `end` were sent.
struct transmission {
  instant at{};
  sequence end;

  /// RFC 8985 6.2 step 2, RACK_sent_after(): of what left together, later bytes left later.
  friend bool operator<(const transmission& a, const transmission& b) noexcept {
    return a.at < b.at || (a.at == b.at && a.end < b.end);
  }
};

/// What one ACK says to have arrived that was not known to.
struct arrivals {
  std::uint32_t bytes = 0;
  bool overtaken = false;             ///< some had been overtaken: the path reorders
  std::optional<transmission> once;   ///< the last of those that were sent only once
  std::optional<transmission> again;  ///< the last of the others; which copy arrived is not known
};

/// What is between SND.UNA and SND.NXT: when each byte was sent last, and whether it is on its way,
/// has arrived (the peer's SACK blocks say so) or counts as lost. Neighbours of the same kind that
/// left at nearly the same time share one record, so that a connection without losses has a few. An
/// ACK costs binary searches and the records that it changes; only lose_all() and restore() visit
/// all records, which are at most twice limits::flight_runs_max. One per connection; empty, it
/// holds next to no memory.
class flight {
 public:
  /// Text begins at `at`.
  void start(sequence at) noexcept { end_ = highest_ = once_from_ = at; }

  // What happens.

  /// [begin, end) left: new text, or bytes in flight once more, or both. Bytes that left less than
  /// `grain` apart may share a record.
  void on_sent(sequence begin, sequence end, instant now, duration grain);
  /// Everything in front of `una` has arrived.
  void acknowledge(sequence una, arrivals&) noexcept;
  /// The blocks of one ACK have arrived. One that tells of more than is in flight is not believed,
  /// and one that finds no record is forgotten, as is one below limits::sack_island_min that lies
  /// in the middle of a record.
  void arrive(std::span<const sack_block> blocks, arrivals&);
  /// On its way no more: `size` bytes at the front.
  void lose_first(std::uint32_t size);
  /// Everything but what has arrived. `forgets`: that as well, as the peer may have dropped it
  /// (RFC 2018 8).
  void lose_all(bool forgets) noexcept;
  /// RACK_detect_loss() (RFC 8985 6.2 step 5): what was sent before `latest`, and no later than
  /// `deadline`, is lost. returns: how much later than `deadline` the first of the others left;
  /// zero: there is none.
  [[nodiscard]] duration lose_overtaken(const transmission& latest, instant deadline) noexcept;
  /// What was lost and not yet sent again is on its way after all.
  void restore();

  // What is known.

  /// Bytes in the network (RFC 6675 4, pipe).
  [[nodiscard]] std::uint32_t in_network() const noexcept {
    return runs_.empty() ? 0 : bytes_between(runs_.front().begin, end_) - arrived_ - lost_;
  }
  [[nodiscard]] std::uint32_t arrived() const noexcept { return arrived_; }
  [[nodiscard]] std::uint32_t lost() const noexcept { return lost_; }
  /// Whether something was lost, repeated or overtaken.
  [[nodiscard]] bool is_troubled() const noexcept { return (arrived_ | lost_ | repeated_) != 0; }
  /// All of it may be a single segment.
  [[nodiscard]] bool is_lone(std::uint32_t mss) const noexcept {
    return runs_.size() <= 1 && in_network() <= mss;
  }
  /// The peer's SACK blocks told of the first byte, which it does not acknowledge: it has dropped
  /// what it had (RFC 2018 8).
  [[nodiscard]] bool is_reneged() const noexcept {
    return arrived_ != 0 && runs_.front().is == state::arrived;
  }
  /// The first run of lost bytes, or at least `wanted` of them; empty when there is none.
  [[nodiscard]] sack_block first_lost(std::uint32_t wanted = 1) const noexcept;

 private:
  enum class state : std::uint8_t { sent, arrived, lost };
  /// Ends where the next one begins, the last one at end_.
  struct run {
    sequence begin;
    state is = state::sent;
    bool repeated = false;
    instant sent_at{};
  };

  /// Bytes that were sent again, no later than `sent_at`.
  struct repetition {
    sequence begin;
    sequence end;
    instant sent_at{};
  };

  [[nodiscard]] sequence end_of(std::size_t index) const noexcept {
    return index + 1 < runs_.size() ? runs_[index + 1].begin : end_;
  }
  [[nodiscard]] std::size_t find(sequence at) const noexcept;
  [[nodiscard]] std::size_t cut(sequence at);
  void arrive(const sack_block&, arrivals&);
  [[nodiscard]] bool has_room_for(const sack_block&) const noexcept;
  void count(const run&, std::uint32_t bytes, bool adds) noexcept;
  void change(std::size_t index, state, bool repeated, instant sent_at) noexcept;
  void unite(std::size_t first, std::size_t last) noexcept;
  void lose(std::size_t index) noexcept;
  void note_arrival(const run&, sequence end, arrivals&) const noexcept;
  void note_repetition(const repetition&);
  [[nodiscard]] std::optional<std::size_t> oldest_sent_once() noexcept;
  [[nodiscard]] std::optional<std::size_t> oldest_repeated() noexcept;

  sliding_array<run> runs_;
  sliding_array<repetition> repetitions_;  ///< in order of time; some have arrived since
  sequence end_;
  sequence highest_;            ///< one past the last byte that has arrived (RACK.fack)
  sequence once_from_;          ///< no byte in front is on its way for the first time
  mutable sequence lost_from_;  ///< no lost byte lies in front
  std::uint32_t arrived_ = 0;   ///< bytes, as the next two
  std::uint32_t lost_ = 0;
  std::uint32_t repeated_ = 0;  ///< sent more than once, and not known to have arrived
};

}  // namespace wirebird::tcp
