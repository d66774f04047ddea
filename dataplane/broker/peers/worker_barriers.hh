#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/flow/barrier.hh"
#include "dataplane/broker/flow/other_workers.hh"
#include "dataplane/broker/peers/worker_link.hh"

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
  void request(std::uint64_t change) noexcept { requested_ = change; }

  [[nodiscard]] bool is_known(std::uint64_t change) const noexcept override {
    return change <= known_;
  }
  [[nodiscard]] bool is_caught_up() const noexcept override;
  void wait_until_known(barrier&) override;
  void wait_until_caught_up(barrier&) override;
  void wait_for_lanes(barrier&) override;

  // Once per iteration, in this order.
  void check_arrived(instant now);
  void on_lanes_free(instant now);
  void check_known(instant now);

  /// Asks the other worker to wake this one when it has taken records.
  void ask_for_room(worker_link&) noexcept;

 private:
  void mark_sent() noexcept;
  void mark_arrived() noexcept;

  link_table& links_;
  std::uint64_t changes_ = 0;
  std::uint64_t requested_ = 0;
  std::uint64_t known_ = 0;   ///< all workers know changes up to this one
  std::uint64_t marked_ = 0;  ///< the last change in front of the mark; known_ without a mark
  intrusive_list<barrier, crossing_tag> for_lanes_;
  intrusive_list<barrier, crossing_tag> for_changes_;
  intrusive_list<barrier, crossing_tag> for_arrivals_;       ///< wait for the present mark
  intrusive_list<barrier, crossing_tag> for_next_arrivals_;  ///< wait for the next one
};

}  // namespace wirebird::broker
