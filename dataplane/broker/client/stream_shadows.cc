#include "dataplane/broker/client/stream_shadows.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/client/deny_rules.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/copies/queue_kind.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {

void stream_shadows::update(subscription& original, const stream_imports& imports,
                            std::string_view subgroup, std::size_t& heap_bytes) {
  if (imports.empty() && !original.has_shadows && subgroup.empty()) return;
  std::vector<shadow> before;
  if (auto known = by_original_.extract(&original)) before = std::move(known.mapped());
  const auto queue_of = [](const subscription& one) {
    return one.group == nullptr ? std::string_view() : one.group->text();
  };
  const std::string_view subject = plain_subject(original.subject->text());
  const std::string_view queue = queue_of(original);
  std::vector<shadow> after;
  std::string key;
  std::size_t last_kept = 0;
  const auto keep_or_add = [&](const stream_source& source, std::string_view wanted,
                               std::string_view group) {
    if (source.rule != nullptr && !protocol::overlap(wanted, source.rule->local())) return;
    const std::string exported = source.rule == nullptr
                                     ? std::string(wanted)
                                     : source.rule->to_importer.sources_of(
                                           protocol::intersection(wanted, source.rule->local()));
    const auto is_same = [&](const shadow& one) {
      return one.entry != nullptr && one.source.rule == source.rule &&
             queue_of(*one.entry) == group && plain_subject(one.entry->subject->text()) == exported;
    };
    // Imports mostly keep their order, so the search begins at the shadow that was kept last.
    for (std::size_t i = 0; i < before.size(); ++i) {
      shadow& same = before[(last_kept + i) % before.size()];
      if (!is_same(same)) continue;
      last_kept += i;
      interest_.set_filtered(*same.entry, original.filtered);
      return after.push_back(std::exchange(same, {}));
    }
    // No message can have a longer subject, and a peer would close the route for such a line.
    if (exported.empty() || exported.size() + group.size() > control_line_bytes_max) return;
    subscription& new_subscription = make_shadow({&original, source.rule.get()});
    new_subscription.weight = original.weight;
    interest_.add(new_subscription, table_subject(exported, source.exporter, key), group);
    after.push_back(
        {&new_subscription, source,
         sizeof(shadow) + subscription_bytes(exported, group, new_subscription.text(), copies_)});
    heap_bytes += after.back().heap_bytes;
  };
  // The first shadow of a member has the name of its subgroup.
  if (!before.empty() && before.front().source.rule == nullptr)
    subgroup = queue_of(*before.front().entry);
  const auto join_subgroup = [&](const stream_source& source) {
    if (subgroup.empty() || subject.size() + subgroup.size() > control_line_bytes_max) return;
    keep_or_add(source, subject, subgroup);
    if (!original.filtered || original.owner->terms().may == nullptr) return;
    // These entries match only the messages that the member may have to refuse.
    for (const auth::subject_rule& rule : original.owner->terms().may->subscribe.deny)
      if (protocol::overlap(subject, rule.subject))
        keep_or_add(source, protocol::intersection(subject, rule.subject),
                    restricted_queue_of(queue));
  };
  join_subgroup({account_of(original.subject->text()), nullptr});
  for (const stream_source* const source : imports.overlapping(subject)) {
    keep_or_add(*source, subject, queue);
    join_subgroup(*source);
  }
  retire(before, heap_bytes);
  for (const shadow& each : after) share_deny_rules(interest_, *each.entry);
  original.has_shadows = !after.empty();
  if (original.has_shadows) by_original_.emplace(&original, std::move(after));
}

std::vector<subscription*> stream_shadows::of(const subscription& original) const {
  std::vector<subscription*> entries;
  if (const auto known = by_original_.find(&original); known != by_original_.end())
    for (const shadow& each : known->second) entries.push_back(each.entry);
  return entries;
}

void stream_shadows::remove(subscription& original, std::size_t& heap_bytes) {
  if (const auto known = by_original_.extract(&original)) retire(known.mapped(), heap_bytes);
  original.has_shadows = false;
}

void stream_shadows::retire(std::span<const shadow> shadows, std::size_t& heap_bytes) {
  for (const shadow& gone : shadows) {
    if (gone.entry != nullptr) interest_.retire(*gone.entry);
    heap_bytes -= gone.heap_bytes;
  }
}

}  // namespace wirebird::broker
