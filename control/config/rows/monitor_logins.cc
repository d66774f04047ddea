#include "control/config/rows/monitor_logins.hh"

#include "control/config/rows/types.hh"

#include <algorithm>

namespace wirebird::config {

struct monitor_login_draft {
  monitor_login single;
  std::vector<monitor_login> users;
  auth::secret token;
};

namespace {

value monitor_secret_value(const auth::secret& of) {
  return secret_value(of, "MONITOR_SECRET_");
}

constexpr auto monitor_user_rows = rows_for<monitor_login>({
    {"user username", as_text<&monitor_login::user>, "Name of the user, without a colon"},
    {"password pass", custom<read_secret, monitor_secret_value, &monitor_login::secret>("text"),
     "Password of the user, or its bcrypt hash"},
});
constexpr block_of<monitor_login> monitor_user_fields("Monitoring User", monitor_user_rows);

void read_monitor_users(reading& to, const entry& one, std::vector<monitor_login>& users) {
  const auto* const list =
      to.expect<array>(one.content, "monitor_authorization needs a list of users");
  if (list == nullptr) return;
  for (const value& each : *list)
    if (const map* const fields =
            to.expect<map>(each, "a user of monitor_authorization must be a block"))
      monitor_user_fields.read(to, *fields, users.emplace_back());
}

constexpr auto monitor_login_rows = rows_for<monitor_login_draft, &monitor_login_draft::single>({
    {"user username", unprinted<read_text, &monitor_login::user>("text"), "Name of a single user"},
    {"password pass", unprinted<read_secret, &monitor_login::secret>("text"),
     "Password of that user, or its bcrypt hash"},
    {"users",
     custom<read_monitor_users, &monitor_user_fields, &monitor_login_draft::users>(
         "list of blocks"),
     "Several users", omit_default},
    {"token", custom<read_secret, monitor_secret_value, &monitor_login_draft::token>("text"),
     "Bearer token, or its bcrypt hash", omit_default},
});

}  // namespace

constexpr block_of<monitor_login_draft> monitor_login_fields("Monitoring Login",
                                                             monitor_login_rows);

std::vector<monitor_login> read_monitor_logins(reading& to, const entry& one) {
  const map* const fields = to.expect<map>(one.content, "monitor_authorization must be a block");
  if (fields == nullptr) return {};
  const auto refuse = [&](const std::string& reason) {
    to.error(one.content.where, "monitor_authorization " + reason);
  };
  monitor_login_draft draft;
  monitor_login_fields.read(to, *fields, draft);
  std::vector<monitor_login> logins = std::move(draft.users);
  if (!draft.single.user.empty() || !draft.single.secret.empty()) logins.push_back(draft.single);
  for (const monitor_login& each : logins) {
    if (each.user.empty() || each.secret.empty())
      refuse("needs a name and a password for each user");
    else if (each.user.find(':') != std::string::npos)
      refuse("has a user name with a colon, which HTTP cannot carry");
    else if (&*std::ranges::find(logins, each.user, &monitor_login::user) != &each)
      refuse("has the user " + quoted(each.user) + " twice");
  }
  if (!draft.token.empty()) logins.push_back({"", draft.token});
  if (logins.empty())
    refuse("has neither a user nor a token: is a variable or an included file empty?");
  return logins;
}

std::optional<value> monitor_logins_value(const std::vector<monitor_login>& logins) {
  if (logins.empty()) return std::nullopt;
  monitor_login_draft draft;
  for (const monitor_login& each : logins) {
    if (each.user.empty())
      draft.token = each.secret;
    else
      draft.users.push_back(each);
  }
  return with_numbered_secrets(monitor_login_fields.print(draft));
}

void compare_monitor_logins(reload_plan& plan, const options& now, const options& next) {
  const auto is_same = [](const monitor_login& one, const monitor_login& other) {
    return one.user == other.user && one.secret.reveal() == other.secret.reveal();
  };
  if (std::ranges::equal(now.control.logins, next.control.logins, is_same)) return;
  plan.add_change("Reloaded: monitor_authorization");
  if (next.control.logins.empty() && plan.refusal.empty())
    plan.refusal =
        "monitoring would need no login, because monitor_authorization is missing: is an included "
        "file empty? If you mean that, restart the server";
}

}  // namespace wirebird::config
