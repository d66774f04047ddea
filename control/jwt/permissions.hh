#pragma once

#include "control/jwt/claims.hh"
#include "dataplane/auth/account_logins.hh"

#include <cstddef>
#include <optional>

/// From the permission lists of tokens to the rules that workers apply.
namespace wirebird::jwt {

/// Limits of the expansion of one list: its entries, and all bytes that are written on the way.
inline constexpr std::size_t expansions_max = 4096;
inline constexpr std::size_t expanded_bytes_max = 4 * token_bytes_max;

/// An entry that no subject can match is left out, and an allow list that loses all its entries
/// denies everything. returns: nothing if the lists restrict nothing.
[[nodiscard]] std::optional<auth::permissions> permissions_of(const auth::permission_lists&);

/// Replaces the templates of a scope, such as `{{name()}}` and `{{tag(team)}}`. An allow entry with
/// a missing tag or an invalid result is left out; in a deny entry, both are errors. A value with a
/// wildcard is always an error, because it could widen the rule.
result<auth::permission_lists> expand_templates(const auth::permission_lists&, const user_claims&,
                                                const auth::account_logins&);

}  // namespace wirebird::jwt
