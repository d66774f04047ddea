#include "control/server/login/auth_service.hh"

#include "control/config/operators.hh"
#include "dataplane/auth/callout_subject.hh"

#include <algorithm>
#include <thread>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr unsigned threads_max = 4;

std::shared_ptr<const auth::rules> rules_to_judge_by(auth::rules rules) {
  if (rules.callout)
    for (auth::user& one : rules.users) {
      const std::string_view account =
          one.account.empty() ? accounts::global_name : std::string_view(one.account);
      if (account == rules.callout->account) auth::deny_callout_subject(one.may);
    }
  return std::make_shared<const auth::rules>(std::move(rules));
}

bool needs_any_login(const auth::rules& rules) {
  return rules.required() || rules.over_websocket.has_credentials() || rules.leaf != nullptr ||
         rules.local_needs_secret || rules.over_mqtt.has_credentials();
}

}  // namespace

/// The helper's threads run on the cores without workers.
void auth_service::open(const std::vector<worker::worker*>& workers) {
  const auto taken = static_cast<unsigned>(workers.size());
  const unsigned cores = std::max(std::thread::hardware_concurrency(), taken + 1);
  threads_ = std::min(cores - taken, threads_max);
  first_ = workers.front();
  helper_.emplace(threads_);
  for (worker::worker* const each : workers)
    each->broker.judge_logins_at(helper_->open_window([each] { each->wake(); }));
}

void auth_service::prepare_for(const config::options& options) {
  if (needs_any_login(options.authorization)) helper_->start();
}

std::shared_ptr<const auth::user_mapping> auth_service::judge_by(
    const config::options& options, const protocol::server_info& identity) {
  const auth::rules& rules = options.authorization;
  const auto before = std::exchange(judge_, nullptr);
  if (!needs_any_login(rules)) return std::make_shared<const auth::user_mapping>();
  judge_ =
      std::make_shared<const auth::authenticator>(rules_to_judge_by(rules), options.generation);
  if (rules.by_tokens || rules.callout) start_token_logins(identity);
  helper_->judge_by(judge_);
  helper_->start();
  auth::user_mapping successors = judge_->map_users(before);
  successors.judge = judge_;
  successors.pin(config::admitted_accounts(options));
  return std::make_shared<const auth::user_mapping>(std::move(successors));
}

/// A reload cannot turn operator mode or the callout on, so the helper's threads do not run yet.
void auth_service::start_token_logins(const protocol::server_info& identity) {
  auto server = std::make_shared<const jwt::callout_server>(
      jwt::callout_server{description_of(identity), keys_});
  if (tokens_) return tokens_->describe_server(std::move(server));
  helper_->delegate_to(tokens_.emplace(threads_, *first_, accounts_, std::move(server)));
}

void auth_service::describe_server(const protocol::server_info& identity) {
  if (tokens_) start_token_logins(identity);
}

void auth_service::stop() {
  if (helper_) helper_->stop();
  if (tokens_) tokens_->stop();
}

}  // namespace wirebird::agent
