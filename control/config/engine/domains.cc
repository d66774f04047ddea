#include "control/config/engine/domains.hh"

#include "control/config/engine/derivation.hh"
#include "control/config/rows/jetstream.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::config {

namespace {

/// Whether an account without JetStream imports plain API calls or writes to buckets, and has no
/// other use for the subjects of this server's domain. nats-server maps the domain in every
/// account, which would take these subjects away from the account's own imports, exports and
/// mappings.
bool imports_api_of_domain(const accounts::account& account, const jetstream_options& jetstream) {
  if (!jetstream.is_on || jetstream.domain.empty()) return false;
  if (std::ranges::any_of(jetstream.default_domains,
                          [&account](const auto& each) { return each.first == account.name; }))
    return false;
  const std::string prefix = "$JS." + jetstream.domain + ".API.";
  const std::string named = prefix + ">";
  for (const protocol::subject_mapping& each : account.mappings.all())
    if (protocol::overlap(each.source(), named)) return false;
  for (const accounts::export_rule& each : account.service_exports)
    if (each.subject.starts_with(prefix)) return false;
  bool imports_api = false;
  for (const accounts::import_rule& each : account.service_imports) {
    if (protocol::overlap(each.local(), named)) return false;
    for (const std::string_view root : {"$JS.API.", "$KV.", "$OBJ."})
      imports_api = imports_api || each.local().starts_with(root);
  }
  return imports_api;
}

}  // namespace

void add_domain_mappings(accounts::account& account, const jetstream_options& jetstream,
                         bool enables_jetstream) {
  const bool has_api = enables_jetstream ? jetstream.is_on || !jetstream.domain.empty()
                                         : imports_api_of_domain(account, jetstream);
  std::string domain = has_api ? jetstream.domain : "";
  for (const auto& [name, usual] : jetstream.default_domains)
    if (!has_api && name == account.name) domain = usual;
  if (domain.empty()) return;
  if (has_api && !enables_jetstream) account.imported_api_prefix = "$JS." + domain + ".API.";
  std::vector<protocol::subject_mapping> all;
  for (const std::string_view part : {"INFO", "STREAM.>", "CONSUMER.>", "DIRECT.>", "META.>",
                                      "SERVER.>", "ACCOUNT.>", "$KV.>", "$OBJ.>"}) {
    const std::string named = "$JS." + domain + ".API." + std::string(part);
    const std::string plain = (part.starts_with('$') ? "" : "$JS.API.") + std::string(part);
    protocol::subject_mapping& added = all.emplace_back(has_api ? named : plain);
    if (!added.add(has_api ? plain : named, 100, "").empty()) all.pop_back();
  }
  all.insert(all.end(), account.mappings.all().begin(), account.mappings.all().end());
  account.mappings = protocol::subject_mappings(std::move(all));
}

bool maps_system_domain(const options& run) noexcept {
  return run.jetstream.is_on && !run.jetstream.domain.empty() && has_clustered_engine(run);
}

void add_system_domain_mapping(accounts::account& account, const std::string& domain) {
  std::vector<protocol::subject_mapping> all;
  if (!all.emplace_back("$JS." + domain + ".API.>").add("$JS.API.>", 100, "").empty()) return;
  all.insert(all.end(), account.mappings.all().begin(), account.mappings.all().end());
  account.mappings = protocol::subject_mappings(std::move(all));
}

accounts::account_list with_jetstream_rules(const options& run) {
  accounts::account_list all = run.accounts;
  if (std::ranges::none_of(all, [](const auto& one) { return one->name == accounts::global_name; }))
    all.insert(all.begin(), std::make_shared<const accounts::account>(
                                accounts::account{.name = std::string(accounts::global_name)}));
  std::set<std::string> enabled;
  for (const engine_account& one : jetstream_accounts(run)) enabled.insert(one.name);
  // `$G` has JetStream by default only where this server or its cluster can store streams.
  if (!run.jetstream.is_on && !has_clustered_engine(run))
    enabled.erase(std::string(accounts::global_name));
  for (auto& one : all) {
    if (!enabled.contains(one->name) && run.jetstream.default_domains.empty() &&
        !imports_api_of_domain(*one, run.jetstream))
      continue;
    accounts::account changed = *one;
    changed.has_jetstream = enabled.contains(one->name);
    add_domain_mappings(changed, run.jetstream, changed.has_jetstream);
    one = std::make_shared<const accounts::account>(std::move(changed));
  }
  if (!maps_system_domain(run)) return all;
  const auto defined = std::ranges::find_if(
      all, [&run](const auto& one) { return one->name == run.system_account; });
  auto system = std::make_shared<accounts::account>(
      defined == all.end() ? accounts::account{.name = run.system_account} : **defined);
  add_system_domain_mapping(*system, run.jetstream.domain);
  (defined == all.end() ? all.emplace_back() : *defined) = std::move(system);
  return all;
}

}  // namespace wirebird::config
