#pragma once

#include "control/jwt/callout.hh"
#include "control/os/task_threads.hh"
#include "control/server/login/account_source.hh"
#include "control/server/login/callout_link.hh"
#include "control/server/login/login_delegate.hh"
#include "control/server/login/refusal_pace.hh"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent {

/// Decides logins by user token and by auth callout, on threads of its own.
///
/// A login that waits for a resolver or for a callout service is parked: it occupies no thread and
/// no place in its worker's queue, so it delays no other login. If too many are parked, the worker
/// asks again until the login timeout has passed.
class token_logins final : public login_delegate {
 public:
  /// Accounts that are fetched at the same time. Any client can name unknown accounts.
  static constexpr std::size_t fetches_max = 256;
  /// Logins that wait for any fetch, and for the callout service of one account.
  static constexpr std::size_t fetch_waiters_max = 2048;
  static constexpr std::size_t callouts_per_account_max = 4096;

  /// Starts the threads. Both references outlive stop().
  token_logins(std::size_t threads, worker::worker& first, account_source& accounts,
               std::shared_ptr<const jwt::callout_server>);
  ~token_logins();
  token_logins(const token_logins&) = delete;
  token_logins& operator=(const token_logins&) = delete;

  /// What requests say about the server has changed. Any thread.
  void describe_server(std::shared_ptr<const jwt::callout_server>);
  /// No login is answered afterwards.
  void stop();

  void take(hashed_login, std::shared_ptr<const auth::authenticator>) override;

 private:
  struct job {
    hashed_login login;
    std::shared_ptr<const auth::authenticator> by;
    std::optional<jwt::user_claims> claims{};  ///< of the client, later those from the callout
    std::shared_ptr<const auth::token_login> sentinel{};  ///< the login in front of a callout
    std::optional<jwt::callout> callout{};
    std::string callout_account{};
  };
  using job_pointer = std::shared_ptr<job>;

  // The steps of a login. Each ends with another step or with an answer.
  void begin(const job_pointer&);
  /// Continues with on_account() for the account of `claims`.
  void find_account(const job_pointer&);
  void on_fetched(const std::string& key, const account_lookup&);
  void on_account(const job_pointer&, const account_lookup&);
  void call_out(const job_pointer&);
  void on_response(const job_pointer&, const jwt::result<std::string>& body);

  void conclude(job&, jwt::result<auth::user>);
  void refuse(job&, std::string reason);
  void ask_to_retry(job&, const char* reason);
  [[nodiscard]] std::shared_ptr<const jwt::callout_server> server();

  account_source& accounts_;
  std::mutex mutex_;  ///< guards the next five, and parking
  std::shared_ptr<const jwt::callout_server> server_;
  std::map<std::string, std::vector<job_pointer>> fetching_;  ///< by account
  std::size_t fetch_waiters_ = 0;
  std::map<std::string, std::size_t> callouts_;  ///< open requests by account
  refusal_pace pace_;
  task_threads threads_;
  std::optional<callout_link> link_;
};

}  // namespace wirebird::agent
