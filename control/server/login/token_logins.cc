#include "control/server/login/token_logins.hh"

#include "control/jwt/user_login.hh"
#include "control/server/login/auth_queue.hh"
#include "control/server/login/callout_event.hh"
#include "control/server/login/login_turns.hh"
#include "dataplane/auth/callout_subject.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::agent {

namespace {

duration time_since_1970() noexcept {
  return std::chrono::system_clock::now().time_since_epoch();
}

jwt::login_time read_login_time() noexcept {
  const duration wall = time_since_1970();
  return {std::chrono::floor<std::chrono::seconds>(wall).count(),
          wall - worker::read_clock().time_since_epoch()};
}

auth::login_answer answer_to(const auth::login_question& asked, const auth::authenticator& by,
                             auth::verdict outcome) {
  return {asked.client, asked.attempt, by.generation(), outcome, nullptr, {}};
}

bool needs_callout(const auth::account_logins& account, const std::string& user_key) {
  return account.callout != nullptr &&
         std::ranges::count(account.callout->auth_users, user_key) == 0;
}

}  // namespace

token_logins::token_logins(std::size_t threads, worker::worker& first, account_source& accounts,
                           std::shared_ptr<const jwt::callout_server> description)
    : accounts_(accounts), server_(std::move(description)), link_(std::in_place, first) {
  threads_.start(threads);
}

token_logins::~token_logins() {
  stop();
}

void token_logins::stop() {
  threads_.stop();
  link_.reset();
}

void token_logins::describe_server(std::shared_ptr<const jwt::callout_server> description) {
  const std::lock_guard guard(mutex_);
  server_ = std::move(description);
}

std::shared_ptr<const jwt::callout_server> token_logins::server() {
  const std::lock_guard guard(mutex_);
  return server_;
}

void token_logins::take(hashed_login login, std::shared_ptr<const auth::authenticator> by) {
  threads_.post(
      [this, next = std::make_shared<job>(job{std::move(login), std::move(by)})] { begin(next); });
}

void token_logins::begin(const job_pointer& next) {
  auth::login_question& asked = *next->login.question;
  const auth::rules& rules = next->by->configured();
  asked.proxy = next->by->signing_proxy(asked);
  if (const auto why = next->by->proxy_refusal(asked, asked.proxy != nullptr))
    return refuse(*next, std::string(*why));
  if (!rules.by_tokens && rules.callout) {
    // As in nats-server, a service gets no token from CONNECT outside operator mode, but it gets
    // the password of an MQTT client if that is a correctly signed user token.
    const bool is_token =
        auth::is_mqtt(asked.kind) && jwt::decode_user(asked.said.password.reveal());
    asked.said.jwt = {};
    if (is_token) asked.said.jwt = asked.said.password;
    if (const auth::user* const guest = next->by->guest_for(asked)) {
      (guest->key ? asked.said.nkey : asked.said.user) = guest->name;
      asked.said.password = guest->password;
    }
    next->callout = {rules.callout->issuer, nullptr, rules.callout->xkey};
    next->callout_account = rules.callout->account;
    return call_out(next);
  }
  std::string_view sentinel = rules.default_sentinel.reveal();
  if (asked.is_local && rules.local_needs_secret) sentinel = {};
  auto user = jwt::check_user_token(asked.said.jwt.reveal(), sentinel, read_login_time().now);
  if (!user) return refuse(*next, std::move(user.error()));
  next->claims = std::move(*user);
  find_account(next);
}

void token_logins::find_account(const job_pointer& next) {
  const std::string key = next->claims->account();  // NOLINT(bugprone-unchecked-optional-access)
  if (const std::optional<account_lookup> found = accounts_.find(key))
    return on_account(next, *found);
  std::unique_lock guard(mutex_);
  const bool is_first = !fetching_.contains(key);
  if ((is_first && fetching_.size() == fetches_max) || fetch_waiters_ == fetch_waiters_max ||
      !next->login.window->park()) {
    guard.unlock();
    return ask_to_retry(*next, "Too many logins wait for the account resolver");
  }
  fetching_[key].push_back(next);
  ++fetch_waiters_;
  guard.unlock();
  if (is_first)
    accounts_.fetch(key, [this, key](const account_lookup& found) { on_fetched(key, found); });
}

void token_logins::on_fetched(const std::string& key, const account_lookup& found) {
  const std::lock_guard guard(mutex_);
  const auto waiters = fetching_.extract(key);
  for (const job_pointer& each : waiters.mapped()) {
    --fetch_waiters_;
    each->login.window->unpark();
    threads_.post([this, each, found] { on_account(each, found); });
  }
}

void token_logins::on_account(const job_pointer& next, const account_lookup& found) {
  if (!found) return refuse(*next, "Account JWT lookup error: " + found.error());
  auth::login_question& asked = *next->login.question;
  jwt::user_claims claims = std::move(*next->claims);  // NOLINT(bugprone-unchecked-optional-access)
  if (next->callout)
    return conclude(
        *next, jwt::admit_callout_user(std::move(claims), found->get(), asked, read_login_time()));
  auto user = jwt::admit_user(std::move(claims), **found, asked, read_login_time());
  if (!user || !needs_callout(**found, user->name)) return conclude(*next, std::move(user));
  // The service gets the token that was verified, never one that the default sentinel replaced.
  const auth::secret& fallback = next->by->configured().default_sentinel;
  if (!fallback.empty() && !jwt::decode_user(asked.said.jwt.reveal())) asked.said.jwt = fallback;
  next->sentinel = user->token;
  next->callout = {(*found)->key, *found, (*found)->callout->xkey};
  next->callout_account = (*found)->key;
  call_out(next);
}

void token_logins::call_out(const job_pointer& next) {
  jwt::callout& request = *next->callout;  // NOLINT(bugprone-unchecked-optional-access)
  request.allows_unencrypted_response = next->by->configured().allows_unencrypted_callout_responses;
  const duration timeout = next->by->login_time(auth::standard);
  const duration now = time_since_1970();
  auto message =
      jwt::write_request(request, *server(), *next->login.question, next->sentinel.get(),
                         std::chrono::floor<std::chrono::seconds>(now).count(),
                         std::chrono::floor<std::chrono::seconds>(now + timeout).count());
  if (!message) return refuse(*next, std::move(message.error()));
  std::unique_lock guard(mutex_);
  std::size_t& open = callouts_[next->callout_account];
  if (open == callouts_per_account_max || !next->login.window->park()) {
    if (open == 0) callouts_.erase(next->callout_account);
    guard.unlock();
    return ask_to_retry(*next, "Too many logins wait for the auth callout service");
  }
  ++open;
  guard.unlock();
  // A response goes ahead of new logins, which would only add requests.
  const auto on_body = [this, next](jwt::result<std::string> outcome) {
    threads_.post_first([this, next, body = std::move(outcome)] { on_response(next, body); });
  };
  // NOLINTNEXTLINE(bugprone-unchecked-optional-access): stop() ends this thread first
  link_->request(next->callout_account, request.user_key.substr(8, 20), std::move(*message),
                 worker::read_clock() + timeout, on_body);
}

void token_logins::on_response(const job_pointer& next, const jwt::result<std::string>& body) {
  {
    const std::lock_guard guard(mutex_);
    next->login.window->unpark();
    if (--callouts_[next->callout_account] == 0) callouts_.erase(next->callout_account);
  }
  if (!body) return refuse(*next, body.error());
  const jwt::callout& request = *next->callout;  // NOLINT(bugprone-unchecked-optional-access)
  const jwt::login_time time = read_login_time();
  auto issued = jwt::read_response(request, server()->keys, *body, time.now);
  if (!issued) return refuse(*next, std::move(issued.error()));
  if (request.account != nullptr) {
    next->claims = std::move(*issued);
    return find_account(next);
  }
  auto user = jwt::admit_callout_user(std::move(*issued), nullptr, *next->login.question, time);
  if (user && user->account == next->callout_account) auth::deny_callout_subject(user->may);
  conclude(*next, std::move(user));
}

void token_logins::conclude(job& done, jwt::result<auth::user> user) {
  if (!user) return refuse(done, std::move(user.error()));
  const auth::login_question& asked = *done.login.question;
  auth::login_answer answer = answer_to(asked, *done.by, auth::verdict::accepted);
  answer.proxy = asked.proxy;
  if (done.sentinel != nullptr) {
    auto token = std::make_shared<auth::token_login>(*user->token);
    token->callout_account = done.callout_account;
    user->token = std::move(token);
  }
  answer.user = std::make_shared<const auth::user>(std::move(*user));
  {
    const std::lock_guard guard(mutex_);
    pace_.on_accepted(login_turns::source_of(asked.from), worker::read_clock());
  }
  done.login.window->answer(std::move(answer));
}

void token_logins::refuse(job& done, std::string reason) {
  const auth::login_question& asked = *done.login.question;
  if (done.callout)  // NOLINTNEXTLINE(bugprone-unchecked-optional-access): as in call_out()
    link_->publish(done.callout_account, std::string(callout_error_subject),
                   callout_error_event(*server(), asked, done.sentinel.get(), done.callout_account,
                                       reason, time_since_1970()));
  auth::login_answer answer = answer_to(asked, *done.by, auth::verdict::refused);
  answer.reason = std::move(reason);
  {
    const std::lock_guard guard(mutex_);
    answer.delay = pace_.on_refused(login_turns::source_of(asked.from), {}, worker::read_clock());
  }
  done.login.window->answer(std::move(answer));
}

void token_logins::ask_to_retry(job& waiting, const char* reason) {
  const auth::login_question& asked = *waiting.login.question;
  if (worker::read_clock() + delegated_login_grace >= asked.expires) return refuse(waiting, reason);
  waiting.login.window->answer(answer_to(asked, *waiting.by, auth::verdict::later));
}

}  // namespace wirebird::agent
