#include "control/config/operators.hh"

#include "control/config/version.hh"
#include "control/jwt/claims.hh"
#include "protocol/credentials/nkey.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace wirebird::config {

namespace {

/// returns: major, minor and patch number; 0 for a missing one.
std::array<unsigned, 3> version_numbers(std::string_view text) noexcept {
  std::array<unsigned, 3> numbers{};
  for (unsigned& each : numbers) {
    std::from_chars(text.data(), text.data() + text.size(), each);
    text.remove_prefix(std::min(text.size(), std::min(text.find('.'), text.size()) + 1));
  }
  return numbers;
}

std::string read_operator(const std::string& source, const sources& from, options& run,
                          std::vector<jwt::operator_claims>& into) {
  // A token begins with the encoding of `{"`, and has three parts.
  const bool is_inline = source.starts_with("eyJ") && std::ranges::count(source, '.') == 2;
  const result<std::string> file = is_inline ? source : from.open(source);
  if (!file)
    return "error parsing operator JWT: open " + source.substr(0, 256) + ": " + file.error();
  const std::string_view token = jwt::token_in(*file);
  if (token.empty()) return "error parsing operator JWT: " + source + ": the file is empty";
  auto claims = jwt::decode_operator(token);
  if (!claims)
    return "error parsing operator JWT: " + (is_inline ? "" : source + ": ") + claims.error();
  const std::string_view version =
      run.reported_version.empty() ? nats_version : run.reported_version;
  if (version_numbers(claims->assert_server_version) > version_numbers(version))
    return "operator " + claims->subject + " expects server version " +
           jwt::excerpt(claims->assert_server_version) + ", and this server reports " +
           std::string(version);
  run.operators.trusted.push_back({std::string(token), claims->subject, claims->signing_keys,
                                   claims->strict_signing_key_usage});
  into.push_back(std::move(*claims));
  return "";
}

std::string settle_system_account(options& run, const std::vector<jwt::operator_claims>& all) {
  const operator_options& mode = run.operators;
  const auto names_one = [](const auto& one) { return !one.system_account.empty(); };
  if (run.system_account.empty() || run.system_account == accounts::default_system_name) {
    if (all.size() == 1 && names_one(all.front()))
      run.system_account = all.front().system_account;
    else if (mode.resolver.has_directory())
      return "using nats based account resolver - the system account needs to be specified in "
             "configuration or the operator jwt";
    else
      return "";
  }
  if (!auth::read_nkey(auth::key_role::account, run.system_account))
    return "system_account must be the public key of an account in operator mode";
  if (std::ranges::any_of(all, names_one) &&
      std::ranges::count(all, run.system_account, &jwt::operator_claims::system_account) == 0)
    return "system_account in config and operator JWT must be identical";
  const bool is_preloaded =
      mode.preloaded != nullptr &&
      std::ranges::count(*mode.preloaded, run.system_account, &preloaded_token::key) > 0;
  if (mode.resolver.kind == resolver_kind::memory && !is_preloaded)
    return "error resolving system account: account missing from resolver_preload";
  return "";
}

std::string operator_mode_conflict(const options& run, const sources& from) {
  const operator_options& mode = run.operators;
  const auth::rules& logins = run.authorization;
  if (!mode.sources.empty() && !mode.trusted_keys.empty())
    return "conflicting options for 'TrustedKeys' and 'TrustedOperators'";
  if (mode.resolver.kind == resolver_kind::none)
    return "operators require an account resolver to be configured";
  if (!run.accounts.empty()) return "operators do not allow Accounts to be configured directly";
  if (!logins.users.empty() || !logins.token.empty() || logins.over_websocket.has_credentials())
    return "operators do not allow users to be configured directly";
  if (mode.resolver.kind == resolver_kind::url && mode.preloaded && !mode.preloaded->empty())
    return "resolver preloads only available for writeable resolver types MEM/DIR/CACHE_DIR";
  for (const std::string& path : {mode.tls.ca_file, mode.tls.cert_file, mode.tls.key_file})
    if (const std::string error = path.empty() ? "" : from.open(path).error_or(""); !error.empty())
      return std::string("resolver_tls: open ").append(path).append(": ").append(error);
  return "";
}

}  // namespace

std::string load_operators(options& run, const sources& from) {
  operator_options& mode = run.operators;
  if (!mode.is_on()) {
    const bool has_details = mode.resolver.kind != resolver_kind::none ||
                             mode.preloaded != nullptr || !mode.pinned_accounts.empty();
    return has_details ? "resolver options need an operator: without one, no token is checked" : "";
  }
  std::vector<jwt::operator_claims> all;
  for (const std::string& each : mode.sources)
    if (std::string error = read_operator(each, from, run, all); !error.empty()) return error;
  if (mode.resolver.kind == resolver_kind::none && all.size() == 1 &&
      !all.front().account_server_url.empty()) {
    mode.resolver.kind = resolver_kind::url;
    mode.resolver.url = all.front().account_server_url + "/accounts";
  }
  std::string error = operator_mode_conflict(run, from);
  return error.empty() ? settle_system_account(run, all) : error;
}

std::vector<std::string> admitted_accounts(const options& run) {
  std::vector<std::string> keys = run.operators.pinned_accounts;
  if (!keys.empty())
    keys.insert(std::ranges::lower_bound(keys, run.system_account), run.system_account);
  return keys;
}

}  // namespace wirebird::config
