#pragma once

#include "control/daemon/plane/rows_wanted.hh"
#include "control/daemon/plane/snapshot.hh"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace wirebird::control {

/// The snapshots of one refresh: pages that want the same rows share one. On the loop, during the
/// callbacks of the refresh.
class batch {
 public:
  /// `take`: makes a snapshot with these rows; called for the first page that wants them.
  template <typename Take>
  [[nodiscard]] std::shared_ptr<const snapshot> get(rows_wanted wanted, Take take) {
    if (wanted.lookup) wanted.lookup = 0;  // one snapshot has the rows of all lookups
    const auto same = std::ranges::find(taken_, wanted, &picture::first);
    if (same != taken_.end()) return same->second;
    return taken_.emplace_back(wanted, take(wanted)).second;
  }

 private:
  using picture = std::pair<rows_wanted, std::shared_ptr<const snapshot>>;
  std::vector<picture> taken_;
};

}  // namespace wirebird::control
