#include "control/config/rows/authorization.hh"

#include "control/config/duration.hh"
#include "control/config/rows/callout.hh"
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/permissions.hh"
#include "control/config/rows/trusted_proxies.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <string>
#include <utility>

namespace wirebird::config {

namespace {

using auth::permissions;
using auth::user;

std::uint8_t read_connection_kinds(reading& to, const entry& one) {
  std::vector<std::string> names;
  constexpr std::string_view fault = "error parsing allowed connection types: unsupported type ";
  if (const auto* text = one.content.as<std::string>()) {
    names.push_back(*text);
  } else if (const auto* list = one.content.as<array>()) {
    for (const value& element : *list) {
      if (const auto* name = element.as<std::string>())
        names.push_back(*name);
      else
        to.error(element.where, std::string(fault) + "in array " + std::string(type_name(element)));
    }
  } else {
    to.error(one.content.where, std::string(fault) + std::string(type_name(one.content)));
  }
  std::uint8_t mask = 0;
  std::string wrong;
  for (const std::string& name : names) {
    const auto* known = std::ranges::find_if(
        connection_kind_names, [&name](const auto& kind) { return is_named(kind.first, name); });
    if (known != connection_kind_names.end())
      mask |= known->second;
    else
      wrong += (wrong.empty() ? "" : " ") + quoted(upper(name));
  }
  if (!wrong.empty()) to.error(one.content.where, "invalid connection types [" + wrong + "]");
  return mask == 0 ? auth::every_connection_kind : mask;
}

/// A value in the place of users may be a secret, so only a number is shown. nats-server prints it.
std::string shown(const value& of) {
  const bool is_number = of.as<std::int64_t>() != nullptr || of.as<double>() != nullptr;
  return is_number ? printed(of) : std::string(type_name(of));
}

void check_user(reading& to, const position& where, const user& one, const std::string& nkey) {
  if (nkey.empty()) {
    if (one.name.empty()) to.error(where, "User entry requires a user");
  } else if (!one.key) {
    to.error(where, "Not a valid public nkey for a user");
  } else if (one.name != nkey || !one.password.empty()) {
    to.error(where, "Nkey users do not take usernames or passwords");
  }
}

std::optional<user> read_user(reading& to, const value& from) {
  const map* const fields = from.as<map>();
  if (fields == nullptr) {
    to.error(from.where, "Expected user entry to be a map/struct, got " + shown(from));
    return std::nullopt;
  }
  user made;
  std::string nkey;
  for (const entry& one : *fields) {
    if (is_named("nkey", one.key)) {
      read_text(to, one, nkey);
      made.key = auth::read_nkey(auth::key_role::user, nkey);
    } else if (is_named("user username", one.key)) {
      read_text(to, one, made.name);
    } else if (is_named("pass password", one.key)) {
      if (auto text = to.text(one.content)) made.password = auth::secret(std::move(*text));
    } else if (is_named("permissions permission authorization", one.key)) {
      made.may = read_permissions(to, one.content);
    } else if (is_named("allowed_connection_types connection_types clients", one.key)) {
      made.connection_kinds = read_connection_kinds(to, one);
    } else if (is_flow_option(one)) {
      read_flow_option(to, one, made.flow);
    } else if (is_named("proxy_required", one.key)) {
      read_proxy_required(to, one, made.requires_proxy);
    } else {
      to.unknown(one);
    }
  }
  if (!nkey.empty() && made.name.empty()) made.name = nkey;
  check_user(to, from.where, made, nkey);
  return made;
}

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
bool is_only_variable(const entry& one, const map& block) {
  const bool may_be = is_named("pass password", one.key) ||
                      (one.content.is_variable && is_named("user username token", one.key));
  return may_be && std::ranges::any_of(
                       block, [](const entry& other) { return is_named("users", other.key); });
}

/// Users of a list: each name once. Users without permissions get the default ones.
void add_users(reading& to, const position& where, login_block& found) {
  auth::rules& rules = to.into.authorization;
  std::set<std::pair<bool, std::string>> known;
  for (user& one : *found.users) {
    if (!known.emplace(one.key.has_value(), one.name).second)
      to.error(where, std::string("Duplicate ") + (one.key ? "nkey " : "user ") + quoted(one.name) +
                          " detected");
    if (!one.may) one.may = found.usual;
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

std::vector<user> read_users(reading& to, const entry& one) {
  std::vector<user> users;
  const auto* list = one.content.as<array>();
  if (list == nullptr)
    to.error(one.content.where, "Expected users field to be an array, got " + shown(one.content));
  else
    for (const value& element : *list)
      if (auto made = read_user(to, element)) users.push_back(std::move(*made));
  return users;
}

login_block read_login_block(reading& to, const map& fields, bool is_main) {
  login_block found;
  for (const entry& one : fields) {
    if (is_only_variable(one, fields)) continue;
    if (is_named("user username", one.key))
      found.name = to.text(one.content);
    else if (is_named("pass password", one.key))
      found.password = to.text(one.content);
    else if (is_named("token", one.key))
      found.token = to.text(one.content);
    else if (is_named("timeout", one.key))
      found.timeout = read_timeout(to, one);
    else if (is_named("users", one.key))
      found.users = read_users(to, one);
    else if (is_named("default_permissions default_permission permissions", one.key))
      found.usual = read_permissions(to, one.content);
    else if (is_main && is_named("auth_callout auth_hook", one.key) &&
             (one.content.as<map>() != nullptr || !one.content.is_variable))
      found.callout = read_callout(to, one);
    else if (is_main && is_named("proxy_required", one.key))
      read_proxy_required(to, one, found.requires_proxy);
    else if (is_named("auth_callout auth_hook proxy_required", one.key))
      refuse_guard_unless_variable(to, one);
    else
      to.unknown(one);
  }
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
  if (found.users) add_users(to, where, found);
  if (single && found.name)
    rules.users.push_back(
        {*found.name, auth::secret(found.password.value_or("")), {}, found.usual});
}

}  // namespace wirebird::config
