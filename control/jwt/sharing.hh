#pragma once

#include "control/jwt/account_claims.hh"
#include "control/jwt/decoding.hh"

#include <string_view>
#include <vector>

/// The exports and imports of an account token. Only for this module; the functions throw
/// invalid_token.
namespace wirebird::jwt {

[[nodiscard]] std::vector<export_claim> read_exports(const field&);
[[nodiscard]] std::vector<import_claim> read_imports(const field&, std::string_view importer);
/// returns: the entries, sorted by key.
[[nodiscard]] std::vector<auth::revocation> read_revocations(const field&);

}  // namespace wirebird::jwt
