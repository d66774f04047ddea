#include "control/server/engine/engine_plan.hh"

#include "control/config/rows/jetstream.hh"
#include "control/server/engine/engine_memory.hh"
#include "control/server/engine/extra_tiers.hh"
#include "control/server/engine/reservations.hh"
#include "control/server/resolver/token_account.hh"

#include <algorithm>
#include <sstream>
#include <utility>

namespace wirebird::agent {

namespace {

configured_accounts as_configured(const jetstream_accounts& all) {
  const auto limit = [](std::int64_t claimed) { return std::max<std::int64_t>(claimed, -1); };
  configured_accounts configured;
  for (const auto& [key, claims] : all) {
    const jwt::jetstream_limits claimed = without_tiers(claims);
    configured.push_back({key,
                          {.max_memory = limit(claimed.memory_storage),
                           .max_file = limit(claimed.disk_storage),
                           .max_streams = limit(claimed.streams),
                           .max_consumers = limit(claimed.consumers),
                           .max_ack_pending = limit(claimed.max_ack_pending),
                           .memory_max_stream_bytes = limit(claimed.memory_max_stream_bytes),
                           .disk_max_stream_bytes = limit(claimed.disk_max_stream_bytes),
                           .max_bytes_required = claimed.max_bytes_required}});
  }
  return configured;
}

bool is_global_only(const configured_accounts& all) {
  return all.size() == 1 && all.front().name == accounts::global_name;
}

std::string random_account_key() {
  return jwt::key_pair::generate(auth::key_role::account).public_text();
}

/// A clustered engine replays stream updates while it opens an account, and these fail in a tier
/// without storage. So a restarted engine keeps the storage of the tiers that have streams.
extra_tiers reopening_tiers(extra_tiers opening, const extra_tiers& current) {
  opening.with_storage |= current.with_storage & opening.present;
  return opening;
}

}  // namespace

result<> engine_plan::open(const config::options& run) {
  inputs.accounts.clear();
  setup_.body.clear();
  if (operator_) return {};
  inputs.former.clear();
  setup_.accounts.clear();
  setup_.secret = inputs.secret;
  // An engine with an operator needs a key as the name of its system account. Only a leaf
  // connection can rename an account, so a cluster without such a key keeps configured accounts.
  const bool has_key = auth::read_nkey(auth::key_role::account, run.system_account).has_value();
  if (!run.operators.is_on() || (!has_key && config::has_clustered_engine(run))) return {};
  const private_operator new_operator;
  // The engine logs the URL after an error, so its path is not the secret of the links.
  // nats-server takes any URL that contains MEM for the memory resolver.
  std::string path = random_account_key();
  std::ranges::replace(path, 'M', '0');
  const auto url = tokens_.open(
      path, [new_operator](const std::string& key) { return new_operator.copy_of(key, {}, 0); });
  if (!url)
    return std::unexpected("cannot serve account JWTs to the storage engine: " + url.error());
  operator_ = new_operator;
  inputs.operator_token = new_operator.token();
  inputs.resolver_url = *url;
  inputs.system_key = has_key ? run.system_account : random_account_key();
  tokens_.add(inputs.system_key);
  setup_.secret = new_operator.supervisor_in(inputs.system_key);
  return {};
}

bool engine_plan::update(const config::options& run) {
  const std::string old_body = setup_.body;
  const auto old_accounts = setup_.accounts;
  needs_update_ = false;
  if (operator_)
    update_copies(config::has_clustered_engine(run));
  else
    update_configured(run);
  setup_.known.erase(run.system_account);
  inputs.default_memory_store = default_memory_store(run);
  config::engine_configuration derived = config::derive_engine_configuration(run, inputs);
  setup_.body = std::move(derived.body);
  // The name of an unnamed server is its ID. Monitoring tools compare it with a stream's leader.
  if (run.server_name.empty()) setup_.body += "server_name: \"" + server_id + "\"\n";
  setup_.link_payload = derived.payload_ceiling;
  setup_.syncs_always = config::engine_syncs_always(run);
  setup_.links = {inputs.version, inputs.link_port, inputs.secret, run.system_account,
                  operator_ ? inputs.system_key : run.system_account};
  const auto old_migrating = std::exchange(setup_.migrating, {});
  for (const auto& [name, account] : setup_.accounts)
    if (!account.tiers.empty() && cut_off_accounts.contains(name)) setup_.migrating.insert(name);
  const bool was_leaving = std::exchange(setup_.is_leaving, is_leaving);
  if (setup_.body == old_body && setup_.accounts == old_accounts &&
      setup_.migrating == old_migrating && is_leaving == was_leaving)
    return false;
  ++setup_.serial;
  return true;
}

std::int64_t engine_plan::default_memory_store(const config::options& run) const {
  if (inputs.default_memory_store == 0) return 0;
  const std::int64_t most = machine_memory_store();
  std::int64_t reserved = 0;
  for (const config::engine_account& each :
       run.operators.is_on() ? as_configured(token_accounts) : config::jetstream_accounts(run))
    reserved += std::clamp<std::int64_t>(each.limits.max_memory, 0, most - reserved);
  return std::max(inputs.default_memory_store, reserved);
}

void engine_plan::update_configured(const config::options& run) {
  configured_accounts wanted =
      run.operators.is_on() ? as_configured(token_accounts) : config::jetstream_accounts(run);
  auto released = config::has_clustered_engine(run)
                      ? std::nullopt
                      : with_storage_released(inputs.accounts, wanted);
  // `$G` needs the other accounts deleted, so they first have to close their streams.
  if (is_global_only(wanted) && !inputs.accounts.empty() && !is_global_only(inputs.accounts) &&
      inputs.version.reloads_remotes())
    released.emplace();
  is_first_step_ = released.has_value();
  inputs.accounts = released.value_or(std::move(wanted));
  // The streams of a deleted account would live on, so it stays without JetStream. But `$G` has
  // JetStream only if there is no other account, and it cannot lose it.
  if (is_global_only(inputs.accounts)) {
    inputs.former.clear();
    setup_.accounts.clear();
  }
  for (auto& [name, account] : setup_.accounts) account = {};
  for (const auto& one : run.accounts) inputs.former.insert(one->name);
  for (const auto& [name, limits] : inputs.accounts) {
    inputs.former.insert(name);
    setup_.accounts[name].tiers[""] = {limits.max_memory, limits.max_file, limits.max_streams,
                                       limits.max_consumers};
  }
  setup_.known = inputs.former;
}

void engine_plan::update_copies(bool is_clustered) {
  for (const auto& [key, claims] : token_accounts) update_copy(key, claims, is_clustered);
  for (const auto& [key, copied] : copied_)
    if (!token_accounts.contains(key)) update_copy(key, {}, is_clustered);
  for (const std::string& key : stored_accounts)
    if (setup_.known.insert(key).second) tokens_.expect(key);
}

void engine_plan::update_copy(const std::string& key, const jetstream_claims& claims,
                              bool is_clustered) {
  if (!operator_) return;
  copied_account& copied = copied_[key];
  const account_placement place{is_clustered, stored_accounts.contains(key),
                                copied.had_extra_tiers};
  const extra_tiers opening = opening_tiers(claims, place);
  account_setup& account = setup_.accounts[key];
  if (copied.claims == claims && copied.opening == opening && copied.extra == account.extra) return;
  if (claims.owns_cluster_traffic) has_used_cluster_traffic_ = true;
  // Once the account is open, a tier that a new token removes is gone, as in nats-server.
  extra_tiers extra = copied.opening.is_opening && opening.is_opening ? copied.extra : opening;
  extra.present &= opening.present;
  extra.with_storage &= opening.present;
  copied = {claims, opening, extra, copied.had_extra_tiers || extra.present != 0};
  const std::uint64_t serial = setup_.serial + 1;
  const jetstream_claims applied = with_extra_tiers(claims, extra, place);
  if (account.tiers.empty() && !applied.tiers.empty()) tokens_.hold(key, serial);
  account = {{}, operator_->copy_of(key, applied, serial), extra};
  for (const auto& [name, tier] : applied.tiers)
    account.tiers[name] = {tier.memory_storage, tier.disk_storage, tier.streams, tier.consumers};
  // An engine fetches a token only to open the account. The keeper pushes all later copies.
  const extra_tiers fetched = reopening_tiers(opening, extra);
  tokens_.add(key, extra == fetched
                       ? account.token
                       : operator_->copy_of(key, with_extra_tiers(claims, fetched, place), serial));
  setup_.known.insert(key);
}

void engine_plan::on_tiers(const std::string& report) {
  std::string key;
  extra_tiers extra;
  std::istringstream(report) >> key >> extra.present >> extra.with_storage >> extra.is_opening;
  if (const auto found = copied_.find(key); found != copied_.end()) found->second.extra = extra;
  needs_update_ = true;
}

void engine_plan::on_engine_gone() {
  tokens_.loads().on_engine_gone();
  for (auto& [key, copied] : copied_) {
    const extra_tiers next = reopening_tiers(copied.opening, copied.extra);
    if (std::exchange(copied.extra, next) != next) needs_update_ = true;
  }
}

}  // namespace wirebird::agent
