#pragma once

#include "dataplane/base/ring_queue.hh"
#include "dataplane/broker/arrivals/arrived_messages.hh"
#include "dataplane/broker/arrivals/lane_merge.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/lanes/route_table.hh"
#include "dataplane/broker/lanes/worker_links.hh"
#include "dataplane/broker/subjects/interest_mirror.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Hears of the leaf nodes that join other workers.
class leaf_join_listener {
 public:
  /// `identity` is equal for duplicate connections.
  virtual void on_leaf_joined(std::uint64_t link, std::string_view identity, instant now) = 0;

 protected:
  ~leaf_join_listener() = default;
};

class route_signal_listener {
 public:
  virtual void on_signal(const crossing::route_signal&, instant now) = 0;

 protected:
  ~route_signal_listener() = default;
};

/// Takes the records off the lanes from other workers and applies them, oldest first. The input of
/// this worker's connections waits for all older records (crossing/README.md). One worker.
class lane_reader {
 public:
  struct collaborators {
    stream::scheduler& tasks;
    const connection_index& connections;
    flush_queue& flushes;
    waiting_publishers& stopped;
    remote_publishers& publishers;
    subscriptions& interest;
    link_interest& linked;
    interest_mirror& mirror;
    route_table& routes;
    arrived_messages& messages;
  };

  lane_reader(link_table& lanes, const collaborators& with) noexcept : with_(with), lanes_(lanes) {}

  /// Runs before this worker's clients are read. returns: whether there was any record.
  bool receive(instant now) { return !lanes_.all.empty() && receive_from_all(now); }
  /// Applies the records that are older than the unread input of a connection, which is paused if
  /// that takes too long. returns: whether it may process its admitted_bytes() now.
  [[nodiscard]] bool admit(publisher& reader, std::size_t unread_bytes, instant now) {
    return reader.admitted_bytes() > 0 || admit_more(reader, unread_bytes, now);
  }
  /// The same for all of the unread input, but only if no record has to be applied first. It
  /// neither delivers nor pauses.
  [[nodiscard]] bool admit_at_once(publisher& reader, std::size_t unread_bytes) {
    return reader.admitted_bytes() >= unread_bytes ||
           (reader.admitted_bytes() == 0 && admit_without_records(reader, unread_bytes));
  }

  leaf_join_listener* leaf_joins = nullptr;
  route_signal_listener* route_signals = nullptr;

 private:
  friend class invariant_checks;

  /// Bytes of records between two readings of the clock. A short record takes as long as one of
  /// `record_cost_bytes`.
  static constexpr std::size_t bytes_per_step = std::size_t{16} * 1024;
  static constexpr std::size_t record_cost_bytes = 512;

  struct waiting_input {
    std::uint64_t stamp = 0;  ///< taken after the read
    std::uint64_t connection = 0;
  };

  [[nodiscard]] bool has_no_records() const noexcept {
    return lanes_.unread.empty() && lanes_.senders->members().empty();
  }
  bool receive_from_all(instant now);
  [[nodiscard]] bool admit_without_records(publisher&, std::size_t unread_bytes);
  [[nodiscard]] bool admit_more(publisher&, std::size_t unread_bytes, instant now);
  /// Applies the records that have been released by now, while the scheduler has time.
  /// returns: the lanes that it has read.
  crossing::worker_set take_turn(instant now);
  void report_congestion(crossing::worker_set lanes, instant now) noexcept;
  /// Applies a record without messages.
  void apply(const worker_link&, byte_view record, instant now);
  void on_link_interest(unsigned worker, const crossing::link_interest&);
  void on_backpressure(const crossing::backpressure&, instant now);
  void on_pace(const crossing::pace&, instant now);

  collaborators with_;
  link_table& lanes_;
  /// The lanes with messages of quiet publishers, in this period of policy::active_time and the
  /// last.
  crossing::worker_set quiet_senders_;
  crossing::worker_set earlier_quiet_senders_;
  instant period_end_{};
  lane_merge merge_{lanes_};           ///< holds what the last turn has left
  ring_queue<waiting_input> waiting_;  ///< oldest first
};

}  // namespace wirebird::broker
