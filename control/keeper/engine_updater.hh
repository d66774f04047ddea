#pragma once

#include "control/keeper/account_requests.hh"
#include "control/keeper/engine_departure.hh"
#include "control/keeper/keeper_messages.hh"
#include "control/keeper/source_waker.hh"
#include "control/keeper/tier_survey.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Brings one run of the engine to the state of an engine_setup without a restart. README.md lists
/// what this assumes of the engine. A round has these steps, and omits reloads that change nothing:
///
/// 1. A reload applies the configuration, and closes the links of accounts that lose JetStream.
/// 2. Each changed account gets its token, and `$JS.API.INFO` has to show its limits. If
///    tier_survey then reports a change, the round starts again with the resulting setup.
/// 3. A reload opens the links of the accounts that have JetStream now, with no `max_payload`.
/// 4. When wirebird has them all, a reload restores `max_payload`.
///
/// A clustered engine has no such links. Steps 3 and 4 add and remove those of source_waker.hh.
class engine_updater {
 public:
  enum class link_mode : std::uint8_t { route, at_start, by_reload };
  enum class action : std::uint8_t { none, reload, restart };
  using reporter = void (*)(keeper_report, std::string_view);

  engine_updater(engine_setup, link_mode, reporter);

  /// The configuration file for the start, and after action::reload.
  [[nodiscard]] const std::string& text() const noexcept { return text_; }
  void on_ready(std::uint16_t client_port, const std::string& id);
  void on_setup(const engine_setup& next) { next_ = next; }
  void on_reloaded(bool has_succeeded);
  void on_linked();
  /// A leaf connection has come up in the cluster.
  void on_leaf(instant now) noexcept;
  /// The engine has discarded a stream's assignment because it could not fetch this account.
  void on_missed(std::string_view account);

  [[nodiscard]] instant next_time() const noexcept;
  /// Takes one step, which may block for a few seconds. requires: next_time() has come.
  [[nodiscard]] action advance(instant now);

  [[nodiscard]] std::uint64_t serial() const noexcept { return setup_.serial; }
  [[nodiscard]] bool has_unlimited_links() const noexcept {
    return mode_ == link_mode::by_reload && setup_.link_payload > 0;
  }
  /// The last round has found that only a restart helps.
  [[nodiscard]] bool needs_restart() const noexcept { return needs_restart_; }
  [[nodiscard]] bool has_links() const noexcept { return mode_ == link_mode::route || linked_; }
  /// The next engine needs its links from the start.
  [[nodiscard]] bool refuses_links() const noexcept { return refuses_links_; }

 private:
  enum class stage : std::uint8_t { starting, idle, accounts, opening, linking, restoring, ending };
  using link_set = std::optional<std::set<std::string>>;

  /// The departure does not wait for a round, which may wait for a leader.
  [[nodiscard]] instant departure_time() const noexcept;
  [[nodiscard]] instant round_time() const noexcept;
  [[nodiscard]] action begin_round();
  void update_account(instant now);
  void survey_tiers(instant now);
  result<account_status> apply(const std::string& name, const account_setup&);
  [[nodiscard]] action open_links(instant now);
  [[nodiscard]] action end_round(instant now);
  [[nodiscard]] action reload_with(link_set, const config::plain_remotes& remotes = {});
  [[nodiscard]] std::set<std::string> wanted_accounts() const;

  engine_setup setup_;
  std::optional<engine_setup> next_;
  link_mode mode_;
  reporter report_;
  engine_access access_;
  source_waker waker_;
  engine_departure departure_;
  std::set<std::string> first_accounts_;
  std::string text_;
  link_set linked_;
  link_set linked_before_;  ///< the reload that is under way
  std::map<std::string, account_setup> confirmed_;
  std::set<std::string> enabled_;
  std::set<std::string> refused_;  ///< tokens whose limits do not fit
  std::set<std::string> missed_;
  tier_survey survey_{mode_ == link_mode::route, report_};
  std::uint64_t surveyed_serial_ = 0;  ///< of the last setup whose round has started again
  std::deque<std::string> unconfirmed_;
  std::string restart_cause_;  ///< of this round
  stage stage_ = stage::starting;
  instant due_{};  ///< the next attempt of a request, or when idle the next round
  instant give_up_at_ = never;
  bool is_reloading_ = false;
  bool is_opening_links_ = false;
  bool needs_restart_ = false;
  bool refuses_links_ = false;
};

}  // namespace wirebird::agent
