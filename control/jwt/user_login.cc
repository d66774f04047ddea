#include "control/jwt/user_login.hh"

#include "control/jwt/decoding.hh"
#include "control/jwt/permissions.hh"
#include "control/jwt/time_windows.hh"
#include "dataplane/auth/callout_subject.hh"
#include "dataplane/auth/proxy_refusals.hh"
#include "protocol/credentials/signature.hh"

#include <algorithm>
#include <memory>
#include <utility>

namespace wirebird::jwt {

namespace {

bool is_in_network(const ip_address& address, const std::string& cidr) {
  const auto network = parse_interface_address(cidr);
  if (!network || network->address.is_v4() != address.is_v4()) return false;
  const unsigned bits = network->prefix_length + (address.is_v4() ? 96U : 0U);
  for (unsigned bit = 0; bit < std::min(bits, 128U); ++bit)
    if (((address.octets[bit / 8] ^ network->address.octets[bit / 8]) & (0x80 >> bit % 8)) != 0)
      return false;
  return true;
}

/// Checks the issuer, and gives a scoped user the terms of its scope. returns: the signing key.
auth::signing_key apply_signer(user_claims& user, const auth::account_logins& account) {
  const auth::signing_key* const signer = account.find_signing_key(user.issuer);
  if (signer == nullptr) {
    require(user.issuer == account.key && !account.requires_signing_key,
            "User JWT issuer is not known");
    return {};
  }
  if (signer->scope == nullptr) return *signer;
  require(user.restrictions == auth::user_restrictions{},
          "User JWT is not valid: scoped users require no permissions or limits set");
  auto expanded = expand_templates(signer->scope->restrictions.may, user, account);
  if (!expanded) throw invalid_token("User JWT generated invalid permissions: " + expanded.error());
  user.restrictions = signer->scope->restrictions;
  user.restrictions.may = std::move(*expanded);
  return *signer;
}

void check_connection(const auth::user_restrictions& restrictions,
                      const auth::login_question& asked) {
  require(!restrictions.requires_proxy || asked.proxy != nullptr, auth::token_proxy_refusal);
  require((restrictions.connection_kinds.value_or(asked.kind) & asked.kind) != 0,
          "Connection type not allowed");
}

void check_nonce(const user_claims& user, const auth::login_question& asked) {
  require(!asked.said.signature.empty(), "Signature missing");
  const auto key = auth::read_nkey(auth::key_role::user, user.subject);
  // Without a nonce a client could repeat the signature of another one.
  require(key && !asked.nonce.empty() && auth::is_signed(asked.nonce, asked.said.signature, *key),
          "Signature not verified");
}

/// Checks the client's address and the time of day. returns: when the login ends; 0: never.
unix_seconds check_place_and_time(const user_claims& user, const ip_address& from,
                                  unix_seconds now) {
  const std::vector<std::string>& sources = user.restrictions.sources;
  const auto has_client = [&from](const std::string& one) { return is_in_network(from, one); };
  if (!sources.empty() && std::ranges::none_of(sources, has_client))
    throw invalid_token("Bad src Ip " + to_string(from));
  const result<unix_seconds> window_end = end_of_time_window(user.restrictions, now);
  if (!window_end) throw invalid_token(window_end.error());
  if (user.expires <= 0) return *window_end;
  return *window_end == 0 ? user.expires : std::min(user.expires, *window_end);
}

/// Runs the checks in nats-server's order, and fills in everything but the user's name and account.
void admit(user_claims& user, const auth::account_logins* account, bool is_from_callout,
           const auth::login_question& asked, const login_time& time, auth::user& admitted) {
  auth::token_login token;
  if (account != nullptr) {
    token.signer = apply_signer(user, *account);
    require(account->expires <= 0 || account->expires > time.now, "Account JWT has expired");
    token.is_bearer = user.restrictions.is_bearer && !is_from_callout;
    require(!token.is_bearer || !account->disallows_bearer, "Account does not allow bearer tokens");
  }
  check_connection(user.restrictions, asked);
  if (!is_from_callout && !token.is_bearer) check_nonce(user, asked);
  require(account == nullptr || !is_revoked(account->revocations, user.subject, user.issued_at),
          "User authentication revoked");
  require(!asked.is_local || user.restrictions.sources.empty(),
          "Bad src: a client of the Unix socket is in no network");
  token.ends = check_place_and_time(user, asked.from, time.now);

  // nats-server ignores the limits of a callout's token, so services often leave them out.
  const auto limit = [is_from_callout](std::int64_t given) {
    return is_from_callout && given == 0 ? auth::no_limit : given;
  };
  token.subscriptions = limit(user.restrictions.subscriptions);
  token.payload = limit(user.restrictions.payload);
  token.key = user.subject;
  token.name = user.name;
  token.tags = std::move(user.tags);
  token.issued_at = user.issued_at;
  token.clock_offset = time.clock_offset;
  token.is_from_callout = is_from_callout;
  admitted.may = permissions_of(user.restrictions.may);
  token.has_default_permissions = account != nullptr && !admitted.may;
  if (account != nullptr) admitted.may = auth::permissions_in(*account, std::move(admitted.may));
  admitted.token = std::make_shared<const auth::token_login>(std::move(token));
}

}  // namespace

result<user_claims> check_user_token(std::string_view token, std::string_view sentinel,
                                     unix_seconds now) {
  if (token.empty() && sentinel.empty())
    return std::unexpected("Authentication requires a user JWT");
  result<user_claims> user = decode_user(token.empty() ? sentinel : token);
  if (!user && !sentinel.empty()) user = decode_user(sentinel);
  if (!user) return std::unexpected("User JWT not valid: " + user.error());
  if (const std::string_view error = user->time_error(now); !error.empty())
    return std::unexpected("User JWT no longer valid: " + std::string(error));
  return user;
}

result<auth::user> admit_user(user_claims user, const auth::account_logins& account,
                              const auth::login_question& asked, const login_time& time) {
  return decode_with<auth::user>([&](auth::user& admitted) {
    admit(user, &account, false, asked, time, admitted);
    admitted.name = user.subject;
    admitted.key = auth::read_nkey(auth::key_role::user, user.subject);
    admitted.account = account.key;
  });
}

result<auth::user> admit_callout_user(user_claims user, const auth::account_logins* account,
                                      const auth::login_question& asked, const login_time& time) {
  return decode_with<auth::user>([&](auth::user& admitted) {
    admit(user, account, true, asked, time, admitted);
    admitted.name = user.name;
    admitted.account = account != nullptr ? account->key : user.audience;
    require(!admitted.account.empty(), "The user JWT of the auth callout names no account in aud");
  });
}

}  // namespace wirebird::jwt
