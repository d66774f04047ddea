#include "dataplane/broker/subjects/subject_table.hh"

#include "dataplane/broker/copies/marks.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

namespace wirebird::broker {

subject_entry* subject_table::literal(std::string_view subject, std::uint64_t hash) const noexcept {
  return literals_.find(hash, [&](const subject_entry& entry) { return entry.text() == subject; });
}

subject_entry& subject_table::entry_for(std::string_view subject) {
  if (protocol::has_wildcard(subject)) {
    subject_entry& entry = patterns_.entry_for(subject);
    if (!entry.empty()) return entry;
    entry.hash = hash_(subject);
    all_patterns_.insert(entry.hash, entry);
    return entry;
  }
  const std::uint64_t hash = hash_of_literal(subject);
  if (subject_entry* const found = literal(subject, hash)) return *found;
  subject_entry& made = subject_entry::make(subject);
  made.hash = hash;
  literals_.insert(hash, made);
  return made;
}

subject_entry* subject_table::find_entry(std::string_view subject) const noexcept {
  return protocol::has_wildcard(subject) ? patterns_.find(subject)
                                         : literal(subject, hash_of_literal(subject));
}

queue_group* subject_table::find_group(const subject_entry& entry, std::string_view queue,
                                       std::uint64_t hash) const noexcept {
  return groups_.find(hash, [&](const queue_group& group) {
    return group.subject == &entry && group.text() == queue;
  });
}

group_policy subject_table::policy_of(const queue_group& group) const noexcept {
  using choice = group_policy::choice;
  // The server's own groups for MQTT spread stored jobs, and some end in the name of a user's
  // group.
  if (may_be_guarded(plain_subject(group.subject->text()))) return {};
  const std::string_view name = parent_queue(group.text());
  std::string_view suffix = name.substr(std::min(name.rfind('~'), name.size()));
  if (suffix == "~local") return {choice::local};
  if (suffix == "~subject") return {choice::sticky};
  if (constexpr std::string_view word = "~token"; suffix.starts_with(word)) {
    suffix.remove_prefix(word.size());
    const char* const end = suffix.data() + suffix.size();
    std::uint16_t token = 0;  // It stays 0 for a number that is too high for any subject.
    if (!suffix.empty() && suffix.front() != '0' &&
        std::from_chars(suffix.data(), end, token).ptr == end)
      return {choice::sticky, token};
  }
  const bool is_local =
      local_groups_.has_all ||
      std::binary_search(local_groups_.names.begin(), local_groups_.names.end(), name);
  return {is_local ? choice::local : choice::random};
}

bool subject_table::set_local_groups(const protocol::group_selection& next) {
  if (next == local_groups_) return false;
  local_groups_ = next;
  groups_.for_each([this](queue_group& group) { group.policy = policy_of(group); });
  return true;
}

queue_group& subject_table::group_for(subject_entry& entry, std::string_view queue) {
  const std::uint64_t hash = hash_(queue, entry.hash);
  queue_group* group = find_group(entry, queue, hash);
  if (group == nullptr) {
    group = &queue_group::make(queue);
    group->subject = &entry;
    group->hash = hash;
    group->kind = kind_of_queue(queue);
    if (!queue.empty()) group->policy = policy_of(*group);
    if (group->policy.is_sticky()) ++sticky_groups_;
    groups_.insert(hash, *group);
    entry.groups.add(*group);
  }
  group->version = ++group_changes_;
  return *group;
}

void subject_table::add(subscription& added, std::string_view subject, std::string_view queue) {
  subject_entry& entry = entry_for(subject);
  added.subject = &entry;
  if (queue.empty()) {
    entry.plain.add(added);
  } else {
    added.group = &group_for(entry, queue);
    added.group->members.add(added);
  }
  ++subscriptions_;
}

void subject_table::add_remote(subscription& added, std::string_view subject,
                               std::string_view queue) {
  added.subject = &entry_for(subject);
  added.group = &group_for(*added.subject, queue);
  added.group->remotes.add(added);
}

void subject_table::set_worker(std::string_view subject, unsigned worker, bool wants,
                               bool filtered) {
  const std::uint64_t bit = std::uint64_t{1} << worker;
  if (wants) {
    subject_entry& entry = entry_for(subject);
    entry.workers |= bit;
    entry.filtering_workers =
        filtered ? entry.filtering_workers | bit : entry.filtering_workers & ~bit;
  } else if (subject_entry* const entry = find_entry(subject)) {
    entry->workers &= ~bit;
    entry->filtering_workers &= ~bit;
    drop_if_empty(*entry);
  }
}

subject_entry* subject_table::entry_of(std::string_view subject, bool makes_one) {
  return makes_one ? &entry_for(subject) : find_entry(subject);
}

bool subject_table::set_route(subject_entry& entry, unsigned number, bool wants) {
  const bool is_change = entry.routes.contains(number) != wants;
  if (wants)
    entry.routes.add(number);
  else
    entry.routes.remove(number);
  drop_if_empty(entry);
  return is_change;
}

void subject_table::forget_peers() {
  std::vector<subject_entry*> all;
  const auto keep = [&all](subject_entry& entry) { all.push_back(&entry); };
  all_patterns_.for_each(keep);
  literals_.for_each(keep);
  for (subject_entry* const entry : all) {
    entry->workers = entry->filtering_workers = 0;
    entry->routes = {};
    drop_if_empty(*entry);
  }
}

std::uint32_t subject_table::count_clients(const subject_entry& entry) noexcept {
  return !entry.plain.empty() || entry.sets != nullptr || entry.workers != 0 ? 1 : 0;
}

std::uint32_t subject_table::count_clients(const queue_group& group) noexcept {
  std::uint32_t count = group.members.size() - group.standby;
  for (const subscription* const remote : group.remotes.items())
    if (remote->kind == subscriber_kind::worker) count += remote->weight;
  return count;
}

std::uint32_t subject_table::count_clients(std::string_view subject,
                                           std::string_view queue) const noexcept {
  if (queue.empty()) {
    const subject_entry* const entry = find_entry(subject);
    return entry == nullptr ? 0 : count_clients(*entry);
  }
  const queue_group* const group = find_group(subject, queue);
  return group == nullptr ? 0 : count_clients(*group);
}

bool subject_table::has_standby_clients(std::string_view subject,
                                        std::string_view queue) const noexcept {
  const queue_group* const group = find_group(subject, queue);
  if (group == nullptr) return false;
  return group->standby > 0 ||
         std::ranges::any_of(group->remotes.items(), [](const subscription* one) {
           return one->kind == subscriber_kind::worker && one->is_standby();
         });
}

std::uint64_t subject_table::count_routed(const subject_entry& entry) noexcept {
  return entry.routes.empty() ? 0 : 1;
}

std::uint64_t subject_table::count_routed(const queue_group& group) noexcept {
  std::uint64_t count = 0;
  for (const subscription* const remote : group.remotes.items())
    if (remote->kind == subscriber_kind::route) count += remote->weight;
  return count;
}

std::uint64_t subject_table::count_routed(std::string_view subject,
                                          std::string_view queue) const noexcept {
  if (queue.empty()) {
    const subject_entry* const entry = find_entry(subject);
    return entry == nullptr ? 0 : count_routed(*entry);
  }
  const queue_group* const group = find_group(subject, queue);
  return group == nullptr ? 0 : count_routed(*group);
}

queue_group* subject_table::find_group(std::string_view subject,
                                       std::string_view queue) const noexcept {
  const subject_entry* const entry = find_entry(subject);
  return entry == nullptr ? nullptr : find_group(*entry, queue);
}

queue_group* subject_table::find_group(const subject_entry& entry,
                                       std::string_view queue) const noexcept {
  return entry.groups.empty() ? nullptr : find_group(entry, queue, hash_(queue, entry.hash));
}

subscription* subject_table::find_remote(std::string_view subject, std::string_view queue,
                                         subscriber_kind kind, unsigned number) const noexcept {
  const queue_group* const group = find_group(subject, queue);
  if (group == nullptr) return nullptr;
  for (subscription* const remote : group->remotes.items())
    if (remote->kind == kind && remote->number == number) return remote;
  return nullptr;
}

void subject_table::leave_group(subscription& removed) {
  queue_group& group = *std::exchange(removed.group, nullptr);
  if (removed.kind == subscriber_kind::client)
    group.members.remove(removed);
  else
    group.remotes.remove(removed);
  group.version = ++group_changes_;
  if (!group.members.empty() || !group.remotes.empty()) return;
  if (group.policy.is_sticky()) --sticky_groups_;
  group.subject->groups.remove(group);
  groups_.erase(group.hash, group);
  queue_group::end(group);
}

void subject_table::remove(subscription& removed) {
  subject_entry& entry = *std::exchange(removed.subject, nullptr);
  if (removed.group != nullptr)
    leave_group(removed);
  else
    entry.plain.remove(removed);
  if (removed.kind == subscriber_kind::client) --subscriptions_;
  drop_if_empty(entry);
}

void subject_table::drop_if_empty(subject_entry& entry) {
  if (!entry.empty()) return;
  if (entry.place != nullptr) {
    all_patterns_.erase(entry.hash, entry);
    patterns_.remove(entry);
  } else {
    literals_.erase(entry.hash, entry);
    subject_entry::end(entry);
  }
}

std::size_t subject_table::match(std::string_view subject, std::uint64_t hash, match_result& result,
                                 bool with_cluster) {
  result.clear();
  std::size_t uncompared = 0;
  if (protocol::is_well_formed(subject)) {
    if (const subject_entry* const entry = literal(subject, hash)) result.add(*entry);
    uncompared = patterns_.match(subject, result);
  }
  result.finish(with_cluster);
  return uncompared;
}

}  // namespace wirebird::broker
