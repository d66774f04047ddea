#pragma once

#include "control/jwt/claims.hh"
#include "dataplane/auth/account_logins.hh"

namespace wirebird::jwt {

/// returns: the latest end of the time windows that contain `now`, or 0 if the terms have no
/// windows. It is an error if `now` is outside all of them, or if the time zone is unknown. The
/// first use of a time zone reads its file.
result<unix_seconds> end_of_time_window(const auth::user_restrictions&, unix_seconds now);

}  // namespace wirebird::jwt
