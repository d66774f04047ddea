#pragma once

#include "control/server/login/hashed_login.hh"
#include "dataplane/auth/authenticator.hh"

#include <chrono>
#include <memory>

namespace wirebird::agent {

/// Where logins are delegated, the login timeout ends with CONNECT. Resolvers and callouts have
/// their own timeouts, and a crowd of clients may wait this much longer for its verification.
inline constexpr duration delegated_login_grace = std::chrono::seconds(30);

/// Decides the logins that an authenticator delegates: user tokens and auth callout.
class login_delegate {
 public:
  /// Gives the login's queue exactly one answer, later. Any thread; does not block.
  virtual void take(hashed_login, std::shared_ptr<const auth::authenticator>) = 0;

 protected:
  ~login_delegate() = default;
};

}  // namespace wirebird::agent
