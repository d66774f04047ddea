#include "control/config/accounts/account_block.hh"

#include "control/config/accounts/fields.hh"
#include "control/config/accounts/mappings.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/jetstream.hh"
#include "control/config/rows/permissions.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

struct account_draft {
  written_account account;
  user_list members{};
  std::optional<auth::permissions> usual{};
  std::int32_t usual_max_connections = 0;
  // For printing only.
  numbered_users users{};
  const jetstream_limits* storage = nullptr;
};

namespace {

using accounts::account_limits;
using accounts::message_trace;

/// A negative number means no limit.
std::optional<std::uint32_t> read_account_limit(reading& to, const entry& one) {
  const std::int64_t number = to.integer(one.content).value_or(-1);
  if (number < 0) return std::nullopt;
  return static_cast<std::uint32_t>(std::min<std::int64_t>(number, INT32_MAX));
}

template <auto Member>
constexpr read_by<read_account_limit, Member> as_account_limit("number; negative: no limit");

constexpr auto account_limit_rows = rows_for<account_limits>({
    {"max_connections max_conn", as_account_limit<&account_limits::connections>, "Clients"},
    {"max_subscriptions max_subs", as_account_limit<&account_limits::subscriptions>,
     "Subscriptions of one client"},
    {"max_payload max_pay", as_account_limit<&account_limits::payload>, "Bytes of one message"},
    {"max_leafnodes max_leafs", as_account_limit<&account_limits::leaf_nodes>, "Leaf nodes"},
});
constexpr block_of<account_limits> account_limit_fields("Account Limits", account_limit_rows);

void read_account_limits(reading& to, const entry& one, accounts::account_limits& into) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr)
    return to.error(one.content.where,
                    "Expected account limits to be a map/struct, got " + printed(one.content));
  for (const entry& field : *fields) {
    if (!account_limit_fields.read_field(to, field, into) && !field.content.is_variable)
      to.error(field.content.where, "Unknown field " + quoted(field.key) +
                                        " parsing account limits" +
                                        spelling_hint(account_limit_fields.rows, field.key));
  }
}

void read_trace_destination(reading& to, const entry& one, std::string& into) {
  const auto* const subject =
      to.expect<std::string>(one.content, "Field " + quoted(one.key) + " should be a string");
  if (subject == nullptr) return;
  if (is_publish_subject(*subject))
    into = *subject;
  else
    to.error(one.content.where, "Trace destination " + quoted(*subject) + " is not valid");
}

void read_trace_sampling(reading& to, const entry& one, std::uint8_t& into) {
  const std::optional<std::int64_t> percent = percentage_of(one.content);
  if (!percent) {
    const auto* const text =
        to.expect<std::string>(one.content, "Trace destination sampling field " + quoted(one.key) +
                                                " should be an integer or a percentage");
    if (text != nullptr)
      to.error(one.content.where, "Invalid trace destination sampling value " + quoted(*text));
  } else if (*percent < 1 || *percent > 100) {
    to.error(one.content.where, "Trace destination sampling value " + std::to_string(*percent) +
                                    " is invalid, needs to be [1..100]");
  } else {
    into = static_cast<std::uint8_t>(*percent);
  }
}

constexpr auto trace_rows = rows_for<message_trace>({
    {"dest", read_by<read_trace_destination, &message_trace::destination>("subject"),
     "Where the traces are published"},
    {"sampling", read_by<read_trace_sampling, &message_trace::sampling>("percentage"),
     "Share of the messages that is traced"},
});
constexpr block_of<message_trace> trace_fields("Message Trace", trace_rows);

void read_message_trace(reading& to, const entry& one, accounts::message_trace& into) {
  if (one.content.as<std::string>() != nullptr)
    return read_trace_destination(to, one, into.destination);
  const map* const fields =
      to.expect<map>(one.content, "Expected account message trace " + quoted(one.key) +
                                      " to be a string or a map/struct");
  if (fields == nullptr) return;
  for (const entry& field : *fields)
    if (!trace_fields.read_field(to, field, into) && !field.content.is_variable)
      to.error(field.content.where,
               "Unknown field " + quoted(field.key) + " parsing account message trace map/struct " +
                   quoted(one.key) + spelling_hint(trace_fields.rows, field.key));
  if (find_field(one.content, "sampling") != nullptr && find_field(one.content, "dest") == nullptr)
    to.warning(one.content.where,
               "Trace destination sampling ignored since no destination was set");
}

void read_account_key(reading& to, const entry& one, std::string& into) {
  const auto* const text = one.content.as<std::string>();
  if (text != nullptr && auth::read_nkey(auth::key_role::account, *text)) {
    into = *text;
    return;
  }
  // A seed in the place of a public key is a secret.
  const bool is_seed = text != nullptr && text->starts_with('S') && text->size() > 56;
  to.error(one.content.where,
           "Not a valid public nkey for an account: " +
               (is_seed ? std::string("it is a seed") : quoted(printed(one.content))));
}

/// With `ignore_unsupported`, a field with an error is left out whole. Without one of its exports,
/// a wider export of the account would decide which accounts may import those subjects.
void ignore_faulty_field(reading& to, std::size_t first_error, const std::string& key,
                         written_account& account) {
  const auto is_ignored = [&](std::string_view names, const std::string& what) {
    return is_named(names, key) &&
           to.ignore_errors_from(
               first_error, "ignoring " + what + " of account " + quoted(account.settings.name));
  };
  if (is_ignored("exports", "all exports")) account.exports.clear();
  if (is_ignored("imports", "all imports")) account.imports.clear();
  if (is_ignored("mappings maps", "all mappings")) account.settings.mappings = {};
  static_cast<void>(is_ignored("limits nkey", "this setting"));
}

std::optional<value> trace_value(const message_trace& of) {
  return of.destination.empty() ? std::nullopt : print_with<&trace_fields>(of);
}

void read_members(reading& to, const entry& one, account_draft& into) {
  into.members = {one.content.where, read_users(to, one)};
  if (into.members.users.empty()) to.has_empty_user_list = true;
}

value members_value(const account_draft& of) {
  array list;
  for (const auto& [member, number] : of.users) list.push_back(user_value(*member, number));
  return {std::move(list)};
}

void defer_storage(reading& to, const entry& one, account_draft& into) {
  to.for_engine.accounts.push_back({into.account.settings.name, one.content});
}

std::optional<value> storage_value(const account_draft& of) {
  return print_with<limits_value>(of.storage);
}

constexpr auto account_rows =
    rows_for<account_draft, &account_draft::account, &written_account::settings>({
        {"nkey", read_by<read_account_key, &accounts::account::nkey>("text"),
         "Public key of the account", omit_default},
        {"users", custom<read_members, members_value>("list of blocks"), "Users of the account",
         user_fields},
        {"default_permissions", as_permissions<&account_draft::usual>,
         "Permissions of its users that have none of their own"},
        {"default_max_connections", as_user_connections<&account_draft::usual_max_connections>,
         "max_connections of its users that have none of their own", omit_default, unless_variable},
        {"exports",
         custom<read_exports, export_value, &account_draft::account, &written_account::exports>(
             "list of blocks"),
         "Streams and services that others may import", export_fields, omit_default},
        {"imports",
         custom<read_imports, import_value, &account_draft::account, &written_account::imports>(
             "list of blocks"),
         "Streams and services of other accounts", import_fields, omit_default},
        {"mappings maps",
         custom<read_mappings, mappings_value, &accounts::account::mappings>("block"),
         "Subject mappings", destination_fields, omit_default},
        {"limits",
         custom<read_account_limits, &account_limit_fields, &accounts::account::limits>("block"),
         "Limits of connections, subscriptions and payloads", omit_default},
        {"rate_limit", as_rate_limit<&accounts::account::flow>,
         "What all its clients may publish on this server", omit_default, unless_variable},
        {"max_publisher_wait", as_publisher_wait<&accounts::account::flow>,
         "Time that publishers wait for one of its connections (0: no limit); a user's replaces "
         "its account's",
         unless_variable},
        {"slow_consumer", as_slow_consumer<&accounts::account::flow>,
         "What happens when one of its clients reads too slowly; a user's replaces its account's",
         unless_variable},
        {"msg_trace trace_dest",
         custom<read_message_trace, trace_value, &accounts::account::trace>("subject or block"),
         "Where messages with a sampled traceparent header are traced to", trace_fields},
        {"jetstream", custom<defer_storage, storage_value>("boolean, or block"),
         "The account may use JetStream", account_storage_fields},
    });

}  // namespace

constexpr block_of<account_draft> account_fields("Account", account_rows, true);

written_account read_account_block(reading& to, const std::string& name, const map& fields) {
  account_draft draft{{{.name = name}}};
  for (const entry& field : fields) {
    const std::size_t first_error = to.errors.size();
    if (!account_fields.read_field(to, field, draft))
      to.unknown(field, spelling_hint(account_fields.rows, field.key));
    ignore_faulty_field(to, first_error, field.key, draft.account);
  }
  for (auth::user& each : draft.members.users) {
    each.account = name;
    if (!each.may) each.may = draft.usual;
    if (each.max_connections == 0) each.max_connections = draft.usual_max_connections;
  }
  if (!draft.members.users.empty()) to.account_users.push_back(std::move(draft.members));
  return std::move(draft.account);
}

value account_value(const accounts::account& of, numbered_users users,
                    const jetstream_limits* storage) {
  account_draft draft{.account = {of}, .users = std::move(users), .storage = storage};
  for (const auto& each : of.stream_exports) draft.account.exports.push_back({each, false, {}});
  for (const auto& each : of.service_exports) draft.account.exports.push_back({each, true, {}});
  for (const auto& each : of.stream_imports) draft.account.imports.push_back({each, false, {}});
  for (const auto& each : of.service_imports) draft.account.imports.push_back({each, true, {}});
  return account_fields.print(draft);
}

}  // namespace wirebird::config
