// Logins: the block `authorization`, what stands beside it, and what a reload says about it.
#include "control/config/rows/accounts.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/trusted_proxies.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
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
               left->account == right->account && left->requires_proxy == right->requires_proxy;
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

void judge_authorization(reload_plan& plan, const options& before, const options& after) {
  const auth::rules& now = before.authorization;
  const auth::rules& next = after.authorization;
  if (now.callout != next.callout && plan.refusal.empty())
    plan.refusal = "config reload not supported for AuthCallout";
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
  say_if(now.requires_proxy != next.requires_proxy, "proxy_required");
  if (now.timeout != next.timeout)
    plan.changes.push_back("Reloaded: authorization timeout = " + seconds_text(next.timeout));
  say_if(!same_users(now, next, false), "users");
  say_if(!same_users(now, next, true), "nkey users");
}

void read_sentinel(reading& to, const entry& one) {
  to.into.authorization.default_sentinel = auth::secret(to.text(one.content).value_or(""));
}
std::optional<value> sentinel_value(const options& of) {
  const auth::secret& token = of.authorization.default_sentinel;
  return token.empty() ? std::nullopt : std::optional(secret_value(token, "SENTINEL"));
}
void judge_sentinel(reload_plan& plan, const options& now, const options& next) {
  if (now.authorization.default_sentinel.reveal() == next.authorization.default_sentinel.reveal())
    return;
  plan.logins_change = true;
  plan.add_change("Reloaded: default_sentinel");
}

/// nats-server shows its default as an empty text.
std::optional<value> system_account(const options& of) {
  if (of.system_account.empty() || of.system_account == options().system_account)
    return std::nullopt;
  return as_value(of.system_account);
}
void read_system_account(reading& to, const entry& one) {
  read_text(to, one, to.into.system_account);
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
void add_to_block(reading& to, const entry& one, const char* key) {
  to.login_flags.push_back({key, one.content});
}
void read_user_flag(reading& to, const entry& one) {
  add_to_block(to, one, "user");
}
void read_password_flag(reading& to, const entry& one) {
  add_to_block(to, one, "password");
}
void read_token_flag(reading& to, const entry& one) {
  add_to_block(to, one, "token");
}

constexpr std::array login_table{
    option{
        "authorization",
        "",
        "",
        {"block", flag_kind::text, read_authorization, authorization_value},
        judged_by(judge_authorization, "changes"),
        "Users, passwords, nkeys, a token, and what each client may do (default: all may do all)"},
    option{"no_auth_user", "", "", as_text<&options::authorization, &auth::rules::no_auth_user>,
           judged_by(judge_no_auth_user, "may vanish with its user; else refused"),
           "User of clients without credentials"},
    option{"allow_users_without_password", "", "",
           as_boolean<&options::authorization, &auth::rules::allows_users_without_password>,
           refused, "A user without a password logs in by its name alone"},
    option{"allow_unencrypted_callout_responses", "", "",
           as_boolean<&options::authorization, &auth::rules::allows_unencrypted_callout_responses>,
           refused, "An auth callout service with an xkey may respond in clear"},
    option{"default_sentinel",
           "",
           "",
           {"text", flag_kind::text, read_sentinel, sentinel_value},
           judged_by(judge_sentinel, "changes"),
           "In operator mode, the bearer token of clients that send no user token"},
    option{"proxies",
           "",
           "",
           {"block: trusted, a list of blocks with a key", flag_kind::text, read_trusted_proxies,
            trusted_proxies_value},
           applied_as("Reloaded: proxies trusted keys"),
           "Public nkeys of the proxies that may sign connections"},
    option{"accounts",
           "",
           "",
           {"block", flag_kind::text, read_accounts, accounts_value},
           judged_by(judge_accounts, "changes"),
           "Accounts with their users, exports, imports, mappings and limits"},
    option{"mappings maps",
           "",
           "",
           {"block", flag_kind::text, read_global_mappings, global_mappings_value},
           judged_by(judge_accounts, "changes"),
           "Subject mappings of the account $G"},
    option{"rate_limit",
           "",
           "",
           {"block", flag_kind::text, read_global_flow_option, global_rate_limit_value},
           judged_by(judge_accounts, "changes"),
           "Messages and bytes a second that all clients of the account $G may publish"},
    option{"slow_consumer",
           "",
           "",
           {"block", flag_kind::text, read_global_flow_option, global_slow_consumer_value},
           judged_by(judge_accounts, "changes"),
           "Slow-consumer policy of the account $G"},
    option{"system_account system",
           "",
           "",
           {"text", flag_kind::text, read_system_account, system_account},
           refused_as("SystemAccount"),
           "Account for requests to servers and their events (default: $SYS)"},
    option{"no_system_account no_system no_sys_acc",
           "",
           "",
           {"boolean", flag_kind::boolean, read_no_system_account, no_system_account},
           refused_as("NoSystemAccount"),
           "Have no system account, unless system_account or accounts names one"},
    option{"",
           "user",
           "user",
           {"text", flag_kind::text, read_user_flag},
           stateless,
           "User required for connections"},
    option{"",
           "pass",
           "password",
           {"text", flag_kind::text, read_password_flag},
           stateless,
           "Password required for connections"},
    option{"",
           "auth",
           "token",
           {"text", flag_kind::text, read_token_flag},
           stateless,
           "Authorization token required for connections"},
};

}  // namespace

std::span<const option> login_rows() noexcept {
  return login_table;
}

}  // namespace wirebird::config
