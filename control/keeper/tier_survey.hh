#pragma once

#include "control/keeper/account_requests.hh"
#include "control/keeper/keeper_messages.hh"
#include "dataplane/base/time.hh"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// Asks the engine which extra_tiers are in use, and reports the changes to wirebird. The store's
/// files cannot show this: they may be encrypted, and a cluster has streams on other servers.
class tier_survey {
 public:
  using reporter = void (*)(keeper_report, std::string_view);

  tier_survey(bool is_clustered, reporter report) noexcept
      : is_clustered_(is_clustered), report_(report) {}

  /// Begins a pass over the accounts that are opening. Further passes follow for as long as an
  /// account is opening or has extra tiers.
  void begin(const engine_setup&);
  [[nodiscard]] bool is_in_pass() const noexcept { return !queue_.empty(); }
  [[nodiscard]] instant next_time() const noexcept;
  /// Examines at most one account, which may block for a few seconds. returns: whether a pass has
  /// ended with a report.
  bool advance(const engine_access&, instant now);

 private:
  [[nodiscard]] extra_tiers examine(const engine_access&, const std::string& account);
  void warn_once(const std::string& account, unsigned replicas, const std::string& example);

  bool is_clustered_;
  reporter report_;
  std::map<std::string, extra_tiers> watched_;
  std::vector<std::string> queue_;
  std::vector<std::string> reports_;  ///< sent together, because each batch causes a new setup
  std::set<std::pair<std::string, unsigned>> warned_;
  instant next_pass_at_{};
  instant next_local_pass_at_{};     ///< while the cluster has no leader
  bool has_cluster_failed_ = false;  ///< in this pass, which then asks only the local engine
};

}  // namespace wirebird::agent
