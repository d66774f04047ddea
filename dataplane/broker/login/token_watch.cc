#include "dataplane/broker/login/token_watch.hh"

#include "dataplane/auth/callout_subject.hh"
#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/publisher.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::broker {

namespace {

/// As in nats-server, a client that may have no subscription first gets its PONG and its INFO.
constexpr duration subscription_limit_delay = std::chrono::milliseconds(20);

}  // namespace

constinit const token_watch::ending token_watch::user_expired{
    "-ERR 'User Authentication Expired'\r\n", "User Authentication Expired",
    close_reason::authentication_expired, &counters::logins_expired};
constinit const token_watch::ending token_watch::account_expired{
    "-ERR 'Account Authentication Expired'\r\n", "Account Authentication Expired",
    close_reason::authentication_expired, &counters::logins_expired};
constinit const token_watch::ending token_watch::revoked{"-ERR 'User Authentication Revoked'\r\n",
                                                         "User Authentication Revoked",
                                                         close_reason::credentials_revoked};
constinit const token_watch::ending token_watch::bearer_disallowed{
    "-ERR 'Authorization Violation'\r\n", "Account does not allow bearer tokens"};
constinit const token_watch::ending token_watch::signer_changed{
    "", "The signing key of the user JWT was removed or has another scope"};
constinit const token_watch::ending token_watch::too_many_subscriptions{
    "-ERR 'maximum subscriptions exceeded'\r\n", "maximum subscriptions exceeded",
    close_reason::maximum_subscriptions_exceeded, &counters::subscriptions_exceeded};

std::string_view token_watch::refusal_of(const auth::user& user,
                                         const account_state* account) noexcept {
  if (user.token == nullptr) return {};
  if (account == nullptr || account->defined == nullptr)
    return "The account of the user JWT does not exist; without an operator, aud names it";
  if (account->defined->logins == nullptr) return {};
  switch (auth::status_of(*user.token, *account->defined->logins)) {
    case auth::token_status::valid: break;
    case auth::token_status::revoked: return revoked.log_text;
    case auth::token_status::bearer_disallowed: return bearer_disallowed.log_text;
    case auth::token_status::signer_changed: return signer_changed.log_text;
  }
  return {};
}

std::shared_ptr<const auth::user> token_watch::follow(std::shared_ptr<const auth::user> user,
                                                      const account_state& account,
                                                      std::size_t subscriptions, instant now) {
  WIREBIRD_ASSERT(user != nullptr && user->token);
  if (account.defined == nullptr) {
    end(account_expired, now);
    return nullptr;
  }
  const auth::token_login& token = *user->token;
  const auth::account_logins* const logins = account.defined->logins.get();
  follow_limits(token, account);
  disarm();
  end_at(token.instant_of(token.ends), user_expired);
  if (subscriptions > subscriptions_max_ || subscriptions_max_ == 0)
    end_at(now + subscription_limit_delay, too_many_subscriptions);
  if (logins == nullptr) return user;

  end_at(token.instant_of(logins->expires), account_expired);
  switch (auth::status_of(token, *logins)) {
    case auth::token_status::valid: break;
    case auth::token_status::revoked: end(revoked, now); return nullptr;
    case auth::token_status::bearer_disallowed: end(bearer_disallowed, now); return nullptr;
    case auth::token_status::signer_changed: end(signer_changed, now); return nullptr;
  }
  if (!token.has_default_permissions) return user;
  std::optional<auth::permissions> may = auth::permissions_in(*logins, std::nullopt);
  if (may == user->may) return user;
  auto changed = std::make_shared<auth::user>(*user);
  changed->may = std::move(may);
  return changed;
}

void token_watch::follow_limits(const auth::token_login& token,
                                const account_state& account) noexcept {
  limits_ = account.limits;
  if (token.payload >= 0 && token.payload < limits_.max_payload)
    limits_.max_payload = static_cast<std::uint32_t>(token.payload);
  subscriptions_max_ =
      token.subscriptions < 0 ? SIZE_MAX : static_cast<std::size_t>(token.subscriptions);
  // An account of the configuration keeps the clients that exceed its limit.
  const accounts::account& defined = *account.defined;
  if (defined.logins != nullptr && defined.limits.subscriptions)
    subscriptions_max_ = std::min<std::size_t>(subscriptions_max_, *defined.limits.subscriptions);
}

/// The earliest ending counts.
void token_watch::end_at(instant when, const ending& why) noexcept {
  if (when == never || (is_armed() && deadline() <= when)) return;
  planned_ = &why;
  owner_.flow().timers.arm(*this, when);
}

void token_watch::on_timer(instant now) {
  end(*planned_, now);
}

void token_watch::end(const ending& why, instant now) {
  if (!owner_.is_open()) return;
  (owner_.flow().counts.*why.count).add();
  owner_.close_with(why.error, why.log_text, why.reason, now);
}

}  // namespace wirebird::broker
