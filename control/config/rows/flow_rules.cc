#include "control/config/rows/flow_rules.hh"

#include "control/config/rows/types.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace wirebird::config {

namespace {

using protocol::slow_consumer_policy;

/// returns: 0 after an error.
std::uint64_t read_positive_amount(reading& to, const entry& one) {
  const auto* const number = one.content.as<std::int64_t>();
  if (number != nullptr && *number > 0) return static_cast<std::uint64_t>(*number);
  to.error(one.content.where, one.key + " needs to be a whole number above 0, such as 5000 or 2MB");
  return 0;
}

std::shared_ptr<auth::rate_bucket> read_rate(reading& to, const entry& one) {
  const std::uint64_t per_second = read_positive_amount(to, one);
  return per_second == 0 ? nullptr : std::make_shared<auth::rate_bucket>(per_second);
}

/// returns: nothing after an error.
std::optional<slow_consumer_policy> read_policy_name(reading& to, const value& from) {
  const auto* const name = from.as<std::string>();
  for (std::size_t i = 0; name != nullptr && i < protocol::slow_consumer_policy_names.size(); ++i)
    if (is_named(protocol::slow_consumer_policy_names[i], *name))
      return static_cast<slow_consumer_policy>(i);
  to.error(
      from.where,
      "the slow-consumer policy needs to be disconnect, drop_newest, drop_oldest or keep_last");
  return std::nullopt;
}

std::optional<value> rate_value(const auth::rate_bucket& of) {
  return as_value(of.per_second());
}

value policy_value(slow_consumer_policy of) {
  return {std::string(policy_name(of))};
}

constexpr auto rate_limit_rows = rows_for<auth::rate_limit>({
    {"msgs_per_sec", custom<read_rate, rate_value, &auth::rate_limit::messages>("number"),
     "Messages a second (default: no limit)"},
    {"bytes_per_sec", custom<read_rate, rate_value, &auth::rate_limit::bytes>("size"),
     "Bytes of headers and payloads a second (default: no limit)"},
});

/// read_slow_consumer() reads the policy, which may also stand in place of the block.
constexpr auto slow_consumer_rows = rows_for<auth::slow_consumer_rule>({
    {"policy",
     custom<read_nothing, policy_value, &auth::slow_consumer_rule::policy>(
         "disconnect, drop_newest, drop_oldest or keep_last"),
     "Whether the client is closed, or which of its messages are dropped"},
    {"max_pending", read_by<read_positive_amount, &auth::slow_consumer_rule::max_pending>("size"),
     "Memory for the messages that wait for one client (default: the server's max_pending)",
     omit_default},
});

}  // namespace

constexpr block_of<auth::rate_limit> rate_limit_fields("Rate Limit", rate_limit_rows);
constexpr block_of<auth::slow_consumer_rule> slow_consumer_fields("Slow Consumer",
                                                                  slow_consumer_rows);

duration read_publisher_wait(reading& to, const entry& one) {
  duration length{};
  read_seconds_or_duration(to, one, length);
  return length;
}

auth::rate_limit read_rate_limit(reading& to, const entry& one) {
  auth::rate_limit limit;
  if (const map* const fields = one.content.as<map>())
    rate_limit_fields.read(to, *fields, limit);
  else
    to.error(one.content.where,
             "rate_limit needs to be a block with msgs_per_sec, bytes_per_sec or both");
  return limit;
}

auth::slow_consumer_rule read_slow_consumer(reading& to, const entry& one) {
  auth::slow_consumer_rule rule;
  if (const map* const fields = one.content.as<map>()) slow_consumer_fields.read(to, *fields, rule);
  const value* const name = find_field(one.content, "policy");
  const auto policy = read_policy_name(to, name != nullptr ? *name : one.content);
  if (policy == slow_consumer_policy::disconnect && rule.max_pending != 0)
    to.error(one.content.where,
             "the policy disconnect takes no max_pending: that of the server applies");
  rule.policy = policy.value_or(slow_consumer_policy::disconnect);
  return rule;
}

}  // namespace wirebird::config
