#pragma once

#include "control/config/rows/row.hh"
#include "dataplane/auth/flow_rules.hh"

/// `rate_limit` and `slow_consumer`, of a user, of an account, or at the top level for `$G`.
namespace wirebird::config {

[[nodiscard]] auth::rate_limit read_rate_limit(reading&, const entry&);
[[nodiscard]] auth::slow_consumer_rule read_slow_consumer(reading&, const entry&);
[[nodiscard]] duration read_publisher_wait(reading&, const entry&);
extern const block_of<auth::rate_limit> rate_limit_fields;
extern const block_of<auth::slow_consumer_rule> slow_consumer_fields;

// Their rows have `unless_variable`, because such a variable may be meant for some users only.
template <auto Flow>
inline constexpr custom<read_rate_limit, &rate_limit_fields, Flow, &auth::flow_rules::rate>
    as_rate_limit("block");
template <auto Flow>
inline constexpr custom<read_slow_consumer, &slow_consumer_fields, Flow,
                        &auth::flow_rules::slow_consumer>
    as_slow_consumer("policy or block");
template <auto Flow>
inline constexpr read_by<read_publisher_wait, Flow, &auth::flow_rules::max_publisher_wait>
    as_publisher_wait("seconds or duration");

}  // namespace wirebird::config
