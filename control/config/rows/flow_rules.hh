#pragma once

#include "control/config/rows/reading.hh"
#include "dataplane/auth/flow_rules.hh"

#include <optional>

/// `rate_limit` and `slow_consumer`, of a user, of an account, or at the top level for `$G`.
namespace wirebird::config {

/// A variable of such a name is no option: it may be meant for some users only.
[[nodiscard]] bool is_flow_option(const entry&) noexcept;
/// requires: is_flow_option().
void read_flow_option(reading&, const entry&, auth::flow_rules& into);

/// returns: nothing if it is not set.
[[nodiscard]] std::optional<value> rate_limit_value(const auth::flow_rules&);
[[nodiscard]] std::optional<value> slow_consumer_value(const auth::flow_rules&);
/// Appends those of the two that are set.
void add_flow_fields(map& fields, const auth::flow_rules&);

}  // namespace wirebird::config
