#pragma once

#include "control/config/options.hh"
#include "control/server/login/login_helper.hh"
#include "control/server/login/token_logins.hh"
#include "dataplane/auth/authenticator.hh"
#include "dataplane/worker/worker.hh"

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

namespace wirebird::agent {

/// Checks the logins of all workers, and changes its rules at a reload. Main thread.
class auth_service {
 public:
  /// Both outlive this object. Only operator mode uses `source`.
  auth_service(const jwt::server_keys& keys, account_source& source) noexcept
      : keys_(keys), accounts_(source) {}
  ~auth_service() { stop(); }
  auth_service(const auth_service&) = delete;
  auth_service& operator=(const auth_service&) = delete;

  /// Gives each worker its queue, even if no login is required yet: a reload can require one. Call
  /// it before the workers run. The workers outlive this object, or stop() was called.
  void open(const std::vector<worker::worker*>&);
  /// Starts the threads that the options of a reload need. throws: std::system_error.
  void prepare_for(const config::options&);
  /// Applies new rules; the first rules that require a login start the threads. Call it before the
  /// workers get the snapshot of the same generation. requires: open().
  /// returns: which clients stay logged in; never null.
  std::shared_ptr<const auth::user_mapping> judge_by(const config::options&,
                                                     const protocol::server_info&);
  /// Updates what callouts say about the server.
  void describe_server(const protocol::server_info&);
  /// Stops waking workers. Call it while they still run.
  void stop();

 private:
  void start_token_logins(const protocol::server_info&);

  const jwt::server_keys& keys_;
  account_source& accounts_;
  worker::worker* first_ = nullptr;
  std::size_t threads_ = 1;
  std::optional<login_helper> helper_;
  std::optional<token_logins> tokens_;
  std::shared_ptr<const auth::authenticator> judge_;  ///< null: every client may connect
};

}  // namespace wirebird::agent
