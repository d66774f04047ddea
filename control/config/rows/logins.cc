// Logins: the block `authorization`, what stands beside it, and what a reload says about it.
#include "control/config/accounts/account_block.hh"
#include "control/config/accounts/mappings.hh"
#include "control/config/rows/accounts.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/trusted_proxies.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <string_view>
#include <vector>

namespace wirebird::config {

namespace {

/// As Go prints a number of seconds. Zero: the default.
std::string seconds_text(duration length) {
  if (length == duration::zero()) length = auth::default_timeout;
  std::string text(32, '\0');
  const double seconds = std::chrono::duration<double>(length).count();
  const auto end = std::to_chars(text.data(), text.data() + text.size(), seconds).ptr;
  text.resize(static_cast<std::size_t>(end - text.data()));
  return text;
}

bool same_users(const auth::rules& one, const auth::rules& other, bool with_keys) {
  const auto of_kind = [with_keys](const auth::rules& all) {
    std::vector<const auth::user*> found;
    if (all.single_user) return found;
    for (const auth::user& each : all.users)
      if (each.key.has_value() == with_keys) found.push_back(&each);
    return found;
  };
  return std::ranges::equal(
      of_kind(one), of_kind(other), [](const auth::user* left, const auth::user* right) {
        return left->name == right->name && left->password.reveal() == right->password.reveal() &&
               left->key == right->key && left->may == right->may && left->flow == right->flow &&
               left->connection_kinds == right->connection_kinds &&
               left->account == right->account && left->requires_proxy == right->requires_proxy &&
               left->max_connections == right->max_connections;
      });
}

/// The user outside a list; null: there is none.
const auth::user* single_user(const auth::rules& of) {
  return of.single_user && !of.users.empty() ? &of.users.front() : nullptr;
}

std::string_view name_of(const auth::user* one) {
  return one == nullptr ? std::string_view() : std::string_view(one->name);
}

std::string_view password_of(const auth::user* one) {
  return one == nullptr ? std::string_view() : one->password.reveal();
}

/// `no_auth_user` may not name another user. The user may vanish, and the option with it.
void judge_no_auth_user(reload_plan& plan, const options& now, const options& next) {
  const std::string& before = now.authorization.no_auth_user;
  const std::string& after = next.authorization.no_auth_user;
  const bool stays = std::ranges::any_of(next.authorization.users,
                                         [&](const auth::user& one) { return one.name == before; });
  if (before.empty() || !after.empty() || stays) plan.refuse_change("NoAuthUser", before, after);
}

bool is_same_callout(const auth::rules& one, const auth::rules& other) {
  if (!one.callout || !other.callout) return !one.callout && !other.callout;
  const auto canonical = [](auth::callout_rules of) {
    for (std::vector<std::string>* const list : {&of.auth_users, &of.allowed_accounts}) {
      const std::set<std::string> distinct = as_set(*list);
      list->assign(distinct.begin(), distinct.end());
    }
    return of;
  };
  return canonical(*one.callout) == canonical(*other.callout);
}

void judge_authorization(reload_plan& plan, const options& before, const options& after) {
  const auth::rules& now = before.authorization;
  const auth::rules& next = after.authorization;
  if (!is_same_callout(now, next)) plan.refuse("config reload not supported for AuthCallout");
  const auth::user* const one = single_user(now);
  const auth::user* const other = single_user(next);
  const auto say_if = [&plan](bool changed, const char* what) {
    if (!changed) return;
    plan.logins_change = true;
    plan.changes.push_back(std::string("Reloaded: authorization ") + what);
  };
  say_if(name_of(one) != name_of(other), "username");
  say_if(password_of(one) != password_of(other), "password");
  say_if(now.token.reveal() != next.token.reveal(), "token");
  const bool same_single = one == nullptr || other == nullptr || one->may == other->may;
  say_if(!same_single || now.token_may != next.token_may, "permissions");
  say_if(now.token_max_connections != next.token_max_connections ||
             (one != nullptr && other != nullptr && one->max_connections != other->max_connections),
         "default_max_connections");
  say_if(now.requires_proxy != next.requires_proxy, "proxy_required");
  if (now.timeout != next.timeout)
    plan.changes.push_back("Reloaded: authorization timeout = " + seconds_text(next.timeout));
  say_if(!same_users(now, next, false), "users");
  say_if(!same_users(now, next, true), "nkey users");
}

value sentinel_value(const auth::secret& token) {
  return secret_value(token, "SENTINEL");
}
void judge_sentinel(reload_plan& plan, const options& now, const options& next) {
  if (now.authorization.default_sentinel.reveal() == next.authorization.default_sentinel.reveal())
    return;
  plan.logins_change = true;
  plan.add_change("Reloaded: default_sentinel");
}

/// nats-server shows its default as an empty text.
std::optional<value> system_account(const std::string& name) {
  return name.empty() ? std::nullopt : as_value(name);
}

std::optional<value> no_system_account(const options& of) {
  return as_value(of.system_account.empty());
}
void read_no_system_account(reading& to, const entry& one) {
  read_boolean(to, one, to.no_system_account);
}

void judge_accounts(reload_plan& plan, const options& now, const options& next) {
  const auto is_same = [](const auto& one, const auto& other) { return *one == *other; };
  if (!std::ranges::equal(now.accounts, next.accounts, is_same))
    plan.add_change("Reloaded: accounts");
}

/// The flags make one block, which replaces the file's.
void read_login_flag(reading& to, const entry& one) {
  to.login_flags.push_back({one.key == "auth" ? "token" : one.key, one.content});
}

constexpr auto login_rows = rows_for<options, &options::authorization>({
    {"authorization", custom<read_authorization, authorization_value>("block"),
     "Users, passwords, nkeys, a token, and what each client may do (default: all may do all)",
     judged_by(judge_authorization, "changes"), authorization_fields},
    {"no_auth_user", as_text<&auth::rules::no_auth_user>, "User of clients without credentials",
     judged_by(judge_no_auth_user, "may vanish with its user; else refused")},
    {"allow_users_without_password", as_boolean<&auth::rules::allows_users_without_password>,
     "A user without a password logs in by its name alone", refused,
     with_flag("allow_users_without_password")},
    {"allow_unencrypted_callout_responses",
     as_boolean<&auth::rules::allows_unencrypted_callout_responses>,
     "An auth callout service with an xkey may respond in clear", refused},
    {"default_sentinel",
     custom<read_secret, sentinel_value, &auth::rules::default_sentinel>("text"),
     "In operator mode, the bearer token of clients that send no user token",
     judged_by(judge_sentinel, "changes"), omit_default},
    {"proxies", custom<read_trusted_proxies, &proxies_fields, &options::authorization>("block"),
     "Public nkeys of the proxies that may sign connections",
     applied_as("Reloaded: proxies trusted keys"), omit_default, unless_variable},
    {"accounts", custom<read_accounts, accounts_value>("block"),
     "Accounts with their users, exports, imports, mappings and limits",
     judged_by(judge_accounts, "changes"), account_fields},
    {"mappings maps", custom<read_global_mappings, global_mappings_value>("block"),
     "Subject mappings of the account $G", judged_by(judge_accounts, "changes"),
     destination_fields},
    {"rate_limit", custom<read_global_flow_option, global_rate_limit_value>("block"),
     "Messages and bytes a second that all clients of the account $G may publish",
     judged_by(judge_accounts, "changes"), rate_limit_fields, omit_default, unless_variable},
    {"slow_consumer", custom<read_global_flow_option, global_slow_consumer_value>("block"),
     "Slow-consumer policy of the account $G", judged_by(judge_accounts, "changes"),
     slow_consumer_fields, unless_variable},
    {"system_account system", custom<read_text, system_account, &options::system_account>("text"),
     "Account for requests to servers and their events (default: $SYS)",
     refused_as("SystemAccount"), omit_default},
    {"no_system_account no_system no_sys_acc",
     custom<read_no_system_account, no_system_account>("boolean"),
     "Have no system account, unless system_account or accounts names one",
     refused_as("NoSystemAccount")},
    {"", unprinted<read_login_flag>("text"), "User required for connections",
     with_flag("user", "user")},
    {"", unprinted<read_login_flag>("text"), "Password required for connections",
     with_flag("pass", "password")},
    {"", unprinted<read_login_flag>("text"), "Authorization token required for connections",
     with_flag("auth", "token")},
});

}  // namespace

constexpr option_table login_table{"Authorization Options", "", login_rows};

}  // namespace wirebird::config
