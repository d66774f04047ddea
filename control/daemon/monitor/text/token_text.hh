#pragma once

#include "control/common/json_text.hh"

#include <span>
#include <string>
#include <string_view>

/// What endpoints and events show of tokens, with nats-server's keys. Any thread.
namespace wirebird::control {

/// Adds `jwt`, `issuer_key`, `name_tag` and `tags` of a client. `token`: the JSON object of
/// protocol/plane/user_tokens.hh, or empty. `name_tag`: of the client's account.
void add_user_token(json_text&, std::string_view token, std::string_view name_tag);

/// Adds `decoded_jwt` and `revoked_user` of /accountz.
void add_account_claims(json_text&, std::string_view jwt);

/// Adds `trusted_operators_jwt` and `trusted_operators_claim` of /varz, if there are tokens.
void add_operators(json_text&, std::span<const std::string> jwts);

}  // namespace wirebird::control
