#pragma once

#include "control/server/resolver/jetstream_accounts.hh"
#include "dataplane/base/result.hh"
#include "dataplane/base/time.hh"

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace wirebird::agent {

/// Reloads that are in effect, except that the storage engine has not confirmed them. They share
/// one result and the deadline of the first. Main thread.
class waiting_reloads {
 public:
  void add(const engine_progress& before, instant now) {
    if (count_++ > 0) return;
    deadline_ = now + time_max;
    refused_before_ = before.refused;
  }
  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }

  /// returns: nothing while they have to wait.
  [[nodiscard]] std::optional<result<>> outcome(bool is_changing, const engine_progress& engine,
                                                instant now) const {
    if (empty() || (is_changing && now < deadline_)) return std::nullopt;
    if (is_changing) return result<>{false, "the storage engine has not confirmed the change yet"};
    if (!engine.error.empty()) return result<>{false, engine.error};
    for (const std::string& account : engine.refused)
      if (!refused_before_.contains(account))
        return result<>{false, "the JetStream limits of account " + account + " do not fit"};
    return result<>{};
  }
  /// Forgets them. returns: their number.
  [[nodiscard]] std::size_t take() noexcept { return std::exchange(count_, 0); }

 private:
  static constexpr duration time_max = std::chrono::seconds(15);

  std::size_t count_ = 0;
  instant deadline_{};
  std::set<std::string> refused_before_;
};

}  // namespace wirebird::agent
