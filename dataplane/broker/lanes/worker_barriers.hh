#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/input/barrier.hh"
#include "dataplane/broker/connection/other_workers.hh"
#include "dataplane/broker/lanes/worker_link.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::broker {

/// Connections of this worker that wait for other workers. Taking a record off a lane acknowledges
/// it, so a position of each lane says how far the other worker is. One worker.
class worker_barriers final : public worker_progress {
 public:
  /// `links` outlives this.
  explicit worker_barriers(link_table& links) noexcept : links_(links) {}

  /// Numbers changes of interest and requests in their order on the lanes. returns: the new number.
  std::uint64_t next_change() noexcept { return ++changes_; }
  /// returns: the last number; 0 for a single worker.
  [[nodiscard]] std::uint64_t changes() const noexcept { return changes_; }

  /// Makes is_known() become true for this change although no connection waits for it.
  void request(std::uint64_t change) noexcept { requested_ = std::max(requested_, change); }

  [[nodiscard]] bool is_known(std::uint64_t change) const noexcept override {
    return change <= known_;
  }
  [[nodiscard]] bool is_caught_up() const noexcept override;
  void wait_until_known(barrier&) override;
  void wait_until_caught_up(barrier&) override;
  void wait_for_lanes(barrier&) override;

  /// Whether a change has to become known, and no mark is set.
  [[nodiscard]] bool wants_mark() const noexcept {
    return marked_ == known_ && requested_ > known_;
  }

  // Once per iteration, in this order.
  void check_arrived(instant now) {
    if (!for_arrivals_.empty() || !for_next_arrivals_.empty()) check_arrival_mark(now);
  }
  /// requires: no lane has a backlog or an open record.
  void mark_if_wanted() noexcept {
    if (wants_mark()) mark_sent();
  }
  /// returns: whether more changes have become known. Then on_known() must follow.
  [[nodiscard]] bool pass_mark() noexcept { return marked_ != known_ && check_mark(); }
  void on_known(instant now);
  void on_lanes_free(instant now);

  /// Asks the other worker to wake this one when it has taken records.
  void ask_for_room(worker_link&) noexcept;

 private:
  void mark_sent() noexcept;
  [[nodiscard]] bool check_mark() noexcept;
  void mark_arrived() noexcept;
  void check_arrival_mark(instant now);

  link_table& links_;
  std::uint64_t changes_ = 0;
  std::uint64_t requested_ = 0;
  std::uint64_t known_ = 0;   ///< all workers know changes up to this one
  std::uint64_t marked_ = 0;  ///< the last change in front of the mark; known_ without a mark
  crossing::worker_set behind_mark_;  ///< may not have taken the records in front of the mark
  crossing::worker_set arriving_;     ///< had records for this worker at the mark of arrivals
  intrusive_list<barrier, crossing_tag> for_lanes_;
  intrusive_list<barrier, crossing_tag> for_changes_;
  intrusive_list<barrier, crossing_tag> for_arrivals_;       ///< wait for the present mark
  intrusive_list<barrier, crossing_tag> for_next_arrivals_;  ///< wait for the next one
};

}  // namespace wirebird::broker
