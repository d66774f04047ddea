#include "control/config/rows/authorization.hh"

#include "control/config/rows/callout.hh"
#include "control/config/rows/permissions.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

namespace wirebird::config {

namespace {

using auth::user;

/// Seconds as a number, or a duration as text. Other types are ignored, as by nats-server.
duration read_timeout(reading& to, const entry& one) {
  constexpr std::int64_t most = duration::max() / std::chrono::seconds(1);
  duration length{};
  if (const auto* whole = one.content.as<std::int64_t>())
    length = std::chrono::seconds(std::clamp(*whole, -most, most));
  else if (const auto* number = one.content.as<double>())
    length = std::chrono::duration_cast<duration>(
        std::chrono::duration<double>(std::clamp(*number, -1e9, 1e9)));
  else if (one.content.as<std::string>() != nullptr)
    length = to.length(one).value_or(duration{});
  if (length < duration::zero()) to.error(one.content.where, "timeout needs to be positive");
  return length;
}

/// `PASS: x` beside a list of users is a variable for a `$PASS` in that list, and no option.
template <auto Member>
void read_credential(reading& to, const entry& one, login_block& into) {
  const bool may_be_variable = Member == &login_block::password || one.content.is_variable;
  if (!into.has_user_list || !may_be_variable) into.*Member = to.text(one.content);
}

template <auto Member>
std::optional<value> credential_value(const login_block& of) {
  if (!(of.*Member) || Member == &login_block::name) return as_value(of.*Member);
  const char* const name = Member == &login_block::token ? "TOKEN" : "PASSWORD";
  return secret_value(auth::secret(*(of.*Member)), of.variable_prefix + name);
}

template <auto Member>
constexpr custom<read_credential<Member>, credential_value<Member>> as_credential("text");

void read_proxy_required(reading& to, const entry& one, login_block& into) {
  if (!into.is_main) return refuse_guard_unless_variable(to, one);
  read_boolean_or_variable(to, one, into.requires_proxy);
}

value proxy_required_value(const login_block& of) {
  return {of.requires_proxy};
}

void read_auth_callout(reading& to, const entry& one, login_block& into) {
  if (!into.is_main) return refuse_guard_unless_variable(to, one);
  if (one.content.as<map>() != nullptr || !one.content.is_variable)
    into.callout = read_callout(to, one);
}

std::optional<value> auth_callout_value(const login_block& of) {
  return print_with<&callout_fields>(of.callout);
}

void read_usual_connections(reading& to, const entry& one, login_block& into) {
  if (!into.is_main)
    return to.error(one.content.where, one.key + " is only for the users of clients");
  read_user_connections(to, one, into.usual_max_connections);
}

std::optional<value> usual_connections_value(const login_block& of) {
  return as_value(of.usual_max_connections);
}

value users_value(const std::vector<user>& users) {
  array list;
  for (const user& one : users) list.push_back(user_value(one, list.size() + 1));
  return {std::move(list)};
}

constexpr auto authorization_rows = rows_for<login_block>({
    {"timeout", read_by<read_timeout, &login_block::timeout>("seconds or duration"),
     "Time to log in; with TLS the default is the TLS timeout plus 1s", omit_default,
     defaults_to("2s")},
    {"proxy_required", custom<read_proxy_required, proxy_required_value>("boolean"),
     "Admit only connections that a trusted proxy has signed", omit_default},
    {"auth_callout auth_hook", custom<read_auth_callout, auth_callout_value>("block"),
     "Logins that a service decides", callout_fields},
    {"token", as_credential<&login_block::token>,
     "Token in place of a user, in clear or as a bcrypt hash"},
    {"user username", as_credential<&login_block::name>, "Name of the user"},
    {"password pass", as_credential<&login_block::password>,
     "Password, in clear or as a bcrypt hash"},
    {"permissions default_permissions default_permission", as_permissions<&login_block::usual>,
     "Permissions of clients that have none of their own"},
    {"default_max_connections",
     custom<read_usual_connections, usual_connections_value>("number; -1: no limit"),
     "max_connections of its users that have none of their own, or of the token", omit_default,
     unless_variable},
    {"users", custom<read_users, users_value, &login_block::users>("list of blocks"),
     "Several users, in place of user or token", user_fields, omit_default},
});

/// Users of a list: each name once. Users without permissions get the default ones.
void add_users(reading& to, const position& where, login_block& found) {
  auth::rules& rules = to.into.authorization;
  std::set<std::pair<bool, std::string>> known;
  for (user& one : *found.users) {
    if (!known.emplace(one.key.has_value(), one.name).second)
      to.error(where, std::string("Duplicate ") + (one.key ? "nkey " : "user ") + quoted(one.name) +
                          " detected");
    if (!one.may) one.may = found.usual;
    if (one.max_connections == 0) one.max_connections = found.usual_max_connections;
    const bool serves_callout =
        rules.callout && std::ranges::count(rules.callout->auth_users, one.name) > 0;
    if (found.requires_proxy && !serves_callout) one.requires_proxy = true;
    rules.users.push_back(std::move(one));
  }
}

/// A block that names a way to log in and leaves it empty does not open the server.
void refuse_open_door(reading& to, const position& where, const login_block& found) {
  if (found.users && found.users->empty())
    to.error(where, "authorization names no user: leave the block out to admit every client");
  if (found.token && found.token->empty())
    to.error(where, "the token is empty: leave it out to admit every client");
  if (found.password && found.name.value_or("").empty())
    to.error(where, "there is a password without a user");
}

}  // namespace

constexpr block_of<login_block> authorization_fields("Authorization", authorization_rows);

/// nats-server ignores what we refuse here, which leaves the listener more open than it looks.
void read_listener_logins(reading& to, const entry& one, const std::string& block,
                          auth::listener_logins& logins) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  const position& where = one.content.where;
  const login_block found = read_login_block(to, *fields);
  if (found.users || found.usual)
    return to.error(where, block +
                               " authorization takes no users and no permissions: name them "
                               "in the block authorization, with allowed_connection_types");
  if (found.token && found.name) to.error(where, "Cannot have a user/pass and token");
  if (found.name == "") to.error(where, "the user is empty: leave it out");
  refuse_open_door(to, where, found);
  logins.holder.name = found.name.value_or("");
  logins.holder.password = auth::secret(found.password.value_or(""));
  logins.token = auth::secret(found.token.value_or(""));
  logins.timeout = found.timeout;
}

result<> check_listener_logins(const auth::rules& all, const auth::listener_logins& own,
                               const std::string& block) {
  if (!own.has_credentials() || all.users.empty() || all.single_user) return {};
  return std::unexpected(block + " authentication " + (own.token.empty() ? "username" : "token") +
                         " not compatible with presence of users/nkeys");
}

login_block read_login_block(reading& to, const map& fields, bool is_main) {
  login_block found;
  found.is_main = is_main;
  found.has_user_list =
      std::ranges::any_of(fields, [](const entry& one) { return is_named("users", one.key); });
  authorization_fields.read(to, fields, found);
  return found;
}

void read_authorization(reading& to, const entry& one) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  const position& where = to.authorization_at = one.content.where;
  const std::size_t faults_before = to.errors.size();
  login_block found = read_login_block(to, *fields, true);
  auth::rules& rules = to.into.authorization;
  rules.mentioned = true;
  rules.token = {};
  rules.token_may.reset();
  rules.users.clear();
  rules.timeout = found.timeout;
  if (found.callout) rules.callout = std::move(found.callout);  // the flags keep the file's
  const bool single = found.name || found.password;
  rules.single_user = single;
  rules.requires_proxy = rules.requires_proxy || found.requires_proxy;  // flags keep it too
  if (found.requires_proxy && !single && !found.token && !found.users && !rules.callout)
    to.error(where,
             "proxy_required is not supported in a block without logins: set it for each user");
  if (found.token && single) to.error(where, "Cannot have a user/pass and token");
  if (found.token && found.users) to.error(where, "Can not have a token and a users array");
  if (single && found.users) to.error(where, "Can not have a single user/pass and a users array");
  if (to.errors.size() == faults_before) refuse_open_door(to, where, found);
  if (found.token) rules.token = auth::secret(std::move(*found.token));
  if (found.token) rules.token_may = found.usual;
  rules.token_max_connections = found.token ? found.usual_max_connections : 0;
  if (found.usual_max_connections != 0 && !found.token && !found.users && !single)
    to.error(where,
             "default_max_connections has no effect in a block without logins: write it into the "
             "account of the users");
  if (found.users) add_users(to, where, found);
  if (single && found.name)
    rules.users.push_back({.name = *found.name,
                           .password = auth::secret(found.password.value_or("")),
                           .key = {},
                           .may = found.usual,
                           .max_connections = found.usual_max_connections});
}

value login_value(std::string prefix, duration timeout, const std::string& name,
                  const auth::secret& password, const auth::secret& token) {
  login_block block;
  block.variable_prefix = std::move(prefix);
  block.timeout = timeout;
  if (!token.empty()) block.token = token.reveal();
  if (!name.empty() || !password.empty()) {
    block.name = name;
    block.password = password.reveal();
  }
  return authorization_fields.print(block);
}

std::optional<value> authorization_value(const options& of) {
  const auth::rules& rules = of.authorization;
  if (!rules.mentioned) return std::nullopt;
  login_block block;
  block.timeout = rules.timeout;
  block.requires_proxy = rules.requires_proxy;
  block.callout = rules.callout;
  block.usual = rules.token_may;
  block.usual_max_connections = rules.token_max_connections;
  if (!rules.token.empty()) block.token = rules.token.reveal();
  if (rules.single_user && !rules.users.empty()) {
    block.name = rules.users.front().name;
    block.password = rules.users.front().password.reveal();
    block.usual = rules.users.front().may;
    block.usual_max_connections = rules.users.front().max_connections;
  } else {
    std::ranges::copy_if(rules.users, std::back_inserter(block.users.emplace()),
                         [](const user& one) { return one.account.empty(); });
  }
  return authorization_fields.print(block);
}

}  // namespace wirebird::config
