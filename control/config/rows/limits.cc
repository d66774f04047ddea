// What clients may use, with nats-server's defaults.
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/types.hh"

#include <limits>

namespace wirebird::config {

namespace {

constexpr std::int64_t int32_most = std::numeric_limits<std::int32_t>::max();
constexpr number_rule usual_if_zero{unusual::zero_is_default};
constexpr number_rule unlimited_below_zero{unusual::negative_has_no_limit};

void read_max_connections(reading& to, const entry& one, std::uint32_t& field,
                          std::uint32_t usual) {
  read_number<unlimited_below_zero>(to, one, field, usual);
  const auto* const number = one.content.as<std::int64_t>();
  to.limits_connections = number != nullptr && *number > 0;
  if (number != nullptr && *number == 0)
    to.refuse(one.content.where,
              "max_connections: 0 is ambiguous: nats-server 2.15 admits no client with it, and "
              "earlier releases admit 65536.",
              {{"To admit clients, delete the line or write:", "max_connections: 65536"},
               {"To admit no client from another machine, delete the line and write:",
                R"(host: "127.0.0.1")"}});
  if (number != nullptr && *number < 0)
    to.note("max_connections: " + std::to_string(*number) +
            " means no limit here, whereas nats-server 2.15 admits no client with it");
}

/// The server keeps so many rows of about 1 KiB.
void read_max_closed(reading& to, const entry& one, std::uint32_t& field, std::uint32_t usual) {
  constexpr std::uint32_t most = 100'000;
  const std::size_t first_error = to.errors.size();
  read_number<usual_if_zero>(to, one, field, usual);
  to.excuse_errors_from(first_error);
  if (field <= most) return;
  field = most;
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

void read_no_headers(reading& to, const entry& one) {
  if (const auto truth = to.boolean(one.content)) to.into.limits.headers = !*truth;
}

std::optional<value> no_headers(const options& of) {
  return as_value(!of.limits.headers);
}

void read_local_groups(reading& to, const entry& one, protocol::group_selection& field) {
  const bool* const truth = one.content.as<bool>();
  field = {.has_all = truth != nullptr && *truth};
  if (truth != nullptr) return;
  field.names = read_texts(to, one);
  std::ranges::sort(field.names);
  for (const std::string& name : field.names)
    if (name.empty() || name == "*" || name == ">" ||
        name.find_first_of(" \t\r\n") != std::string::npos)
      to.error(one.content.where,
               one.key + " takes whole names of queue groups, or true for all groups, but not \"" +
                   name + "\"");
}

std::optional<value> local_groups_value(const protocol::group_selection& field) {
  return field.names.empty() ? as_value(field.has_all) : as_value(field.names);
}

/// nats-server shows no limit as 0.
void judge_max_sub_tokens(reload_plan& plan, const options& now, const options& next) {
  plan.refuse_change("MaxSubTokens", std::to_string(now.limits.max_sub_tokens),
                     std::to_string(next.limits.max_sub_tokens));
}

constexpr auto limit_rows = rows_for<options, &options::limits>({
    {"max_connections max_conn",
     custom<read_max_connections, number_value<unusual::negative_has_no_limit, std::uint32_t>,
            &client_limits::max_connections>("number other than 0; negative: no limit"),
     "Clients at the same time", applied},
    {"max_subscriptions max_subs",
     as_number<number_rule{unusual::both_have_no_limit}, &client_limits::max_subscriptions>,
     "Subscriptions of one client", refused_as("MaxSubs")},
    {"max_sub_tokens max_subscription_tokens",
     read_by<read_max_sub_tokens, &client_limits::max_sub_tokens>("1 to 255"),
     "Tokens in the subject of a subscription", judged_by(judge_max_sub_tokens, "refused"),
     omit_default},
    {"max_control_line",
     as_number<number_rule{unusual::zero_is_default, int32_most}, &client_limits::max_control_line>,
     "Bytes of one protocol line of a client", applied},
    {"max_payload",
     as_number<number_rule{unusual::negative_has_no_limit, int32_most},
               &client_limits::max_payload>,
     "Bytes of one message; max_pending at most", applied},
    {"max_pending", as_number<usual_if_zero, &client_limits::max_pending>,
     "Bytes that may wait for one client before it is closed", refused_as("MaxPending")},
    {"ping_interval", as_deadline<&client_limits::ping_interval>,
     "Time between two PINGs to a quiet client", applied},
    {"ping_max", as_number<usual_if_zero, &client_limits::ping_max>,
     "PINGs without an answer before a client is closed", applied},
    {"write_deadline", as_deadline<&client_limits::write_deadline>,
     "Time for a client to take its output before it is closed", applied},
    {"write_timeout", as_write_timeout<&client_limits::write_timeout>, write_timeout_help, applied},
    {"max_publisher_wait",
     read_by<read_publisher_wait, &client_limits::max_publisher_wait>("seconds or duration"),
     "Time that publishers wait for one slow subscriber (0: no limit, also for a service's caller)",
     applied, omit_default, unless_variable},
    {"no_fast_producer_stall", as_boolean<&client_limits::no_fast_producer_stall>,
     "Drop messages for a client that lags, instead of slowing down its publishers", applied,
     lenient},
    {"local_queue_groups",
     custom<read_local_groups, local_groups_value, &client_limits::local_queue_groups>(
         "boolean or list of names"),
     "Queue groups that prefer members on the publisher's server; true: all", applied, omit_default,
     unless_variable},
    {"max_closed_clients",
     read_by<read_max_closed, &client_limits::max_closed_clients>(
         "number up to 100000; 0: the default"),
     "Closed connections that /connz keeps", refused_as("MaxClosedClients")},
    {"no_header_support", custom<read_no_headers, no_headers>("boolean"),
     "Refuse messages with headers", refused_as("NoHeaderSupport")},
});

}  // namespace

constexpr option_table limit_table{"Client Limits", "", limit_rows};

}  // namespace wirebird::config
