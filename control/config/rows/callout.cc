#include "control/config/rows/callout.hh"

#include "control/config/rows/accounts.hh"
#include "control/config/rows/types.hh"
#include "control/jwt/claims.hh"

#include <algorithm>
#include <vector>

namespace wirebird::config {

namespace {

std::vector<std::string> read_callout_names(reading& to, const entry& one) {
  if (to.expect<array>(one.content, "Expected " + one.key + " field to be an array") == nullptr)
    return {};
  return read_texts(to, one);
}

/// The error does not show the value, which may be a seed.
std::optional<auth::public_key> read_callout_key(reading& to, const entry& one, auth::key_role role,
                                                 const char* error) {
  const std::optional<std::string> text = to.text(one.content);
  const auto key = auth::read_nkey(role, text.value_or(""));
  if (text && !key) to.error(one.content.where, error);
  return key;
}

void read_issuer(reading& to, const entry& one, std::string& issuer) {
  if (const auto key =
          read_callout_key(to, one, auth::key_role::account,
                           "Expected callout issuer to be a valid public account nkey"))
    issuer = auth::nkey_text(auth::key_role::account, *key);
}

std::optional<auth::public_key> read_xkey(reading& to, const entry& one) {
  return read_callout_key(to, one, auth::key_role::curve,
                          "Expected callout xkey to be a valid public xkey");
}

value xkey_value(const auth::public_key& key) {
  return {auth::nkey_text(auth::key_role::curve, key)};
}

constexpr auto callout_rows = rows_for<auth::callout_rules>({
    {"issuer", read_by<read_issuer, &auth::callout_rules::issuer>("text"),
     "Public account key that signs the service's user tokens"},
    {"account acc", as_text<&auth::callout_rules::account>,
     "Account in which the service subscribes", defaults_to(accounts::global_name)},
    {"auth_users users", read_by<read_callout_names, &auth::callout_rules::auth_users>("list"),
     "Names or nkeys of users that log in without a callout, such as the service's"},
    {"allowed_accounts",
     read_by<read_callout_names, &auth::callout_rules::allowed_accounts>("list"),
     "Accounts whose configured users the service decides on (default: all)", omit_default},
    {"xkey key", custom<read_xkey, xkey_value, &auth::callout_rules::xkey>("text"),
     "Public xkey of the service; requests and responses are then encrypted"},
});

result<> check_sentinel(const auth::rules& rules) {
  if (rules.default_sentinel.empty()) return {};
  if (!rules.by_tokens) return std::unexpected("default sentinel requires operators and accounts");
  const auto user = jwt::decode_user(rules.default_sentinel.reveal());
  if (!user) return std::unexpected("default sentinel JWT not valid: " + user.error());
  // Only the account knows whether the scope of a scoped user makes it a bearer.
  const bool may_be_scoped =
      !user->issuer_account.empty() && user->restrictions == auth::user_restrictions{};
  if (user->restrictions.is_bearer || may_be_scoped) return {};
  return std::unexpected("default sentinel must be a bearer token");
}

result<> check_callout(reading& to, const auth::callout_rules& callout) {
  const options& run = to.into;
  if (run.authorization.by_tokens)
    return std::unexpected(
        "operators do not allow authorization callouts to be configured directly");
  if (!has_account(run, callout.account))
    return std::unexpected("auth_callout account " + quoted(callout.account) +
                           " not found in configured accounts");
  for (const std::string& name : callout.allowed_accounts)
    if (!has_account(run, name))
      return std::unexpected("auth_callout allowed account " + quoted(name) +
                             " not found in configured accounts");
  for (const std::string& name : callout.auth_users)
    if (std::ranges::count(run.authorization.users, name, &auth::user::name) == 0)
      to.note("auth_callout: the user " + quoted(name) + " in auth_users is not defined");
  return {};
}

}  // namespace

constexpr block_of<auth::callout_rules> callout_fields("Auth Callout", callout_rows);

std::optional<auth::callout_rules> read_callout(reading& to, const entry& block) {
  const map* const fields = to.fields(block.content);
  if (fields == nullptr) return std::nullopt;
  const std::size_t errors_before = to.errors.size();
  auth::callout_rules callout;
  callout_fields.read(to, *fields, callout);
  if (callout.account.empty()) callout.account = accounts::global_name;
  if (to.errors.size() > errors_before) return callout;
  if (callout.issuer.empty())
    to.error(block.content.where, "Authorization callouts require an issuer to be specified");
  else if (callout.auth_users.empty())
    to.error(block.content.where,
             "Authorization callouts require authorized users to be specified");
  return callout;
}

result<> settle_token_logins(reading& to) {
  options& run = to.into;
  const auth::rules& rules = run.authorization;
  if (rules.by_tokens || rules.callout)
    for (std::optional<tls_block>* const block : {&run.tls, &run.websocket.tls})
      if (*block) (*block)->rules.keeps_peer_chain = true;
  if (run.websocket.port && !run.websocket.jwt_cookie.empty() && !rules.by_tokens)
    return std::unexpected(
        "trusted operators or trusted keys configuration is required for JWT authentication "
        "via cookie " +
        quoted(run.websocket.jwt_cookie));
  if (auto checked = check_sentinel(rules); !checked) return checked;
  return rules.callout ? check_callout(to, *rules.callout) : result<>();
}

}  // namespace wirebird::config
