#include "control/server/account_service.hh"

#include "control/config/engine/domains.hh"
#include "control/config/operators.hh"
#include "control/server/control_link/control_link.hh"
#include "control/server/engine/storage_engine.hh"
#include "control/server/resolver/resolver_thread.hh"
#include "control/server/snapshots.hh"

#include <algorithm>
#include <utility>

namespace wirebird::agent {

namespace {

/// Knows no signing key, so it admits only users that the account's own key has signed.
std::shared_ptr<const auth::account_logins> logins_without_token(const std::string& key) {
  auto logins = std::make_shared<auth::account_logins>();
  logins->key = key;
  return logins;
}

}  // namespace

account_service::account_service(event_loop& loop, log& sink, snapshots& current,
                                 worker_pool& workers, control_link& control,
                                 storage_engine& engine)
    : loop_(loop),
      log_(sink),
      snapshots_(current),
      workers_(workers),
      control_(control),
      engine_(engine) {}

account_service::~account_service() {
  engine_.tokens().load_with(nullptr);
}

result<> account_service::open(const config::options& options) {
  if (!options.operators.is_on()) return {};
  for (const config::trusted_operator& each : options.operators.trusted)
    log_.info("Trusted operator: " + each.key);
  resolver_ = std::make_unique<resolver_thread>(options);
  const std::string failure = "Can't start the account resolver: ";
  if (const result<> opened = resolver_->open(options); !opened)
    return std::unexpected(failure + opened.error());
  if (const result<> probed = resolver_->probe(); !probed) {
    if (options.nic.empty()) return std::unexpected(failure + probed.error());
    // The kernel may reach the URL only through the NIC, once the workers serve it.
    log_.warning(
        "The first request to the account resolver has failed, perhaps because the NIC carries no "
        "traffic yet: " +
        probed.error());
  } else {
    resolver_->prefetch(engine_.stored_accounts());
  }
  const config::resolver_options& resolver = options.operators.resolver;
  if (resolver.has_directory())
    log_.info(std::string("Managing ") +
              (resolver.kind == config::resolver_kind::full ? "all" : "some") +
              " jwt in exclusive directory " + resolver.directory);
  pin(options);
  jetstream_ = options.jetstream;
  if (config::maps_system_domain(options)) mapped_system_account_ = options.system_account;
  engine_.set_accounts(resolver_->jetstream(), 0);
  engine_.tokens().load_with(std::bind_front(&resolver_thread::load, resolver_.get()));
  return {};
}

void account_service::start() {
  if (resolver_ == nullptr) return;
  follow_engine();
  // /healthz ignores the stored streams of a removed account, but not those of an unknown one.
  std::vector<accounts::account_change> removed;
  for (const std::string& key : engine_.stored_accounts())
    if (!snapshots_.now().rules.account_table->id_of(key) && resolver_->has_lost_jetstream(key))
      removed.push_back({key, nullptr});
  if (!removed.empty()) publish(removed);
  apply(resolver_->first_round(*workers_.all().front(), snapshots_.now().identity));
  workers_.wait_for_confirmation();
  resolver_->start([this](resolver_update update) {
    loop_.post([this, next = std::move(update)]() mutable { apply(std::move(next)); });
  });
}

void account_service::reload(const config::options& options) {
  if (resolver_ == nullptr) return;
  pin(options);
  ++open_reloads_;
  const config::jetstream_options before = std::exchange(jetstream_, options.jetstream);
  std::vector<std::string> remapped;
  if (before.default_domains != jetstream_.default_domains || before.is_on != jetstream_.is_on)
    for (const auto* const domains : {&before.default_domains, &options.jetstream.default_domains})
      for (const auto& [account, domain] : *domains) remapped.push_back(account);
  resolver_->reload(options.operators, std::move(remapped));
}

void account_service::describe_server() {
  if (resolver_ != nullptr) resolver_->describe_server(description_of(snapshots_.now().identity));
}

void account_service::pin(const config::options& options) {
  const std::lock_guard guard(mutex_);
  pinned_ = config::admitted_accounts(options);
}

void account_service::follow_engine() {
  if (resolver_ == nullptr || progress_ == engine_.progress()) return;
  progress_ = engine_.progress();
  resolver_->on_engine(progress_);
}

void account_service::stop() {
  if (resolver_ != nullptr) resolver_->stop();
}

std::optional<account_lookup> account_service::find(std::string_view key) {
  const std::lock_guard guard(mutex_);
  if (!pinned_.empty() && !std::ranges::binary_search(pinned_, key, std::less<>()))
    return std::unexpected("Account " + std::string(key) +
                           " not listed as operator pinned account");
  const auto found = usable_.find(key);
  if (found == usable_.end()) return std::nullopt;
  // The resolver looks for a renewed token.
  if (found->second->expires > 0 && resolver_clock().wall_seconds() > found->second->expires)
    return std::nullopt;
  return found->second;
}

void account_service::fetch(std::string key, std::function<void(account_lookup)> done) {
  {
    const std::lock_guard guard(mutex_);
    waiting_.emplace(key, std::move(done));
  }
  resolver_->fetch(std::move(key));
}

void account_service::publish(std::vector<accounts::account_change>& changes) {
  for (accounts::account_change& each : changes) {
    if (each.defined == nullptr ||
        (jetstream_.domain.empty() && jetstream_.default_domains.empty()))
      continue;
    auto mapped = std::make_shared<accounts::account>(*each.defined);
    config::add_domain_mappings(*mapped, jetstream_, mapped->claims->limits.enables_jetstream());
    if (each.name == mapped_system_account_)
      config::add_system_domain_mapping(*mapped, jetstream_.domain);
    each.defined = std::move(mapped);
  }
  auto next_snapshot = snapshots_.copy();
  auto table = std::make_shared<const accounts::account_table>(*next_snapshot->rules.account_table,
                                                               changes, resolver_.get());
  next_snapshot->rules.account_table = std::move(table);
  snapshots_.publish(std::move(next_snapshot), workers_);
  control_.show_accounts();
  is_started_ = true;
}

void account_service::apply(resolver_update update) {
  for (const auto& [level, text] : update.lines) log_.about_client(level, text);
  // The first update also tells the workers where to ask for accounts.
  if (update.changes.empty() && is_started_) return conclude(update);
  publish(update.changes);
  workers_.when_confirmed([this, applied = std::move(update)]() mutable { conclude(applied); });
}

void account_service::conclude(resolver_update& update) {
  if (update.jetstream)
    engine_.set_accounts(std::move(*update.jetstream), update.jetstream_version);
  for (const accounts::account_change& each : update.changes) engine_.tokens().add(each.name);
  open_reloads_ -= update.reloads;
  if (update.reloads > 0) reload_error_ = std::move(update.reload_error);

  const accounts::account_table& table = *snapshots_.now().rules.account_table;
  std::vector<std::pair<std::function<void(account_lookup)>, account_lookup>> answers;
  std::unique_lock guard(mutex_);
  for (const accounts::account_change& each : update.changes)
    if (usable_.erase(each.name) > 0 && each.defined != nullptr)
      usable_.emplace(each.defined->logins->key, each.defined->logins);
  for (const auto& [key, error] : update.answers) {
    account_lookup found = std::unexpected(error);
    if (const auto id = table.id_of(key); id && error.empty()) {
      auto logins = table.find(*id)->logins;
      // Until the system account has a token, each login looks for one again.
      if (logins == nullptr)
        logins = logins_without_token(key);
      else
        usable_.emplace(logins->key, logins);
      found = std::move(logins);
    }
    while (auto waiter = waiting_.extract(key))
      answers.emplace_back(std::move(waiter.mapped()), found);
  }
  guard.unlock();
  for (auto& [done, result] : answers) done(std::move(result));
  resolver_->on_applied();
}

}  // namespace wirebird::agent
