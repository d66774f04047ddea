#include "dataplane/broker/bridge/import_targets.hh"

#include "dataplane/broker/limits.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::broker {

std::vector<import_target> import_targets::find(const account_state& origin,
                                                std::string_view subject, bool with_services) {
  std::vector<import_target> found;
  if (with_services && !origin.services.empty()) {
    std::vector<const accounts::export_rule*> way;
    follow_services(origin, std::string(subject), way, found);
  }
  if (origin.defined != nullptr && !origin.defined->stream_exports.empty())
    for (const account_id id : importers_of(origin))
      for (const stream_source& each : tenants_[id].streams)
        if (each.exporter == origin.id && protocol::matches(each.rule->subject, subject))
          found.push_back({id, std::string(mapper_.transform(each.rule->to_importer, subject)), 0});
  const auto place_of = [](const import_target& one) {
    return std::pair(one.account, std::string_view(one.subject));
  };
  std::erase_if(found, [&](const import_target& one) {
    return one.subject.empty() || place_of(one) == std::pair(origin.id, subject);
  });
  std::ranges::stable_sort(found, {}, place_of);
  found.erase(std::ranges::unique(found, {}, place_of).begin(), found.end());
  return found;
}

const std::vector<account_id>& import_targets::importers_of(const account_state& exporter) {
  const accounts::account_table& table = tenants_.table();
  importer_list& known = importers_[exporter.id];
  if (std::exchange(known.table, table.number()) == table.number()) return known.accounts;
  known.accounts.clear();
  for (account_id id = 0; id < table.size(); ++id)
    if (const auto& other = table.find(id);
        other != nullptr && std::ranges::count(other->stream_imports, exporter.name,
                                               &accounts::import_rule::account) > 0)
      known.accounts.push_back(id);
  return known.accounts;
}

void import_targets::follow_services(const account_state& importer, const std::string& subject,
                                     std::vector<const accounts::export_rule*>& way,
                                     std::vector<import_target>& found) {
  if (way.size() == import_depth_max) return;
  const match_ref plan = interest_.match(subject, importer.id);
  for (const service_target* const each : plan->services()) {
    if (found.size() >= imports_per_request_max || std::ranges::count(way, each->offer) > 0)
      continue;
    account_state& exporter = tenants_[each->exporter];
    std::string exported(mapper_.transform(each->rule->to_exporter, subject));
    if (exported.empty()) continue;
    if (const protocol::subject_mapping* const mapping = mapping_for(exporter, exported))
      exported = mapper_.apply(*mapping, exported);
    if (exported.empty()) continue;
    way.push_back(each->offer);
    found.push_back({exporter.id, exported, way.size()});
    follow_services(exporter, exported, way, found);
    way.pop_back();
  }
}

}  // namespace wirebird::broker
