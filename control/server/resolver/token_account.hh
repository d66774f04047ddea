#pragma once

#include "control/jwt/account_claims.hh"
#include "control/server/resolver/jetstream_accounts.hh"
#include "dataplane/accounts/account.hh"

#include <memory>
#include <string>
#include <vector>

/// Turns the claims of an account token into the account that workers use. Any thread.
namespace wirebird::agent {

/// Whether the exporter accepts the activation of this import at that time.
[[nodiscard]] bool accepts_activation(const jwt::account_claims& exporter, const jwt::import_claim&,
                                      auth::unix_seconds now);

/// `activated`: for each import, the result of accepts_activation(). An import or a mapping that
/// cannot be applied is left out, with a line in `warnings`.
[[nodiscard]] std::shared_ptr<const accounts::account> account_of_token(
    const std::shared_ptr<const jwt::account_claims>&, const std::vector<bool>& activated,
    bool is_expired, std::vector<std::string>& warnings);

/// The limits for a storage engine with no operator. A tier's storage counts each stream once,
/// and a plain limit each replica.
[[nodiscard]] jwt::jetstream_limits without_tiers(const jetstream_claims&);

}  // namespace wirebird::agent
