#include "control/config/rows/flow_rules.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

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

auth::rate_limit read_rate_limit(reading& to, const value& from) {
  auth::rate_limit made;
  const map* const fields = from.as<map>();
  if (fields == nullptr) {
    to.error(from.where, "rate_limit needs to be a block with msgs_per_sec, bytes_per_sec or both");
    return made;
  }
  for (const entry& field : *fields) {
    if (is_named("msgs_per_sec", field.key))
      made.messages = read_rate(to, field);
    else if (is_named("bytes_per_sec", field.key))
      made.bytes = read_rate(to, field);
    else
      to.unknown(field);
  }
  return made;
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

auth::slow_consumer_rule read_slow_consumer(reading& to, const value& from) {
  auth::slow_consumer_rule made;
  const value* name = &from;
  if (const map* const fields = from.as<map>()) {
    for (const entry& field : *fields) {
      if (is_named("policy", field.key))
        name = &field.content;
      else if (is_named("max_pending", field.key))
        made.max_pending = read_positive_amount(to, field);
      else
        to.unknown(field);
    }
  }
  const std::optional<slow_consumer_policy> policy = read_policy_name(to, *name);
  if (policy == slow_consumer_policy::disconnect && made.max_pending != 0)
    to.error(from.where, "the policy disconnect takes no max_pending: that of the server applies");
  made.policy = policy.value_or(slow_consumer_policy::disconnect);
  return made;
}

void add_amount(map& fields, const char* key, std::uint64_t amount) {
  if (amount != 0) fields.push_back({key, {static_cast<std::int64_t>(amount), {}, false}});
}

}  // namespace

bool is_flow_option(const entry& one) noexcept {
  return !one.content.is_variable && is_named("rate_limit slow_consumer", one.key);
}

void read_flow_option(reading& to, const entry& one, auth::flow_rules& into) {
  if (is_named("rate_limit", one.key))
    into.rate = read_rate_limit(to, one.content);
  else
    into.slow_consumer = read_slow_consumer(to, one.content);
}

std::optional<value> rate_limit_value(const auth::flow_rules& of) {
  if (!of.rate.is_set()) return std::nullopt;
  map fields;
  add_amount(fields, "msgs_per_sec", of.rate.messages_per_second());
  add_amount(fields, "bytes_per_sec", of.rate.bytes_per_second());
  return value{std::move(fields), {}, false};
}

std::optional<value> slow_consumer_value(const auth::flow_rules& of) {
  if (!of.slow_consumer) return std::nullopt;
  map fields{{"policy", {std::string(policy_name(of.slow_consumer->policy)), {}, false}}};
  add_amount(fields, "max_pending", of.slow_consumer->max_pending);
  return value{std::move(fields), {}, false};
}

void add_flow_fields(map& fields, const auth::flow_rules& of) {
  if (auto rate = rate_limit_value(of)) fields.push_back({"rate_limit", std::move(*rate)});
  if (auto rule = slow_consumer_value(of)) fields.push_back({"slow_consumer", std::move(*rule)});
}

}  // namespace wirebird::config
