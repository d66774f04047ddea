#include "control/config/engine/mqtt_rates.hh"

#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::config {

std::shared_ptr<const auth::mqtt_rates> mqtt_rates_of(const options& run, bool had_limits) {
  if (!run.mqtt.port) return nullptr;
  std::map<std::string_view, auth::rate_limit> of_accounts;
  for (const auto& one : run.accounts) of_accounts[one->name] = one->flow.rate;
  const auth::rules& rules = run.authorization;
  const auth::listener_logins& own = run.mqtt.logins;
  const std::string& nameless = own.no_auth_user.empty() ? rules.no_auth_user : own.no_auth_user;

  auth::mqtt_rates made;
  if (own.has_credentials() || !rules.token.empty() || (rules.is_open() && nameless.empty()))
    made.of_others = {.of_account = of_accounts[accounts::global_name]};
  bool has_limit = made.of_others && made.of_others->is_set();
  for (const auth::user& one : rules.users) {
    if (own.has_credentials() || one.key || (one.connection_kinds & auth::mqtt) == 0) continue;
    const std::string_view account = one.account.empty() ? accounts::global_name : one.account;
    const auth::mqtt_rates::limits limits{one.flow.rate, of_accounts[account]};
    has_limit = has_limit || limits.is_set();
    made.by_name[one.name.substr(0, auth::mqtt_rates::name_bytes_max)] = limits;
    if (one.name == nameless) made.by_name[""] = limits;
  }
  if (!has_limit && !had_limits) return nullptr;
  return std::make_shared<const auth::mqtt_rates>(std::move(made));
}

}  // namespace wirebird::config
