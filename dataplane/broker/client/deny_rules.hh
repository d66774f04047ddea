#pragma once

#include "dataplane/broker/subjects/subscriptions.hh"

namespace wirebird::broker {

/// Tells the other workers which subjects the group of this queue member may refuse on this worker
/// (subjects/denied_subjects.hh). requires: an entry that is in the table; it may be a shadow.
void share_rules_of_group(subscriptions&, const subscription& member);

/// Must follow when a subscription has begun or has got new permissions.
inline void share_deny_rules(subscriptions& interest, const subscription& one) {
  if (one.group != nullptr && one.group->filtered > 0) share_rules_of_group(interest, one);
}

}  // namespace wirebird::broker
