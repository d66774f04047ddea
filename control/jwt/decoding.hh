#pragma once

#include "control/jwt/claims.hh"
#include "protocol/credentials/token_fields.hh"

/// What the decoders of this module share.
namespace wirebird::jwt {

/// Reads the permissions and limits of a user. `absent_limit`: the value of a missing limit.
[[nodiscard]] auth::user_restrictions read_user_restrictions(const field&,
                                                             std::int64_t absent_limit);
/// Throws unless each entry is a subject or, for subscriptions, a subject and a queue group.
void check_permissions(const auth::permission_lists&);

/// returns: what `read(Claims&)` fills in, or the error that it throws.
template <typename Claims>
result<Claims> decode_with(auto read) {
  try {
    Claims found;
    read(found);
    return found;
  } catch (const invalid_token& error) {
    return std::unexpected(error.what());
  }
}

}  // namespace wirebird::jwt
