#pragma once

#include "control/daemon/findings/finding.hh"
#include "control/daemon/tier/node.hh"

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace wirebird::control::findings {

/// Turns what the rules observe from moment to moment into findings that have an age, do not
/// flicker, and stay listed for a while after their end. It reads no clock.
///
/// Invariant: of one kind on one node, it holds at most `listed_max` findings that the last review
/// has observed, and as many others.
class book {
 public:
  void review(observations, tier::moment now);

  /// returns: the active and the resolved findings, in no order.
  [[nodiscard]] std::vector<finding> listed() const;
  [[nodiscard]] const omissions& omitted() const noexcept { return omitted_; }
  /// A rule with a threshold uses a lower one for a finding that is active.
  [[nodiscard]] bool is_active(const std::string& id) const;
  /// Whether something has been observed that has not yet lasted for its kind's onset.
  [[nodiscard]] bool has_pending() const;

  static constexpr std::size_t listed_max = 10;
  /// A finding is resolved when it has not been observed for so long.
  static constexpr auto hold = std::chrono::seconds(10);
  static constexpr auto resolved_time = std::chrono::minutes(15);

 private:
  using instant = std::chrono::steady_clock::time_point;
  struct entry {
    finding shown;
    instant first_seen;
    instant last_seen;
    bool is_pending = true;
  };

  void observe(finding, tier::moment now);
  void drop_oldest(instant now);

  std::map<std::string, entry> entries_;  ///< by id
  omissions omitted_;
};

}  // namespace wirebird::control::findings
