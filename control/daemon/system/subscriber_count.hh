#pragma once

#include "control/daemon/monitor/http/page.hh"

#include <optional>
#include <string_view>

namespace wirebird::control {

/// nats-server asks its peers on this subject when a client wants to know the number of subscribers
/// in the cluster (`$SYS.DEBUG.SUBSCRIBERS`).
inline constexpr std::string_view subscriber_count_subject = "$SYS.REQ.ACCOUNT.NSUBS";

/// returns: a page with the number of this server's subscriptions that the request describes, which
/// is empty if the account has no client here; nothing for a malformed request.
[[nodiscard]] std::optional<page_plan> plan_subscriber_count(std::string_view body);

}  // namespace wirebird::control
