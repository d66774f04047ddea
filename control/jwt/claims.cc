#include "control/jwt/claims.hh"

#include "control/jwt/decoding.hh"

#include <algorithm>

namespace wirebird::jwt {

namespace {

bool is_version(std::string_view text) noexcept {
  return std::ranges::count(text, '.') == 2 && has_subject_form(text) &&
         text.find_first_not_of("0123456789.") == std::string_view::npos;
}

}  // namespace

result<operator_claims> decode_operator(std::string_view text) {
  return decode_with<operator_claims>([text](operator_claims& found) {
    const signed_token token(text, "operator", found);
    found.issuer = token.top()["iss"].key(auth::key_role::op);
    found.subject = token.top()["sub"].key(auth::key_role::op);
    const field nats = token.nats();
    for (const field& key : nats["signing_keys"].elements())
      found.signing_keys.push_back(key.key(auth::key_role::op));
    found.strict_signing_key_usage = nats["strict_signing_key_usage"].flag();
    found.system_account = nats["system_account"].optional_key(auth::key_role::account);
    found.assert_server_version = nats["assert_server_version"].text();
    require(found.assert_server_version.empty() || is_version(found.assert_server_version),
            "assert_server_version is not MAJOR.MINOR.PATCH:", found.assert_server_version);
    found.account_server_url = nats["account_server_url"].text();
    found.operator_service_urls = nats["operator_service_urls"].texts();
  });
}

result<user_claims> decode_user(std::string_view text) {
  return decode_with<user_claims>([text](user_claims& found) {
    const signed_token token(text, "user", found);
    found.issuer = token.top()["iss"].key(auth::key_role::account);
    found.subject = token.top()["sub"].key(auth::key_role::user);
    found.issuer_account = token.typed()["issuer_account"].optional_key(auth::key_role::account);
    found.restrictions =
        read_user_restrictions(token.nats(), found.version == 1 ? auth::no_limit : 0);
    check_permissions(found.restrictions.may);
  });
}

result<generic_claims> decode_generic(std::string_view text) {
  return decode_with<generic_claims>([text](generic_claims& found) {
    const signed_token token(text, "", found);
    found.type = token.typed()["type"].text();
    found.accounts = token.nats()["accounts"].texts();
  });
}

result<response_claims> decode_response(std::string_view text) {
  return decode_with<response_claims>([text](response_claims& found) {
    const signed_token token(text, "authorization_response", found);
    found.issuer = token.top()["iss"].key(auth::key_role::account);
    found.subject = token.top()["sub"].key(auth::key_role::user);
    found.audience = token.top()["aud"].key(auth::key_role::server);
    found.issuer_account = token.nats()["issuer_account"].optional_key(auth::key_role::account);
    found.user_token = token.nats()["jwt"].text();
    found.error = token.nats()["error"].text();
    require(found.user_token.empty() != found.error.empty(),
            "the response must have either jwt or error");
  });
}

}  // namespace wirebird::jwt
