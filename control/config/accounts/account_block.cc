#include "control/config/accounts/account_block.hh"

#include "control/config/accounts/fields.hh"
#include "control/config/accounts/mappings.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/permissions.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

/// A negative number means no limit.
std::optional<std::uint32_t> read_account_limit(reading& to, const value& from) {
  const std::int64_t number = to.integer(from).value_or(-1);
  if (number < 0) return std::nullopt;
  return static_cast<std::uint32_t>(std::min<std::int64_t>(number, INT32_MAX));
}

void read_account_limits(reading& to, const value& from, accounts::account_limits& into) {
  const map* const fields = from.as<map>();
  if (fields == nullptr)
    return to.error(from.where, "Expected account limits to be a map/struct, got " + printed(from));
  for (const entry& field : *fields) {
    if (is_named("max_connections max_conn", field.key))
      into.connections = read_account_limit(to, field.content);
    else if (is_named("max_subscriptions max_subs", field.key))
      into.subscriptions = read_account_limit(to, field.content);
    else if (is_named("max_payload max_pay", field.key))
      into.payload = read_account_limit(to, field.content);
    else if (is_named("max_leafnodes max_leafs", field.key))
      into.leaf_nodes = read_account_limit(to, field.content);
    else if (!field.content.is_variable)
      to.error(field.content.where,
               "Unknown field " + quoted(field.key) + " parsing account limits");
  }
}

void read_trace_destination(reading& to, const entry& one, accounts::message_trace& into) {
  const auto* const subject =
      expect_type<std::string>(to, one.content, "Field " + quoted(one.key) + " should be a string");
  if (subject == nullptr) return;
  if (is_publish_subject(*subject))
    into.destination = *subject;
  else
    to.error(one.content.where, "Trace destination " + quoted(*subject) + " is not valid");
}

void read_trace_sampling(reading& to, const entry& one, accounts::message_trace& into) {
  const std::optional<std::int64_t> percent = percentage_of(one.content);
  if (!percent) {
    const auto* const text =
        expect_type<std::string>(to, one.content,
                                 "Trace destination sampling field " + quoted(one.key) +
                                     " should be an integer or a percentage");
    if (text != nullptr)
      to.error(one.content.where, "Invalid trace destination sampling value " + quoted(*text));
  } else if (*percent < 1 || *percent > 100) {
    to.error(one.content.where, "Trace destination sampling value " + std::to_string(*percent) +
                                    " is invalid, needs to be [1..100]");
  } else {
    into.sampling = static_cast<std::uint8_t>(*percent);
  }
}

void read_message_trace(reading& to, const entry& one, accounts::message_trace& into) {
  if (one.content.as<std::string>() != nullptr) return read_trace_destination(to, one, into);
  const map* const fields = expect_type<map>(
      to, one.content,
      "Expected account message trace " + quoted(one.key) + " to be a string or a map/struct");
  if (fields == nullptr) return;
  bool has_destination = false;
  bool has_sampling = false;
  for (const entry& field : *fields) {
    if (is_named("dest", field.key)) {
      has_destination = true;
      read_trace_destination(to, field, into);
    } else if (is_named("sampling", field.key)) {
      has_sampling = true;
      read_trace_sampling(to, field, into);
    } else if (!field.content.is_variable) {
      to.error(field.content.where, "Unknown field " + quoted(field.key) +
                                        " parsing account message trace map/struct " +
                                        quoted(one.key));
    }
  }
  if (has_sampling && !has_destination)
    to.warning(one.content.where,
               "Trace destination sampling ignored since no destination was set");
}

void read_account_key(reading& to, const value& from, std::string& into) {
  const auto* const text = from.as<std::string>();
  if (text != nullptr && auth::read_nkey(auth::key_role::account, *text)) {
    into = *text;
    return;
  }
  // A seed in the place of a public key is a secret.
  const bool is_seed = text != nullptr && text->starts_with('S') && text->size() > 56;
  to.error(from.where, "Not a valid public nkey for an account: " +
                           (is_seed ? std::string("it is a seed") : quoted(printed(from))));
}

/// With `ignore_unsupported`, a field with an error is left out whole. Without one of its exports,
/// a wider export of the account would decide which accounts may import those subjects.
void ignore_faulty_field(reading& to, std::size_t first_error, const std::string& key,
                         written_account& made) {
  const auto is_ignored = [&](std::string_view names, const std::string& what) {
    return is_named(names, key) &&
           to.ignore_errors_from(first_error,
                                 "ignoring " + what + " of account " + quoted(made.settings.name));
  };
  if (is_ignored("exports", "all exports")) made.exports.clear();
  if (is_ignored("imports", "all imports")) made.imports.clear();
  if (is_ignored("mappings maps", "all mappings")) made.settings.mappings = {};
  static_cast<void>(is_ignored("limits nkey", "this setting"));
}

}  // namespace

written_account read_account_block(reading& to, const std::string& name, const map& fields) {
  written_account made{{.name = name}};
  user_list members;
  std::optional<auth::permissions> usual;
  for (const entry& field : fields) {
    const std::size_t first_error = to.errors.size();
    if (is_named("users", field.key))
      members = {field.content.where, read_users(to, field)};
    else if (is_named("default_permissions", field.key))
      usual = read_permissions(to, field.content);
    else if (is_named("exports", field.key))
      made.exports = read_exports(to, field.content);
    else if (is_named("imports", field.key))
      made.imports = read_imports(to, field.content);
    else if (is_named("mappings maps", field.key))
      made.settings.mappings = read_mappings(to, field.content);
    else if (is_named("limits", field.key))
      read_account_limits(to, field.content, made.settings.limits);
    else if (is_named("msg_trace trace_dest", field.key))
      read_message_trace(to, field, made.settings.trace);
    else if (is_flow_option(field))
      read_flow_option(to, field, made.settings.flow);
    else if (is_named("nkey", field.key))
      read_account_key(to, field.content, made.settings.nkey);
    else if (is_named("jetstream", field.key))
      to.for_engine.accounts.push_back({name, field.content});
    else
      to.unknown(field);
    ignore_faulty_field(to, first_error, field.key, made);
    if (is_named("users", field.key) && members.users.empty()) to.has_empty_user_list = true;
  }
  for (auth::user& each : members.users) {
    each.account = name;
    if (!each.may) each.may = usual;
  }
  if (!members.users.empty()) to.account_users.push_back(std::move(members));
  return made;
}

}  // namespace wirebird::config
