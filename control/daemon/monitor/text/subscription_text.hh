#pragma once

#include "control/common/json_text.hh"
#include "control/common/query.hh"
#include "control/daemon/plane/snapshot.hh"

#include <span>
#include <string_view>

namespace wirebird::control {

/// How much of each subscription a page shows.
enum class subscription_detail { none, subjects, all };

/// Reads the parameter `subs`: a boolean, or the word `detail` in any case. throws: bad_query.
[[nodiscard]] subscription_detail read_subs(const query&);

/// Adds the member `subscriptions_list` or `subscriptions_list_detail`, unless the list is empty.
void add_subscriptions(json_text&, std::span<const listed_subscription>, subscription_detail);

/// Adds one subscription to a list. `account`: empty omits the member.
void add_subscription(json_text&, const listed_subscription&, std::string_view account);

}  // namespace wirebird::control
