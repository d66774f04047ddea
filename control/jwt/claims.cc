#include "control/jwt/claims.hh"

#include "control/jwt/fields.hh"

#include <algorithm>

namespace wirebird::jwt {

namespace {

std::string_view without_space(std::string_view text) noexcept {
  constexpr std::string_view space = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(space), text.size()));
  return text.substr(0, text.find_last_not_of(space) + 1);
}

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
    found.terms = read_user_terms(token.nats(), found.version == 1 ? auth::no_limit : 0);
    check_permissions(found.terms.may);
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

std::string_view token_in(std::string_view text) noexcept {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  constexpr std::string_view line_ends = "\r\n";
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  const std::size_t line = text.find_first_of(line_ends, text.find("---BEGIN"));
  if (line == std::string_view::npos) return without_space(text);
  text = without_space(text.substr(line));
  return without_space(text.substr(0, text.find_first_of(line_ends)));
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t bytes_max = 64;
  constexpr std::string_view digits = "0123456789abcdef";
  std::string shown = "\"";
  for (const char letter : text.substr(0, bytes_max)) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte >= ' ' && byte <= '~' && letter != '"' && letter != '\\')
      shown += letter;
    else
      shown.append({'\\', 'x', digits[byte >> 4U], digits[byte & 15U]});
  }
  return shown + (text.size() > bytes_max ? "...\"" : "\"");
}

}  // namespace wirebird::jwt
