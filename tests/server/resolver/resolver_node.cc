#include "tests/server/resolver/resolver_node.hh"

#include "protocol/subject.hh"

#include <algorithm>
#include <chrono>
#include <filesystem>

#include <gtest/gtest.h>

namespace wirebird::agent {

resolver_node::resolver_node(std::string server_name, const config::resolver_options& options,
                             const token_issuer& issuer, resolver_clock time)
    : name(std::move(server_name)), issuer_(issuer), clock_(std::move(time)) {
  options_.trusted_keys = {issuer.operator_key()};
  options_.resolver = options;
  options_.resolver.directory = directory_.path();
  std::vector<config::preloaded_token> first;
  for (std::size_t i = 0; i < views.size(); ++i)
    if (kind() == config::resolver_kind::memory || (options.has_directory() && i == 0))
      first.push_back({issuer.keys[i], std::make_shared<std::string>(issuer.tokens[i][0].text)});
  std::ranges::sort(first, {}, &config::preloaded_token::key);
  options_.preloaded = std::make_shared<std::vector<config::preloaded_token>>(std::move(first));
  restart();
}

void resolver_node::restart() {
  service_.reset();
  subscriptions_.clear();
  inbox.clear();
  for (account_view& each : views)
    each = {.version = kind() == config::resolver_kind::full ? each.version : 0};
  // A cache reads the age of its files, and the kernel has given them the real time.
  const std::chrono::sys_time<duration> written(clock_.wall_time());
  for (const auto& file : std::filesystem::directory_iterator(directory_.path()))
    std::filesystem::last_write_time(file, std::chrono::file_clock::from_sys(written));
  resolver_ = std::make_unique<account_resolver>(options_, issuer_.keys[0], clock_);
  EXPECT_EQ(resolver_->open(options_.preloaded), "");
  protocol::server_info identity;
  identity.server_id = name;
  message_sender& client = *this;
  service_ = std::make_unique<claims_service>(*resolver_, client, identity);
  if (options_.resolver.has_directory())
    resolver_->look_up_with([this](const std::string& key) { service_->look_up(key); });
  if (kind() == config::resolver_kind::url)
    resolver_->look_up_with([this](const std::string& key) {
      outbox.push_back({std::string(account_server_subject), key});
    });
  due_ = {};
}

void resolver_node::subscribe(std::string_view subject, std::string_view queue) {
  subscriptions_.emplace_back(subject, queue);
}

bool resolver_node::publish(const protocol::message_view& one) {
  outbox.push_back({std::string(one.subject), std::string(one.reply), std::string(one.body)});
  return true;
}

std::optional<std::string> resolver_node::subscription_to(const std::string& subject) const {
  for (const auto& [pattern, queue] : subscriptions_)
    if (protocol::matches(pattern, subject)) return queue;
  return std::nullopt;
}

std::size_t resolver_node::stored_version(std::size_t account) const {
  return issuer_.version_of(account, resolver_->store().read(issuer_.keys[account]).token);
}

void resolver_node::log_in(std::size_t account) {
  instant& deadline = views[account].login_deadline;
  deadline = std::min(deadline, clock_.now() + options_.resolver.timeout);
  resolver_->fetch(issuer_.keys[account]);
  due_ = {};
}

void resolver_node::want(std::size_t account) {
  views[account].is_wanted = true;
  resolver_->want(issuer_.keys[account]);
  due_ = {};
}

void resolver_node::reload() {
  resolver_->reload(options_.preloaded);
  due_ = {};
}

void resolver_node::receive(const system_message& one) {
  if (one.subject == account_server_subject)
    resolver_->on_lookup(one.reply, one.body, "the account server has failed");
  else
    service_->on_message({one.subject, one.reply, one.headers, one.body});
  due_ = {};
}

void resolver_node::step() {
  const instant now = clock_.now();
  for (; !inbox.empty() && inbox.front().first <= now; inbox.pop_front())
    receive(inbox.front().second);
  for (int rounds = 0; due_ <= now; ++rounds) {
    ASSERT_LT(rounds, 10) << name << " never sleeps";
    run();
  }
  for (const account_view& each : views) {
    ASSERT_TRUE(now < each.login_deadline) << name << " has not answered a login in time";
    if (each.applied == nullptr) continue;
    const auth::unix_seconds expires = each.applied->claims->expires;
    ASSERT_EQ(each.applied->is_expired, expires > 0 && clock_.wall_seconds() > expires) << name;
  }
}

void resolver_node::run() {
  const resolver_update news = resolver_->run();
  for (const accounts::account_change& each : news.changes) apply(each);
  for (const auto& [key, error] : news.answers) {
    account_view& view = views.at(issuer_.account_of(key));
    EXPECT_TRUE(std::exchange(view.login_deadline, never) != never) << name << ": a second answer";
    EXPECT_EQ(error.empty(), view.applied != nullptr) << name << ": " << error;
    view.login_error = error;
  }
  service_->run(clock_.now());
  due_ = std::min(resolver_->next_time(), service_->next_time());
}

void resolver_node::apply(const accounts::account_change& change) {
  const std::size_t account = issuer_.account_of(change.name);
  account_view& view = views.at(account);
  view.applied = change.defined;
  if (change.defined == nullptr) return;
  const jwt::account_claims& claims = *change.defined->claims;
  const std::size_t version = issuer_.version_of(account, claims.token);
  EXPECT_NE(version, 0U) << name << " uses a foreign token for account " << account;
  EXPECT_GE(version, view.version) << name << " has undone a revocation in account " << account;
  EXPECT_LE(claims.not_before, clock_.wall_seconds()) << name << ", account " << account;
  view.version = version;
}

}  // namespace wirebird::agent
