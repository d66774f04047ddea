#pragma once

#include "control/keeper/engine_setup.hh"
#include "control/server/engine/private_operator.hh"
#include "control/server/engine/token_server.hh"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace wirebird::agent {

/// Turns the options and the account tokens into the state that the keeper gives the engine. Main
/// thread.
class engine_plan {
 public:
  /// Before an engine starts. In operator mode it opens the engine's account server.
  result<> open(const config::options&);
  /// Brings setup() up to date. returns: whether it has changed.
  bool update(const config::options&);
  [[nodiscard]] const engine_setup& setup() const noexcept { return setup_; }
  /// setup() only releases storage. When it is applied, update() gives that to other accounts.
  [[nodiscard]] bool is_first_step() const noexcept { return is_first_step_; }
  [[nodiscard]] token_server& tokens() noexcept { return tokens_; }
  /// Takes the text of keeper_report::tiers.
  void on_tiers(const std::string& report);
  /// The next engine opens all accounts again.
  void on_engine_gone();
  /// One of these two events has made setup() outdated.
  [[nodiscard]] bool needs_update() const noexcept { return needs_update_; }
  /// The `max_memory_store` for options that have none, or 0 if the engine chooses it. Our default
  /// grows until the accounts' limits fit. It never shrinks, which would restart the engine.
  [[nodiscard]] std::int64_t default_memory_store(const config::options&) const;
  /// The copy of an account's token has or had the claim `cluster_traffic: owner`.
  [[nodiscard]] bool has_used_cluster_traffic() const noexcept { return has_used_cluster_traffic_; }

  config::engine_inputs inputs;
  std::string server_id;
  jetstream_accounts token_accounts;
  std::set<std::string> stored_accounts;   ///< keys that have data in the store
  std::set<std::string> cut_off_accounts;  ///< the result of remote_outages::update()
  bool is_leaving = false;                 ///< see engine_setup

 private:
  struct copied_account {
    jetstream_claims claims;
    extra_tiers opening;  ///< the result of opening_tiers()
    extra_tiers extra;
    bool had_extra_tiers = false;
  };

  void update_configured(const config::options&);
  void update_copies(bool is_clustered);
  void update_copy(const std::string& key, const jetstream_claims&, bool is_clustered);

  engine_setup setup_;
  std::optional<private_operator> operator_;
  token_server tokens_;
  std::map<std::string, copied_account> copied_;
  bool needs_update_ = false;
  bool is_first_step_ = false;
  bool has_used_cluster_traffic_ = false;
};

}  // namespace wirebird::agent
