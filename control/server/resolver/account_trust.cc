#include "control/server/resolver/account_trust.hh"

#include <memory>
#include <utility>

namespace wirebird::agent {

account_trust::account_trust(const config::operator_options& options) {
  for (const std::string& each : options.trusted_keys) signers_.emplace(each, false);
  for (const config::trusted_operator& one : options.trusted) {
    if (one.is_strict)
      strict_operators_.insert(one.key);
    else
      signers_.emplace(one.key, false);
    for (const std::string& each : one.signing_keys) signers_.emplace(each, one.is_strict);
  }
}

std::string account_trust::refusal_of(std::string_view issuer) const {
  if (signers_.contains(issuer)) return "";
  if (strict_operators_.contains(issuer)) return "operator requires issuer to be a signing key";
  return "issuer " + jwt::excerpt(issuer) + " is not trusted";
}

jwt::result<jwt::account_claims> account_trust::verify(std::string_view token, std::string_view key,
                                                       std::string* subject) const {
  auto claims = jwt::decode_account(token);
  if (!claims) return claims;
  if (subject != nullptr) *subject = claims->subject;
  if (!key.empty() && claims->subject != key)
    return std::unexpected("subject does not match jwt content");
  const auto signer = signers_.find(claims->issuer);
  if (signer == signers_.end()) return std::unexpected(refusal_of(claims->issuer));
  if (signer->second) {
    auto logins = std::make_shared<auth::account_logins>(*claims->logins);
    logins->requires_signing_key = true;
    claims->logins = std::move(logins);
  }
  return claims;
}

}  // namespace wirebird::agent
