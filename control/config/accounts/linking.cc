#include "control/config/accounts/linking.hh"

#include "control/config/accounts/fields.hh"
#include "control/config/accounts/import_cycles.hh"
#include "dataplane/accounts/exports.hh"
#include "protocol/mapping/subject_transform.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <map>
#include <memory>
#include <tuple>
#include <unordered_map>
#include <utility>

namespace wirebird::config {

namespace {

std::string kind_name(bool is_service) {
  return is_service ? "service" : "stream";
}

bool has_star_at(std::string_view subject, std::uint32_t token_number) noexcept {
  for (const std::string_view token : protocol::tokens(subject))
    if (--token_number == 0) return token == "*";
  return false;
}

/// A subject that is exported twice is one export, which admits the importers of both entries.
void merge_export(accounts::export_rule& into, const accounts::export_rule& later) {
  if (later.importers) {
    std::vector<std::string>& names = into.importers ? *into.importers : into.importers.emplace();
    names.insert(names.end(), later.importers->begin(), later.importers->end());
  }
  if (later.importers || later.account_token_position != 0)
    into.account_token_position = later.account_token_position;
  if (later.responses != accounts::response_type::singleton) into.responses = later.responses;
  if (later.latency) into.latency = later.latency;
  into.response_threshold = later.response_threshold;
  into.allows_trace = into.allows_trace || later.allows_trace;
}

class account_linker {
 public:
  account_linker(reading& to, std::vector<written_account>& all) : to_(to), all_(all) {
    for (written_account& each : all) by_name_.emplace(each.settings.name, &each.settings);
  }

  void link() {
    for (written_account& each : all_) add_exports(each);
    for (written_account& each : all_) add_imports(each);
    if (!to_.errors.empty()) return;
    refuse_cycle(false);
    refuse_cycle(true);
  }

 private:
  using export_key = std::tuple<const accounts::account*, bool, std::string_view>;

  /// returns: null if there is no such account, which is reported.
  const accounts::account* find(const std::string& name, const position& where,
                                const std::string& purpose) {
    const auto found = by_name_.find(name);
    if (found != by_name_.end()) return found->second;
    to_.error(where, quoted(name) + " account not defined for " + purpose);
    return nullptr;
  }

  void add_exports(written_account& owner) {
    const std::size_t first_error = to_.errors.size();
    for (const written_export& one : owner.exports) add_export(owner.settings, one);
    if (!to_.ignore_errors_from(first_error,
                                "ignoring all exports of account " + quoted(owner.settings.name)))
      return;
    for (const written_export& one : owner.exports)
      exports_.erase(export_key(&owner.settings, one.is_service, one.rule.subject));
    owner.settings.stream_exports.clear();
    owner.settings.service_exports.clear();
  }

  /// Removes ignored imports from `owner.imports`, so that they are part of no cycle.
  void add_imports(written_account& owner) {
    std::erase_if(owner.imports, [&](const written_import& one) {
      const std::size_t first_error = to_.errors.size();
      add_import(owner.settings, one);
      return to_.ignore_errors_from(first_error, "ignoring this import");
    });
  }

  void add_export(accounts::account& owner, const written_export& one) {
    const accounts::export_rule& rule = one.rule;
    const std::string purpose = kind_name(one.is_service) + " export";
    if (rule.importers)
      for (const std::string& name : *rule.importers) find(name, one.where, purpose);
    const std::uint32_t token = rule.account_token_position;
    if (!protocol::is_valid_pattern(rule.subject) ||
        (token != 0 && !has_star_at(rule.subject, token)))
      return to_.error(one.where, "Error adding " + purpose + " " + quoted(rule.subject) +
                                      ": sublist: invalid subject");
    auto& rules = one.is_service ? owner.service_exports : owner.stream_exports;
    const auto [known, is_new] =
        exports_.emplace(export_key(&owner, one.is_service, rule.subject), rules.size());
    if (is_new)
      rules.push_back(rule);
    else
      merge_export(rules[known->second], rule);
    if (rule.latency) check_latency(owner, one, *rule.latency);
  }

  void check_latency(const accounts::account& owner, const written_export& one,
                     const accounts::latency_tracking& latency) {
    const std::string start =
        "Error adding service latency sampling for " + quoted(one.rule.subject);
    if (to_.error_without_system_account.empty())
      to_.error_without_system_account = placed(one.where, start + ": system account not setup");
    // Results that reach a service of the same account would be tracked again.
    const auto takes_results = [&latency](const accounts::export_rule& service) {
      return protocol::matches(service.subject, latency.subject);
    };
    const std::string context = start + " on subject " + quoted(latency.subject);
    if (!is_publish_subject(latency.subject) ||
        std::ranges::any_of(owner.service_exports, takes_results))
      to_.error(one.where, context + ": invalid publish subject");
    else if (one.rule.responses != accounts::response_type::singleton)
      to_.error(one.where, context + ": bad service response type");
  }

  void add_import(accounts::account& owner, const written_import& one) {
    const accounts::import_rule& rule = one.rule;
    const std::string purpose = kind_name(one.is_service) + " import";
    const accounts::account* const exporter = find(rule.account, one.where, purpose);
    if (exporter == nullptr) return;
    const accounts::account_exports& offered =
        indexes_.try_emplace(exporter, *exporter).first->second;
    if ((one.is_service ? offered.services : offered.streams).find(rule, owner.name) == nullptr)
      return refuse_import(to_, one, purpose + " not authorized");
    (one.is_service ? owner.service_imports : owner.stream_imports).push_back(rule);
  }

  void refuse_cycle(bool of_services) {
    std::vector<import_edge> edges;
    std::vector<const written_import*> written;
    for (const written_account& each : all_)
      for (const written_import& one : each.imports) {
        if (one.is_service != of_services) continue;
        edges.push_back({each.settings.name, &one.rule});
        written.push_back(&one);
      }
    const auto found = find_import_cycle(edges);
    if (!found) return;
    const std::size_t first_error = to_.errors.size();
    refuse_import(to_, *written[found->edge], std::string(found->reason));
    if (!to_.ignore_errors_from(first_error, "ignoring all " + kind_name(of_services) + " imports"))
      return;
    for (written_account& each : all_)
      (of_services ? each.settings.service_imports : each.settings.stream_imports).clear();
  }

  reading& to_;
  std::vector<written_account>& all_;
  std::unordered_map<std::string_view, const accounts::account*> by_name_;
  std::map<export_key, std::size_t> exports_;  ///< positions in the lists of their accounts
  std::unordered_map<const accounts::account*, accounts::account_exports> indexes_;
};

}  // namespace

accounts::account_list link_accounts(reading& to, std::vector<written_account> all) {
  // After an error, entries are missing, and the checks would report errors that do not exist.
  if (to.errors.empty()) account_linker(to, all).link();
  accounts::account_list linked;
  linked.reserve(all.size());
  for (written_account& each : all)
    linked.push_back(std::make_shared<const accounts::account>(std::move(each.settings)));
  return linked;
}

}  // namespace wirebird::config
