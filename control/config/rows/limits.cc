// What clients may use, with nats-server's defaults.
#include "control/config/rows/types.hh"

#include <array>
#include <limits>

namespace wirebird::config {

namespace {

constexpr std::int64_t int32_most = std::numeric_limits<std::int32_t>::max();
constexpr number_rule usual_if_zero{unusual::zero_is_default};
constexpr number_rule unlimited_below_zero{unusual::negative_has_no_limit};

constexpr value_type connection_count =
    as_number<unlimited_below_zero, &options::limits, &client_limits::max_connections>;

void read_max_connections(reading& to, const entry& one) {
  connection_count.read(to, one);
  const auto* const number = one.content.as<std::int64_t>();
  to.limits_connections = number != nullptr && *number > 0;
  if (number != nullptr && *number <= 0)
    to.note("max_connections: " + std::to_string(*number) + " means " +
            (*number == 0 ? "the default limit" : "no limit") +
            " here, whereas nats-server 2.15 admits no client with it");
}

constexpr value_type closed_count =
    or_default<as_number<usual_if_zero, &options::limits, &client_limits::max_closed_clients>>();

/// Each worker keeps so many rows of about 1 KiB.
void read_max_closed(reading& to, const entry& one) {
  constexpr std::uint32_t most = 100'000;
  closed_count.read(to, one);
  if (to.into.limits.max_closed_clients <= most) return;
  to.into.limits.max_closed_clients = most;
  to.note("max_closed_clients is lowered to " + std::to_string(most));
}

void read_max_sub_tokens(reading& to, const entry& one) {
  constexpr std::int64_t most = 255;
  const auto number = to.integer(one.content);
  if (!number) return;
  if (*number > most)
    to.error(one.content.where, one.key + " value is too big");
  else if (*number <= 0)
    to.error(one.content.where, one.key + " value can not be negative");
  else
    to.into.limits.max_sub_tokens = static_cast<std::uint32_t>(*number);
}

std::optional<value> max_sub_tokens(const options& of) {
  if (of.limits.max_sub_tokens == 0) return std::nullopt;
  return as_value(of.limits.max_sub_tokens);
}

void read_no_headers(reading& to, const entry& one) {
  if (const auto truth = to.boolean(one.content)) to.into.limits.headers = !*truth;
}

std::optional<value> no_headers(const options& of) {
  return as_value(!of.limits.headers);
}

/// nats-server shows no limit as 0.
void judge_max_sub_tokens(reload_plan& plan, const options& now, const options& next) {
  plan.refuse_change("MaxSubTokens", std::to_string(now.limits.max_sub_tokens),
                     std::to_string(next.limits.max_sub_tokens));
}

constexpr std::array limit_table{
    option{
        "max_connections max_conn",
        "",
        "",
        {connection_count.name, flag_kind::number, read_max_connections, connection_count.current},
        applied,
        "Clients at the same time"},
    option{"max_subscriptions max_subs", "", "",
           as_number<number_rule{unusual::both_have_no_limit}, &options::limits,
                     &client_limits::max_subscriptions>,
           refused_as("MaxSubs"), "Subscriptions of one client"},
    option{"max_sub_tokens max_subscription_tokens",
           "",
           "",
           {"1 to 255", flag_kind::number, read_max_sub_tokens, max_sub_tokens},
           judged_by(judge_max_sub_tokens, "refused"),
           "Tokens in the subject of a subscription"},
    option{"max_control_line", "", "",
           as_number<number_rule{unusual::zero_is_default, int32_most}, &options::limits,
                     &client_limits::max_control_line>,
           applied, "Bytes of one protocol line of a client"},
    option{"max_payload", "", "",
           as_number<number_rule{unusual::negative_has_no_limit, int32_most}, &options::limits,
                     &client_limits::max_payload>,
           applied, "Bytes of one message; max_pending at most"},
    option{"max_pending", "", "",
           as_number<usual_if_zero, &options::limits, &client_limits::max_pending>,
           refused_as("MaxPending"), "Bytes that may wait for one client before it is closed"},
    option{"ping_interval", "", "", as_deadline<&options::limits, &client_limits::ping_interval>,
           applied, "Time between two PINGs to a quiet client"},
    option{"ping_max", "", "", as_number<usual_if_zero, &options::limits, &client_limits::ping_max>,
           applied, "PINGs without an answer before a client is closed"},
    option{"write_deadline", "", "", as_deadline<&options::limits, &client_limits::write_deadline>,
           applied, "Time for a client to take its output before it is closed"},
    option{"write_timeout", "", "",
           as_write_timeout<&options::limits, &client_limits::write_timeout>, applied,
           write_timeout_help},
    option{"no_fast_producer_stall", "", "",
           or_default<as_boolean<&options::limits, &client_limits::no_fast_producer_stall>>(),
           applied, "Drop messages for a client that lags, instead of slowing down its publishers"},
    option{"max_closed_clients",
           "",
           "",
           {"number up to 100000; 0: the default", flag_kind::number, read_max_closed,
            closed_count.current},
           refused_as("MaxClosedClients"),
           "Closed connections that /connz keeps"},
    option{"no_header_support",
           "",
           "",
           {"boolean", flag_kind::boolean, read_no_headers, no_headers},
           refused_as("NoHeaderSupport"),
           "Refuse messages with headers"},
};

}  // namespace

std::span<const option> limit_rows() noexcept {
  return limit_table;
}

}  // namespace wirebird::config
