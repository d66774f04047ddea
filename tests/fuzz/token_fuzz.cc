#include "control/jwt/account_claims.hh"
#include "control/jwt/keys.hh"
#include "control/jwt/user_login.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>

namespace {

using namespace wirebird;

jwt::key_pair fixed_key(auth::key_role role, std::string_view seed) {
  return jwt::key_pair::from_seed(role, seed).value();
}

const jwt::key_pair account_key = fixed_key(
    auth::key_role::account, "SAANAYAHZZKIKGIDJXFEYR56KMLERC24O4RHCQPAK4WSIX6MW2VRSDTBZU");
const jwt::key_pair operator_key =
    fixed_key(auth::key_role::op, "SOAIBOXMOP2VWWUEEK63Q3GPO6TIMFKUXNK3YZCLQIC7XRH7UGQADF6YSU");
const std::string user_key = auth::nkey_text(auth::key_role::user, {});
const std::string server_key = auth::nkey_text(auth::key_role::server, {});

void check_error(std::string_view error) {
  const auto is_control = [](char letter) { return static_cast<unsigned char>(letter) < ' '; };
  if (error.size() > 1024 || std::ranges::any_of(error, is_control)) std::abort();
}

void check_user(const jwt::result<auth::user>& user) {
  check_error(user.error_or(""));
  if (!user || !user->may) return;
  for (const auth::permission* const each : {&user->may->publish, &user->may->subscribe})
    for (const auto* const rules : {&each->allow, &each->deny})
      for (const auth::subject_rule& rule : *rules)
        if (!protocol::is_valid_subscription(rule.subject)) std::abort();
}

/// Logs in with each signing key of the account, which expands the templates of its scopes.
void use_account(std::string_view token) {
  const auto account = jwt::decode_account(token);
  check_error(account.error_or(""));
  if (!account) return;
  for (const auth::signing_key& each : account->logins->signing_keys) {
    jwt::user_claims user;
    user.issuer = each.key;
    user.name = account->name;
    user.tags = account->tags;
    check_user(jwt::admit_callout_user(user, account->logins.get(), {}, {1'700'000'000, {}}));
  }
}

void use_user(std::string_view token) {
  const auto user = jwt::decode_user(token);
  check_error(user.error_or(""));
  if (user) check_user(jwt::admit_callout_user(*user, nullptr, {}, {1'700'000'000, {}}));
}

/// `@A`, `@O`, `@U` and `@N` stand for keys, whose checksums the fuzzer would not find.
std::string with_keys(std::string_view text) {
  std::string json(text);
  for (const std::string* const key :
       {&account_key.public_text(), &operator_key.public_text(), &user_key, &server_key}) {
    const std::string mark{'@', key->front()};
    for (auto at = json.find(mark); at != std::string::npos; at = json.find(mark, at + key->size()))
      json.replace(at, mark.size(), *key);
  }
  return json;
}

}  // namespace

// The first byte chooses the reader. The rest is read as a token, and as claims that are signed
// properly, so that the fuzzer gets past the signature. Errors must be fit for the log, and
// permissions fit for the workers.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string signed_claims =
      (data[0] == 'o' ? operator_key : account_key).encode(with_keys(text));
  for (const std::string_view token : {text, std::string_view(signed_claims)}) {
    switch (data[0]) {
      case 'a': use_account(token); break;
      case 'u': use_user(token); break;
      case 'o': check_error(jwt::decode_operator(token).error_or("")); break;
      case 'v': check_error(jwt::decode_activation(token).error_or("")); break;
      case 'r': check_error(jwt::decode_response(token).error_or("")); break;
      case 'c': check_error(jwt::read_credentials(token).error_or("")); break;
      default: check_error(jwt::decode_generic(token).error_or("")); break;
    }
  }
  return 0;
}
