#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/subjects/interest_mirror.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace wirebird::broker {

struct output_context;

/// Fills the interest_mirror of one worker for its new links, as far as the heap allows.
///
/// A leak may have left too little memory for another copy of all subjects, and a link must be able
/// to join all the same. The copy then lacks entries, first those of the largest families
/// (interest_family.hh), and the peers do not learn of them. Once there is room, a background task
/// copies and announces the rest, which needs no help from the peers.
///
/// Invariant: while the copy lacks entries, the timer is armed or the task is refilling.
class mirror_filler final : private interest_mirror::copy_filter,
                            private timer,
                            private stream::task {
 public:
  mirror_filler(interest_mirror& mirror, output_context& shared) noexcept
      : mirror_(mirror), flow_(shared) {}
  ~mirror_filler() override = default;

  /// Continues the copy for new links. returns: whether their first lists may go on.
  [[nodiscard]] bool fill_some();
  /// Whether the worker's links may have announced only a part of the server's interest.
  [[nodiscard]] bool lacks_entries() const noexcept { return has_skipped_ || is_refilling_; }
  /// The worker has no link left, so its copy is deleted.
  void on_unused() noexcept;

 private:
  [[nodiscard]] bool admits(std::string_view subject) override;
  void on_timer(instant now) override;
  void step(instant now) override;
  void forget_families() noexcept;

  interest_mirror& mirror_;
  output_context& flow_;
  std::size_t entries_ = 0;  ///< that the running walks have offered
  /// The same by the hash of the family; empty if there are none.
  std::vector<std::size_t> entries_by_family_;
  std::uint64_t refill_cursor_ = 0;
  bool has_skipped_ = false;  ///< since the last refill began
  bool is_refilling_ = false;
};

}  // namespace wirebird::broker
