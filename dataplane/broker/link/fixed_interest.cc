#include "dataplane/broker/link/fixed_interest.hh"

#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/tenants/system_imports.hh"

#include <algorithm>
#include <string_view>
#include <utility>

namespace wirebird::broker {

namespace {

/// returns: the subjects, sorted and without duplicates.
std::vector<std::string_view> fixed_subjects(const options& rules, local_accounts& tenants,
                                             const account_state& account, bool with_mappings) {
  std::vector<std::string_view> subjects;
  if (account.defined == nullptr) return subjects;
  // Responses to requests from other clusters are addressed to these, whatever their inbox.
  if (rules.gateway.is_on()) subjects = {"_GR_.>", "$GR.*.>"};
  for (const service_target& each : account.services) subjects.emplace_back(each.rule->local());
  for (const protocol::subject_mapping& each : account.defined->mappings.all())
    if (with_mappings || each.source().starts_with("$JS.")) subjects.emplace_back(each.source());
  if (tenants.has_system() && &account != &tenants.system())
    for (const system_import& each : system_imports())
      if (each.rule.local().starts_with("$SYS.") && each.rule.local() != user_info_subject)
        subjects.emplace_back(each.rule.local());
  std::ranges::sort(subjects);
  subjects.erase(std::unique(subjects.begin(), subjects.end()), subjects.end());
  return subjects;
}

}  // namespace

void fixed_interest::include_mappings() {
  if (std::exchange(has_mappings_, true)) return;
  for (auto& [account, known] : subjects_) update(account, known);
}

void fixed_interest::cover(account_id account) {
  if (peer_ == nullptr) peer_ = &linked_.add({.of = link_class::fixed});
  const auto [place, is_new] = subjects_.try_emplace(account);
  if (is_new) update(account, place->second);
}

void fixed_interest::cover_all() {
  covers_all_ = true;
  const accounts::account_table& table = tenants_.table();
  for (account_id id = 0; id < table.size(); ++id)
    if (table.find(id) != nullptr) cover(id);
}

void fixed_interest::follow_accounts() {
  const accounts::account_table& table = tenants_.table();
  if (table.is_update_of(std::exchange(table_number_, table.number()))) {
    for (const account_id id : table.changed())
      if (const auto known = subjects_.find(id); known != subjects_.end())
        update(id, known->second);
      else if (covers_all_)
        cover(id);
    return;
  }
  for (auto& [account, known] : subjects_) update(account, known);
  if (covers_all_) cover_all();
}

void fixed_interest::update(account_id account, std::vector<std::string>& known) {
  const std::vector<std::string_view> wanted =
      fixed_subjects(rules_, tenants_, tenants_[account], has_mappings_);
  if (std::ranges::equal(wanted, known)) return;
  std::string key;
  for (const std::string_view subject : wanted)
    linked_.set(*peer_, {table_subject(subject, account, key), {}, 1});
  for (const std::string_view subject : known)
    if (!std::ranges::binary_search(wanted, subject))
      linked_.set(*peer_, {table_subject(subject, account, key), {}, 0});
  known.assign(wanted.begin(), wanted.end());
}

}  // namespace wirebird::broker
