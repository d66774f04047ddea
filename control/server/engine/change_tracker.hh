#pragma once

#include "control/server/engine/keeper_link.hh"
#include "control/server/log/log.hh"
#include "dataplane/engine/engine_gate.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace wirebird::agent {

/// Follows the keeper's rounds (keeper/engine_updater.hh) and the workers' links, and so knows
/// which engine_setup is in effect. Main thread.
class change_tracker {
 public:
  change_tracker(engine::engine_gate& gate, log& sink) noexcept : gate_(gate), log_(sink) {}

  void on_configured(std::uint64_t serial) noexcept { wanted_ = serial; }
  /// Takes `linking`, `refused`, `applied` and `not_applied`.
  void on_report(const keeper_link::packet&);
  void on_engine_gone();
  /// returns: whether the workers need a snapshot before the next call.
  [[nodiscard]] bool serve(keeper_link&);

  /// No event shows that links are up, so serve() has to be called often.
  [[nodiscard]] bool awaits_links() const noexcept { return is_linking_ || applied_; }
  /// This run of the engine has had all its links.
  [[nodiscard]] bool is_linked() const noexcept { return is_linked_; }
  /// The last setup has neither taken effect nor failed.
  [[nodiscard]] bool is_changing() const noexcept { return finished_ < wanted_; }
  /// Why it has failed; empty if it has not.
  [[nodiscard]] const std::string& error() const noexcept { return error_; }
  /// Accounts whose tokens do not fit.
  [[nodiscard]] const std::set<std::string>& refused() const noexcept { return refused_; }

 private:
  engine::engine_gate& gate_;
  log& log_;
  // Serial numbers of setups.
  std::uint64_t wanted_ = 0;
  std::uint64_t shown_to_workers_ = 1;
  std::uint64_t finished_ = 0;
  std::optional<std::uint64_t> applied_;  ///< by the engine; its links may have to reopen
  std::size_t links_ = 0;
  std::string error_;
  std::set<std::string> refused_;
  std::set<std::string> next_refused_;
  bool is_linking_ = false;
  bool is_linked_ = false;
};

}  // namespace wirebird::agent
