#pragma once

#include "dataplane/accounts/account.hh"
#include "dataplane/base/check.hh"
#include "dataplane/broker/subjects/subscription.hh"

#include <cstring>

/// A subscription that overlaps a stream import has a shadow in the exporter's account. Other
/// workers, routes and queue groups treat a shadow like any subscription there; only the delivery
/// follows it back to the importer. Shadows also stand for a member in its subgroup
/// (copies/subgroups.hh).
namespace wirebird::broker {

/// What a shadow has in the place of a sid. Not to be followed once the shadow is retired.
struct shadow_source {
  subscription* original = nullptr;
  const accounts::import_rule* rule = nullptr;  ///< null in the account of the original
};

[[nodiscard]] inline subscription& make_shadow(const shadow_source& source) {
  subscription& new_subscription =
      subscription::make({reinterpret_cast<const char*>(&source), sizeof source});
  new_subscription.is_shadow = true;
  new_subscription.owner = source.original->owner;
  new_subscription.filtered = source.original->filtered;
  return new_subscription;
}

/// requires: shadow.is_shadow.
[[nodiscard]] inline shadow_source source_of(const subscription& shadow) noexcept {
  WIREBIRD_ASSERT(shadow.is_shadow);
  shadow_source source;
  std::memcpy(&source, shadow.text().data(), sizeof source);
  return source;
}

}  // namespace wirebird::broker
