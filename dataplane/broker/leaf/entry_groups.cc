#include "dataplane/broker/leaf/entry_groups.hh"

#include "dataplane/broker/link/interest_tally.hh"
#include "dataplane/broker/types/topology_names.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <set>

namespace wirebird::broker {
namespace {

/// This bounds the time that the chains of one rule take.
constexpr std::size_t entry_targets_max = 256;
/// A line can carry nine digits.
constexpr std::uint64_t entry_weight_max = 999'999'999;
/// The members that a hub's message reaches without a route.
constexpr class_set entry_member_classes =
    classes(link_class::none, link_class::inner, link_class::leaf);

}  // namespace

entry_groups::entry_groups(link_session& link, const subject_table& table,
                           interest_watchers& watchers, std::string_view cluster,
                           std::uint64_t token)
    : link_(link),
      table_(table),
      watchers_(watchers),
      account_digest_(static_cast<std::uint32_t>(digest_of(cluster, link.only_account()->name))),
      token_(token) {}

void entry_groups::follow_chains(source& of) const {
  const auto add = [&of](target found) {
    if (std::ranges::contains(of.targets, found)) return;
    if (of.targets.size() < entry_targets_max)
      of.targets.push_back(std::move(found));
    else
      of.is_joint = of.has_unlisted_targets = true;
  };
  for (std::size_t next = 0; next < of.targets.size(); ++next) {
    const target from = of.targets[next];
    const account_state& account = link_.flow().tenants[from.account];
    for (const service_target& each : account.services)
      if (protocol::overlap(each.rule->local(), from.pattern))
        add({each.exporter, each.rule->subject});
    if (from.is_mapped || !account.has_mappings) continue;
    for (const protocol::subject_mapping& each : account.defined->mappings.all()) {
      if (!protocol::overlap(each.source(), from.pattern)) continue;
      of.is_joint = of.is_joint || each.is_random();
      for (const protocol::mapping_destination& to : each.destinations())
        add({from.account, to.transform.covering_pattern(), true});
    }
  }
}

entry_groups::source_map entry_groups::find_sources() const {
  const account_state& account = *link_.only_account();
  source_map found;
  for (const service_target& each : account.services)
    found[each.rule->local()].targets.push_back({each.exporter, each.rule->subject});
  if (account.has_mappings)
    for (const protocol::subject_mapping& each : account.defined->mappings.all()) {
      source& rules = found[each.source()];
      rules.is_joint = each.is_random();
      for (const protocol::mapping_destination& to : each.destinations())
        rules.targets.push_back({account.id, to.transform.covering_pattern(), true});
    }
  std::erase_if(found, [](const auto& each) { return is_server_subject(each.first); });
  std::vector<std::string_view> joint;
  for (auto& [subject, rules] : found) {
    follow_chains(rules);
    if (rules.is_joint) joint.push_back(subject);
  }
  // A message that matched both kinds of entry groups would serve a group twice.
  for (std::size_t next = 0; next < joint.size(); ++next)
    for (auto& [subject, rules] : found)
      if (!rules.is_joint && protocol::overlap(subject, joint[next])) {
        rules.is_joint = true;
        joint.push_back(subject);
      }
  return found;
}

void entry_groups::for_each_entry(std::string_view table_subject, std::string_view queue,
                                  const auto& visit) const {
  const account_id account = account_of(table_subject);
  const std::string_view pattern = plain_subject(table_subject);
  if (kind_of_queue(queue) != queue_kind::ordinary || is_server_subject(pattern)) return;
  const auto overlaps = [&](const target& one) {
    return one.account == account && protocol::overlap(one.pattern, pattern);
  };
  for (const auto& [subject, rules] : sources_)
    if (std::ranges::any_of(rules.targets, overlaps))
      visit(
          {subject, rules.is_joint ? entry_name::all_groups : entry_name::digest_of_group(queue)});
}

void entry_groups::count_members() {
  watches_.clear();
  std::set<account_id> accounts;
  for (const auto& [subject, rules] : sources_) {
    for (const target& each : rules.targets) accounts.insert(each.account);
    if (rules.has_unlisted_targets) shares_[{subject, entry_name::all_groups}].members = 1;
  }
  for (const account_id each : accounts) watches_.push_back(watchers_.watch_groups(each, *this));
  std::set<const queue_group*> groups;  // A walk may meet a group more than once.
  const auto collect = [&](const queue_group& group) {
    if (!group.text().empty() && accounts.contains(account_of(group.subject->text())))
      groups.insert(&group);
  };
  subject_walk walk{.place = {}, .in = subject_walk::part::groups};
  const auto ignore = [](const subject_entry&) {};
  while (!accounts.empty() && !table_.visit_some(walk, slots_per_step, ignore, collect)) continue;
  interest_tally tally;
  for (const queue_group* const group : groups) {
    tally.count(*group);
    if (const std::uint64_t members = tally.members(entry_member_classes, 0, 0))
      for_each_entry(group->subject->text(), group->text(),
                     [&](const share_map::key_type& key) { shares_[key].members += members; });
  }
}

void entry_groups::follow_accounts() {
  source_map found = find_sources();
  if (found == sources_) return;
  sources_ = std::move(found);
  const share_map before = std::exchange(shares_, {});
  count_members();
  announce_all();
  for (const auto& [key, gone] : before)
    if (!shares_.contains(key)) announce(key, {}, token_);
}

void entry_groups::on_share(const share_change& changed) {
  if (!contains(entry_member_classes, changed.of)) return;
  for_each_entry(changed.subject, changed.queue, [&](const share_map::key_type& key) {
    share& own = shares_[key];
    // A connection that is being replaced may have missed some changes.
    own.members = own.members - std::min(own.members, changed.before) + changed.after;
    own.has_standby =
        own.members == 0 && table_.has_standby_clients(changed.subject, changed.queue);
    announce(key, own, token_);
    if (own.members == 0 && !own.has_standby) shares_.erase(key);
  });
}

void entry_groups::announce(const share_map::key_type& key, const share& own, std::uint64_t token) {
  const std::string name = entry_name::of(account_digest_, key.second, token);
  const auto weight = static_cast<std::uint32_t>(std::min(own.members, entry_weight_max));
  link_.announce(link_.only_account()->id, {key.first, name, weight, {}, own.has_standby});
}

void entry_groups::announce_all() {
  for (const auto& [key, own] : shares_) announce(key, own, token_);
}

void entry_groups::rename(std::uint64_t token) {
  const std::uint64_t before = std::exchange(token_, token);
  for (const auto& [key, own] : shares_) {
    announce(key, own, token);
    announce(key, {}, before);
  }
}

bool entry_groups::is_own(std::string_view name) const {
  return name == entry_name::of(account_digest_, entry_name::group_in(name).value_or(0), token_);
}

}  // namespace wirebird::broker
