#pragma once

#include "control/keeper/engine_setup.hh"
#include "control/server/engine/private_operator.hh"
#include "control/server/engine/token_server.hh"

#include <cstdint>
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

  config::engine_terms terms;
  jetstream_accounts token_accounts;
  std::set<std::string> stored_accounts;   ///< keys that have a directory in the store
  std::set<std::string> cut_off_accounts;  ///< the result of remote_outages::update()

 private:
  void update_configured(const config::options&);
  void update_copies();

  engine_setup setup_;
  std::optional<private_operator> operator_;
  token_server tokens_;
  jetstream_accounts copied_;
  bool is_first_step_ = false;
};

}  // namespace wirebird::agent
