#include "control/server/engine/engine_plan.hh"

#include "control/config/rows/jetstream.hh"
#include "control/server/engine/reservations.hh"
#include "control/server/resolver/token_account.hh"

#include <algorithm>
#include <utility>

namespace wirebird::agent {

namespace {

configured_accounts as_configured(const jetstream_accounts& all) {
  const auto limit = [](std::int64_t claimed) { return std::max<std::int64_t>(claimed, -1); };
  configured_accounts made;
  for (const auto& [key, claims] : all) {
    const jwt::jetstream_limits claimed = without_tiers(claims);
    made.push_back({key,
                    {.max_memory = limit(claimed.memory_storage),
                     .max_file = limit(claimed.disk_storage),
                     .max_streams = limit(claimed.streams),
                     .max_consumers = limit(claimed.consumers),
                     .max_ack_pending = limit(claimed.max_ack_pending),
                     .memory_max_stream_bytes = limit(claimed.memory_max_stream_bytes),
                     .disk_max_stream_bytes = limit(claimed.disk_max_stream_bytes),
                     .max_bytes_required = claimed.max_bytes_required}});
  }
  return made;
}

bool is_global_only(const configured_accounts& all) {
  return all.size() == 1 && all.front().name == accounts::global_name;
}

std::string random_account_key() {
  return jwt::key_pair::generate(auth::key_role::account).public_text();
}

}  // namespace

result<> engine_plan::open(const config::options& run) {
  terms.accounts.clear();
  setup_.body.clear();
  if (operator_) return {};
  setup_.secret = terms.secret;
  // An engine with an operator needs a key as the name of its system account. Only a leaf
  // connection can rename an account, so a cluster without such a key keeps configured accounts.
  const bool has_key = auth::read_nkey(auth::key_role::account, run.system_account).has_value();
  if (!run.operators.is_on() || (!has_key && config::has_clustered_engine(run))) return {};
  const private_operator made;
  // The engine logs the URL after an error, so its path is not the secret of the links.
  const auto url = tokens_.open(
      random_account_key(), [made](const std::string& key) { return made.copy_of(key, {}, 0); });
  if (!url) return error_result("cannot serve account JWTs to the storage engine: " + url.error);
  operator_ = made;
  terms.operator_token = made.token();
  terms.resolver_url = *url;
  terms.system_key = has_key ? run.system_account : random_account_key();
  tokens_.add(terms.system_key);
  setup_.secret = made.supervisor_in(terms.system_key);
  return {};
}

bool engine_plan::update(const config::options& run) {
  const std::string old_body = setup_.body;
  const auto old_accounts = setup_.accounts;
  if (operator_)
    update_copies();
  else
    update_configured(run);
  setup_.known.erase(run.system_account);
  config::engine_configuration made = config::derive_engine_configuration(run, terms);
  setup_.body = std::move(made.body);
  setup_.link_payload = made.payload_ceiling;
  setup_.links = {terms.version, terms.link_port, terms.secret, run.system_account,
                  operator_ ? terms.system_key : run.system_account};
  const auto old_migrating = std::exchange(setup_.migrating, {});
  for (const auto& [name, account] : setup_.accounts)
    if (!account.tiers.empty() && cut_off_accounts.contains(name)) setup_.migrating.insert(name);
  if (setup_.body == old_body && setup_.accounts == old_accounts &&
      setup_.migrating == old_migrating)
    return false;
  ++setup_.serial;
  return true;
}

void engine_plan::update_configured(const config::options& run) {
  configured_accounts wanted =
      run.operators.is_on() ? as_configured(token_accounts) : config::jetstream_accounts(run);
  auto released = config::has_clustered_engine(run) ? std::nullopt
                                                    : with_storage_released(terms.accounts, wanted);
  // `$G` needs the other accounts deleted, so they first have to close their streams.
  if (is_global_only(wanted) && !terms.accounts.empty() && !is_global_only(terms.accounts) &&
      terms.version.reloads_remotes())
    released.emplace();
  is_first_step_ = released.has_value();
  terms.accounts = released.value_or(std::move(wanted));
  // The streams of a deleted account would live on, so it stays without JetStream. But `$G` has
  // JetStream only if there is no other account, and it cannot lose it.
  if (is_global_only(terms.accounts)) {
    terms.former.clear();
    setup_.accounts.clear();
  }
  for (auto& [name, account] : setup_.accounts) account = {};
  for (const auto& one : run.accounts) terms.former.insert(one->name);
  for (const auto& [name, limits] : terms.accounts) {
    terms.former.insert(name);
    setup_.accounts[name].tiers[""] = {limits.max_memory, limits.max_file, limits.max_streams,
                                       limits.max_consumers};
  }
  setup_.known = terms.former;
}

void engine_plan::update_copies() {
  for (const auto& [key, claims] : token_accounts) copied_.try_emplace(key);
  for (auto& [key, copied] : copied_) {
    const auto found = token_accounts.find(key);
    const jetstream_claims claims =
        found == token_accounts.end() ? jetstream_claims() : found->second;
    if (std::exchange(copied, claims) == claims) continue;
    account_setup& account = setup_.accounts[key];
    account = {{}, operator_->copy_of(key, claims, setup_.serial + 1)};
    for (const auto& [name, tier] : claims.tiers)
      account.tiers[name] = {tier.memory_storage, tier.disk_storage, tier.streams, tier.consumers};
    tokens_.add(key, account.token);
    setup_.known.insert(key);
  }
  for (const std::string& key : std::exchange(stored_accounts, {})) {
    tokens_.expect(key);
    setup_.known.insert(key);
  }
}

}  // namespace wirebird::agent
