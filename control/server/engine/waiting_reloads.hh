#pragma once

#include "control/server/resolver/jetstream_accounts.hh"
#include "control/server/workers/order_outcome.hh"
#include "dataplane/base/result.hh"
#include "dataplane/base/time.hh"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace wirebird::agent {

/// Reloads that are in effect, except that the storage engine or the account resolver has not
/// confirmed them. They share one result and the deadline of the first. Main thread.
class waiting_reloads {
 public:
  void add(reload_answer answer, const engine_progress& before, instant now) {
    answers_.push_back(std::move(answer));
    if (answers_.size() > 1) return;
    deadline_ = now + time_max;
    refused_before_ = before.refused;
  }
  [[nodiscard]] instant deadline() const noexcept { return answers_.empty() ? never : deadline_; }

  /// returns: nothing while they have to wait.
  [[nodiscard]] std::optional<result<>> outcome(bool is_changing, const engine_progress& engine,
                                                instant now) const {
    if (answers_.empty() || (is_changing && now < deadline_)) return std::nullopt;
    if (is_changing)
      return std::unexpected(
          std::string(engine.has_engine ? "the storage engine" : "the resolver") +
          " has not confirmed the change yet");
    if (!engine.error.empty()) return std::unexpected(engine.error);
    for (const std::string& account : engine.refused)
      if (!refused_before_.contains(account))
        return std::unexpected("the JetStream limits of account " + account + " do not fit");
    return result<>{};
  }
  [[nodiscard]] std::vector<reload_answer> take() noexcept { return std::exchange(answers_, {}); }

 private:
  static constexpr duration time_max = std::chrono::seconds(15);

  std::vector<reload_answer> answers_;
  instant deadline_{};
  std::set<std::string> refused_before_;
};

}  // namespace wirebird::agent
