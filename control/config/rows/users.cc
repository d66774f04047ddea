// The list `users`, in `authorization` and in an account.

#include "control/config/rows/authorization.hh"
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/permissions.hh"
#include "control/config/rows/types.hh"

#include <algorithm>

namespace wirebird::config {

struct user_draft {
  auth::user user;
  std::string nkey;
};

namespace {

using auth::user;

constexpr std::array connection_kind_names{
    std::pair{std::string_view("standard"), auth::standard},
    std::pair{std::string_view("websocket"), auth::websocket},
    std::pair{std::string_view("leafnode"), auth::leafnode},
    std::pair{std::string_view("leafnode_ws"), auth::leafnode_websocket},
    std::pair{std::string_view("mqtt"), auth::mqtt},
    std::pair{std::string_view("mqtt_ws"), auth::mqtt_websocket},
};

std::uint8_t read_connection_kinds(reading& to, const entry& one) {
  std::vector<std::string> names;
  constexpr std::string_view fault = "error parsing allowed connection types: unsupported type ";
  const char* const place = one.content.as<array>() != nullptr ? "in array " : "";
  for (const value& element : elements_of(one.content)) {
    if (const auto* name = element.as<std::string>())
      names.push_back(*name);
    else
      to.error(element.where, std::string(fault).append(place).append(type_name(element)));
  }
  if (const array* const list = one.content.as<array>(); list != nullptr && list->empty())
    to.refuse(one.content.where, "An empty list of connection types lets the user use every type.",
              {{"Name the types, or delete the list to allow all:", one.key + ": [STANDARD]"}});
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
  user_draft draft;
  user_fields.read(to, *fields, draft);
  auto& [parsed_user, nkey] = draft;
  parsed_user.key = auth::read_nkey(auth::key_role::user, nkey);
  if (!nkey.empty() && parsed_user.name.empty()) parsed_user.name = nkey;
  check_user(to, from.where, parsed_user, nkey);
  return std::move(parsed_user);
}

std::optional<value> connection_kinds_value(std::uint8_t mask) {
  if (mask == auth::every_connection_kind) return std::nullopt;
  std::vector<std::string> kinds;
  for (const auto& [name, bit] : connection_kind_names)
    if ((mask & bit) != 0) kinds.emplace_back(name);
  return as_value(kinds);
}

void read_user_name(reading& to, const entry& one, user& into) {
  read_text(to, one, into.name);
}

std::optional<value> user_name_value(const user& of) {
  return of.key ? std::nullopt : as_value(of.name);
}

void read_user_password(reading& to, const entry& one, user& into) {
  read_secret(to, one, into.password);
}

std::optional<value> user_password_value(const user& of) {
  return of.key ? std::nullopt : std::optional(secret_value(of.password, "PASSWORD_"));
}

constexpr auto user_rows = rows_for<user_draft, &user_draft::user>({
    {"user username", custom<read_user_name, user_name_value, &user_draft::user>("text"),
     "Name of the user"},
    {"nkey", as_text<&user_draft::nkey>, "Public key of the user, in place of name and password",
     omit_default},
    {"password pass", custom<read_user_password, user_password_value, &user_draft::user>("text"),
     "Password, in clear or as a bcrypt hash"},
    {"permissions permission authorization", as_permissions<&user::may>,
     "What the user may do (default: default_permissions, or everything)"},
    {"allowed_connection_types connection_types clients",
     custom<read_connection_kinds, connection_kinds_value, &user::connection_kinds>(
         "STANDARD, WEBSOCKET, MQTT, MQTT_WS, LEAFNODE, LEAFNODE_WS or a list"),
     "Kinds of connections that the user may use (default: all)"},
    {"proxy_required", read_by<read_boolean_or_variable, &user::requires_proxy>("boolean"),
     "Admit only connections that a trusted proxy has signed", omit_default},
    {"max_connections max_conn", as_user_connections<&user::max_connections>,
     "Its connections to this server (default: default_max_connections, or no limit)", omit_default,
     unless_variable},
    {"rate_limit", as_rate_limit<&user::flow>, "What all its clients may publish on this server",
     omit_default, unless_variable},
    {"max_publisher_wait", as_publisher_wait<&user::flow>,
     "Time that publishers wait for one of its connections (0: no limit); a user's replaces its "
     "account's",
     unless_variable},
    {"slow_consumer", as_slow_consumer<&user::flow>,
     "What happens when one of its clients reads too slowly; a user's replaces its account's",
     unless_variable},
});

}  // namespace

constexpr block_of<user_draft> user_fields("User", user_rows);

void read_user_connections(reading& to, const entry& one, std::int32_t& limit) {
  const auto number = to.integer(one.content);
  if (number == 0)
    to.error(one.content.where, one.key + " needs to be above 0, or -1 for no limit");
  limit = static_cast<std::int32_t>(std::clamp<std::int64_t>(number.value_or(0), -1, INT32_MAX));
}

std::vector<user> read_users(reading& to, const entry& one) {
  std::vector<user> users;
  const auto* list = one.content.as<array>();
  if (list == nullptr)
    to.error(one.content.where, "Expected users field to be an array, got " + shown(one.content));
  else
    for (const value& element : *list)
      if (auto parsed_user = read_user(to, element)) users.push_back(std::move(*parsed_user));
  return users;
}

value user_value(const user& one, std::size_t number) {
  const user_draft draft{one, one.key ? one.name : ""};
  return with_numbered_secrets(user_fields.print(draft), number - 1);
}

}  // namespace wirebird::config
