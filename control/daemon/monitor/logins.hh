#pragma once

#include "control/daemon/monitor/guess_limit.hh"
#include "control/daemon/monitor/http/request.hh"

#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

/// Checks the Authorization header of a request against `monitor_authorization`. On the loop.
class monitor_logins {
 public:
  using callback = std::function<void(login_state)>;
  /// Runs `work` on another thread, and then `done` on the loop.
  using offload = std::function<void(std::function<void()> work, std::function<void()> done)>;

  explicit monitor_logins(offload run) : offload_(std::move(run)) {}

  /// `verifiers`: `USER:HASH`, with an empty user for a token. HASH is a bcrypt hash, or the
  /// protocol::salted_digest() of the secret.
  void configure(const std::vector<std::string>& verifiers, std::string salt);
  [[nodiscard]] bool is_required() const noexcept { return !accounts_.empty(); }
  /// Calls `done` once: later if bcrypt has to run, and otherwise at once.
  void check(std::string_view address, std::string_view header, callback done);

 private:
  struct account {
    std::string user{};
    std::string bcrypt{};
    std::string digest{};  ///< with `bcrypt`: of the secret that has last matched
  };
  /// Concurrent requests with the same login, as the dashboard makes them, share one attempt.
  struct attempt {
    std::string address{};
    std::string user{};
    std::string secret{};
    std::vector<callback> waiting{};
  };

  [[nodiscard]] bool is_known(const attempt&) const;
  void hash_first_attempt();
  void finish_first_attempt(const std::string& matched_hash);

  offload offload_;
  std::vector<account> accounts_;
  std::string salt_;
  guess_limit guesses_;
  /// Only the first attempt occupies a thread. The limit on connections bounds their number.
  std::deque<attempt> attempts_;
};

}  // namespace wirebird::control
