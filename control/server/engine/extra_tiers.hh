#pragma once

#include "control/keeper/engine_setup.hh"
#include "control/server/resolver/jetstream_accounts.hh"

/// nats-server does not open a stored stream or consumer that the account's tiers do not allow. But
/// release c6165be applied the sum of the tiers to every stream, so such stores exist. The engine
/// therefore opens a tiered account with a wider copy of its token. The keeper then reports which
/// extra tiers are in use, and the next copy has only those.
namespace wirebird::agent {

struct account_placement {
  bool is_clustered = false;
  bool is_stored = false;        ///< the account has data in this server's store
  bool had_extra_tiers = false;  ///< since Wirebird has started
};

/// returns: what the engine needs while it opens the account; nothing if the token is sufficient.
[[nodiscard]] extra_tiers opening_tiers(const jetstream_claims&, account_placement);

/// An extra tier has the sum of the account's limits, but admits no further stream.
[[nodiscard]] jetstream_claims with_extra_tiers(jetstream_claims, const extra_tiers&,
                                                account_placement);

}  // namespace wirebird::agent
