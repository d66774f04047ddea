#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::mqtt {

/// Estimates how many jobs a client runs at once, from the times of its acknowledgements.
///
/// A round lasts until the client has acknowledged as many jobs as it held at the start. If the
/// client runs its jobs in parallel, a larger round takes no longer than the smallest one. If jobs
/// wait in the client, the duration of a round grows with its size.
class concurrency_estimate {
 public:
  /// `held`: the jobs that the client has now. `smallest`: the window that it always gets.
  void on_acknowledged(std::size_t held, std::size_t smallest, instant now) noexcept {
    if (remaining_ > 0) {
      const duration elapsed = std::max(now - began_at_, duration(1));
      const bool has_ended = --remaining_ == 0;
      if (has_ended) shortest_ = size_ <= smallest ? elapsed : std::min(shortest_, elapsed);
      const double share = static_cast<double>(std::min(shortest_, elapsed).count()) /
                           static_cast<double>(elapsed.count());
      const auto at_most = static_cast<std::size_t>(static_cast<double>(size_) * share);
      if (has_ended || elapsed > shortest_) jobs_ = has_ended ? at_most : std::min(jobs_, at_most);
    }
    if (remaining_ > 0 || held < smallest) return;
    remaining_ = size_ = held;
    began_at_ = now;
  }

  /// The estimate never exceeds the size of a round, so a window has to be larger to test it.
  [[nodiscard]] std::size_t jobs() const noexcept { return jobs_; }

 private:
  std::size_t jobs_ = 0;
  std::size_t size_ = 0;       ///< of the current round
  std::size_t remaining_ = 0;  ///< acknowledgements until its end; 0 between rounds
  instant began_at_{};
  duration shortest_ = duration::max();  ///< since the last round of the smallest size
};

}  // namespace wirebird::mqtt
