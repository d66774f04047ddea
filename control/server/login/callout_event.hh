#pragma once

#include "control/jwt/callout.hh"
#include "dataplane/auth/login.hh"

#include <string>
#include <string_view>

namespace wirebird::agent {

/// In the account of the callout service.
inline constexpr std::string_view callout_error_subject = "$SYS.ACCOUNT.CLIENT.AUTH.ERR";

/// returns: the advisory about a login that a callout has not admitted. `now`: since 1970.
[[nodiscard]] std::string callout_error_event(const jwt::callout_server&,
                                              const auth::login_question&,
                                              const auth::token_login* sentinel,
                                              std::string_view account, std::string_view reason,
                                              duration now);

}  // namespace wirebird::agent
