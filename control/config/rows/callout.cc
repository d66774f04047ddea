#include "control/config/rows/callout.hh"

#include "control/config/rows/types.hh"
#include "control/jwt/claims.hh"

#include <algorithm>
#include <utility>
#include <vector>

namespace wirebird::config {

namespace {

std::vector<std::string> read_callout_names(reading& to, const entry& one) {
  std::vector<std::string> names;
  const auto* const list = one.content.as<array>();
  if (list == nullptr) {
    to.error(one.content.where, "Expected " + one.key + " field to be an array, got " +
                                    std::string(type_name(one.content)));
    return names;
  }
  for (const value& element : *list)
    if (auto name = to.text(element)) names.push_back(std::move(*name));
  return names;
}

/// The error does not show the value, which may be a seed.
std::optional<auth::public_key> read_callout_key(reading& to, const entry& one, auth::key_role role,
                                                 const char* error) {
  const std::optional<std::string> text = to.text(one.content);
  const auto key = auth::read_nkey(role, text.value_or(""));
  if (text && !key) to.error(one.content.where, error);
  return key;
}

std::string sentinel_conflict(const auth::rules& rules) {
  if (rules.default_sentinel.empty()) return "";
  if (!rules.by_tokens) return "default sentinel requires operators and accounts";
  const auto user = jwt::decode_user(rules.default_sentinel.reveal());
  if (!user) return "default sentinel JWT not valid: " + user.error;
  // Only the account knows whether the scope of a scoped user makes it a bearer.
  const bool may_be_scoped = !user->issuer_account.empty() && user->terms == auth::user_terms{};
  return user->terms.is_bearer || may_be_scoped ? "" : "default sentinel must be a bearer token";
}

std::string callout_conflict(reading& to, const auth::callout_rules& callout) {
  const options& run = to.into;
  if (run.authorization.by_tokens)
    return "operators do not allow authorization callouts to be configured directly";
  const auto is_defined = [&run](const std::string& name) {
    return name == accounts::global_name || name == run.system_account ||
           std::ranges::any_of(run.accounts, [&](const auto& one) { return one->name == name; });
  };
  if (!is_defined(callout.account))
    return "auth_callout account " + quoted(callout.account) + " not found in configured accounts";
  for (const std::string& name : callout.allowed_accounts)
    if (!is_defined(name))
      return "auth_callout allowed account " + quoted(name) + " not found in configured accounts";
  for (const std::string& name : callout.auth_users)
    if (std::ranges::count(run.authorization.users, name, &auth::user::name) == 0)
      to.note("auth_callout: the user " + quoted(name) + " in auth_users is not defined");
  return "";
}

}  // namespace

std::optional<auth::callout_rules> read_callout(reading& to, const entry& block) {
  const map* const fields = to.fields(block.content);
  if (fields == nullptr) return std::nullopt;
  const std::size_t errors_before = to.errors.size();
  auth::callout_rules made;
  for (const entry& one : *fields) {
    if (is_named("issuer", one.key)) {
      if (const auto key =
              read_callout_key(to, one, auth::key_role::account,
                               "Expected callout issuer to be a valid public account nkey"))
        made.issuer = auth::nkey_text(auth::key_role::account, *key);
    } else if (is_named("account acc", one.key)) {
      read_text(to, one, made.account);
    } else if (is_named("auth_users users", one.key)) {
      made.auth_users = read_callout_names(to, one);
    } else if (is_named("allowed_accounts", one.key)) {
      made.allowed_accounts = read_callout_names(to, one);
    } else if (is_named("xkey key", one.key)) {
      made.xkey = read_callout_key(to, one, auth::key_role::curve,
                                   "Expected callout xkey to be a valid public xkey");
    } else {
      to.unknown(one);
    }
  }
  if (made.account.empty()) made.account = accounts::global_name;
  if (to.errors.size() > errors_before) return made;
  if (made.issuer.empty())
    to.error(block.content.where, "Authorization callouts require an issuer to be specified");
  else if (made.auth_users.empty())
    to.error(block.content.where,
             "Authorization callouts require authorized users to be specified");
  return made;
}

value callout_value(const auth::callout_rules& of) {
  map fields;
  const auto add = [&fields](const char* key, std::optional<value> content) {
    if (content) fields.push_back({key, std::move(*content)});
  };
  add("issuer", as_value(of.issuer));
  add("account", as_value(of.account));
  add("auth_users", as_value(of.auth_users));
  if (!of.allowed_accounts.empty()) add("allowed_accounts", as_value(of.allowed_accounts));
  if (of.xkey) add("xkey", as_value(auth::nkey_text(auth::key_role::curve, *of.xkey)));
  return {std::move(fields), {}, false};
}

std::string settle_token_logins(reading& to) {
  options& run = to.into;
  const auth::rules& rules = run.authorization;
  if (rules.by_tokens || rules.callout)
    for (std::optional<tls_block>* const block : {&run.tls, &run.websocket.tls})
      if (*block) (*block)->rules.keeps_peer_chain = true;
  if (run.websocket.port && !run.websocket.jwt_cookie.empty() && !rules.by_tokens)
    return "trusted operators or trusted keys configuration is required for JWT authentication "
           "via cookie " +
           quoted(run.websocket.jwt_cookie);
  if (std::string conflict = sentinel_conflict(rules); !conflict.empty()) return conflict;
  return rules.callout ? callout_conflict(to, *rules.callout) : "";
}

}  // namespace wirebird::config
