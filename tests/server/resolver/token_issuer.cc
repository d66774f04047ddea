#include "tests/server/resolver/token_issuer.hh"

#include <algorithm>

namespace wirebird::agent {

namespace {

auth::key_seed any_key_bytes(random& choices) {
  auth::key_seed bytes{};
  for (std::uint8_t& each : bytes) each = static_cast<std::uint8_t>(choices.next());
  return bytes;
}

/// Single quotes stand for double ones.
std::string signed_by(const jwt::key_pair& signer, const std::string& subject,
                      const std::string& times, const std::string& members) {
  std::string json = "{'iss':'" + signer.public_text() + "','sub':'" + subject + "'," + times +
                     ",'nats':{'version':2," + members + "}}";
  std::ranges::replace(json, '\'', '"');
  return signer.encode(json);
}

}  // namespace

token_issuer::token_issuer(random& choices)
    : keys(account_count),
      tokens(account_count),
      choices_(choices),
      operator_(auth::key_role::op, any_key_bytes(choices)),
      other_operator_(auth::key_role::op, any_key_bytes(choices)) {
  for (std::string& each : keys)
    each = auth::nkey_text(auth::key_role::account, any_key_bytes(choices));
}

std::string token_issuer::issue(std::size_t account, auth::unix_seconds now, bool is_lasting) {
  std::string times = "'iat':" + std::to_string(now);
  if (!is_lasting && choices_.chance(1, 3)) {
    times += choices_.chance(1, 2) ? ",'exp':" : ",'nbf':";
    times += std::to_string(now + static_cast<auth::unix_seconds>(choices_.below(seconds_ahead)));
  }
  std::string members = "'type':'account','limits':{'imports':-1},'revocations':{";
  for (std::size_t user = 0; user <= tokens[account].size(); ++user)
    members += "'U" + std::to_string(user) + "':1,";
  members.back() = '}';
  if (const std::size_t exporter = choices_.below(2 * account_count);
      exporter < account_count && exporter != account)
    members += ",'imports':[{'type':'stream','subject':'news','account':'" + keys[exporter] + "'}]";
  tokens[account].push_back({signed_by(operator_, keys[account], times, members), now});
  return tokens[account].back().text;
}

std::string token_issuer::foreign(std::size_t account, auth::unix_seconds now) const {
  return signed_by(other_operator_, keys[account], "'iat':" + std::to_string(now),
                   "'type':'account'");
}

std::string token_issuer::deletion(std::size_t account) const {
  return signed_by(operator_, operator_key(), "'iat':1",
                   "'type':'generic','accounts':['" + keys[account] + "']");
}

std::size_t token_issuer::version_of(std::size_t account, const std::string& token) const {
  const std::vector<issued_token>& all = tokens.at(account);
  const auto found = std::ranges::find(all, token, &issued_token::text);
  return found == all.end() ? 0 : static_cast<std::size_t>(found - all.begin()) + 1;
}

std::size_t token_issuer::account_of(const std::string& key) const {
  return static_cast<std::size_t>(std::ranges::find(keys, key) - keys.begin());
}

}  // namespace wirebird::agent
