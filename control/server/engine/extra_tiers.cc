#include "control/server/engine/extra_tiers.hh"

#include "control/server/resolver/token_account.hh"

#include <algorithm>

namespace wirebird::agent {

extra_tiers opening_tiers(const jetstream_claims& claims, account_placement place) {
  const bool is_tiered = !claims.tiers.empty() && !claims.tiers.front().first.empty();
  if (!is_tiered || (!place.is_clustered && !place.is_stored)) return {};
  tier_set missing = 0;
  for (unsigned replicas = 1; replicas <= (place.is_clustered ? replicas_max : 1); ++replicas)
    if (std::ranges::none_of(
            claims.tiers, [replicas](const auto& one) { return one.first == tier_name(replicas); }))
      missing |= tier_of(replicas);
  // Clients reach a clustered engine while it opens the account. A tier without storage refuses
  // their new streams.
  return {missing, place.is_clustered ? 0 : missing, true};
}

jetstream_claims with_extra_tiers(jetstream_claims claims, const extra_tiers& extra,
                                  account_placement place) {
  const jwt::jetstream_limits sum = without_tiers(claims);
  // A standalone engine uses only R1, but reserves the limited storage of all tiers. It also cannot
  // move a reservation from the extra tier back to another one.
  if (!place.is_clustered && (extra.present != 0 || place.had_extra_tiers))
    for (auto& [name, tier] : claims.tiers)
      if (!name.empty() && name != tier_name(1)) tier.memory_storage = tier.disk_storage = -1;
  // The engine checks these limits only when it opens, creates or updates a stream or consumer.
  if (extra.is_opening && place.is_stored)
    for (auto& [name, tier] : claims.tiers) {
      tier.max_ack_pending = sum.max_ack_pending;
      tier.memory_max_stream_bytes = sum.memory_max_stream_bytes;
      tier.disk_max_stream_bytes = sum.disk_max_stream_bytes;
      tier.max_bytes_required = sum.max_bytes_required;
    }
  for (unsigned replicas = 1; replicas <= replicas_max; ++replicas) {
    if ((extra.present & tier_of(replicas)) == 0) continue;
    jwt::jetstream_limits& tier = claims.tiers.emplace_back(tier_name(replicas), sum).second;
    tier.streams = 1;  // the lowest limit, which the existing streams have reached
    for (std::int64_t* const bytes : {&tier.memory_storage, &tier.disk_storage})
      if ((extra.with_storage & tier_of(replicas)) == 0)
        *bytes = 0;
      else if (*bytes > 0)
        *bytes /= replicas;  // the sum counts each replica, and a tier does not
  }
  return claims;
}

}  // namespace wirebird::agent
