#pragma once

#include "control/jwt/claims.hh"
#include "dataplane/auth/account_logins.hh"
#include "dataplane/auth/login.hh"

#include <string_view>

/// The checks of a login with a user token. Errors have the words of nats-server's debug log.
namespace wirebird::jwt {

struct login_time {
  unix_seconds now = 0;
  duration clock_offset{};  ///< added to an instant, it gives the time since 1970
};

/// The checks that need no account. `sentinel`: used if `token` is not a user token; may be empty.
result<user_claims> check_user_token(std::string_view token, std::string_view sentinel,
                                     unix_seconds now);

/// The other checks of a client's own token. requires: `account` is user_claims::account().
result<auth::user> admit_user(user_claims, const auth::account_logins& account,
                              const auth::login_question&, const login_time&);

/// The same for a token from a callout service, which needs no signature of the nonce and whose
/// absent limits do not apply. `account`: null outside operator mode; then `aud` names it.
result<auth::user> admit_callout_user(user_claims, const auth::account_logins* account,
                                      const auth::login_question&, const login_time&);

}  // namespace wirebird::jwt
