#pragma once

#include "control/daemon/monitor/guess_limit.hh"
#include "control/daemon/monitor/http/request.hh"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

/// Checks the Authorization header of a request against `monitor_authorization`. A wrong login
/// counts as one guess of its address, however often it is repeated. On the loop.
class monitor_logins {
 public:
  using callback = std::function<void(login_state)>;
  /// Runs `work` on another thread, and then `done` on the loop.
  using offload = std::function<void(std::function<void()> work, std::function<void()> done)>;
  using logger = std::function<void(const std::string& warning)>;

  /// Beyond this number, the wrong login that has been unused for longest is forgotten.
  static constexpr std::size_t wrong_logins_max = 4096;

  monitor_logins(offload run, logger warn) : offload_(std::move(run)), warn_(std::move(warn)) {}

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
  [[nodiscard]] std::string fingerprint(const attempt&) const;
  /// returns: whether the address has already tried this login, and has failed.
  [[nodiscard]] bool is_repeated_failure(const attempt&);
  void remember_failure(const attempt&);
  void log_failure(const attempt&);
  void log_throttling(std::string_view address, guess_limit::clock::time_point now);
  void hash_first_attempt();
  void finish_first_attempt(const std::string& matched_hash, std::uint64_t generation);

  offload offload_;
  logger warn_;
  std::vector<std::string> verifiers_;
  std::uint64_t generation_ = 0;  ///< counts the changes of the accounts
  std::vector<account> accounts_;
  std::string salt_;
  guess_limit guesses_;
  /// The fingerprints of logins that the present accounts refuse, and when each was last used.
  std::map<std::string, guess_limit::clock::time_point> wrong_logins_;
  guess_limit failure_lines_;  ///< limits the log lines about all addresses together
  guess_limit::clock::time_point next_throttling_line_{};
  /// Only the first attempt occupies a thread. The limit on connections bounds their number.
  std::deque<attempt> attempts_;
};

}  // namespace wirebird::control
