#include "dataplane/broker/copies/subgroups.hh"

#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/link_peer.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// Whether both entries stand for the subscribers of one subject at the same worker or server.
bool is_same_place(const subscription& one, const subscription& other) noexcept {
  if (one.kind != other.kind || one.subject != other.subject) return false;
  return one.kind == subscriber_kind::link ? &peer_of(one) == &peer_of(other)
                                           : one.number == other.number;
}

}  // namespace

std::uint32_t outsiders_at(const subscription& entry, const match_result& plan,
                           const subgroup_range& subgroups) noexcept {
  if (entry.retired) return 0;
  if (entry.kind == subscriber_kind::client) return entry.owner->terms().is_mqtt ? 0 : 1;
  std::uint32_t count = entry.weight;
  for (std::size_t index = subgroups.begin; index < subgroups.end; ++index) {
    const group_members members = plan.group(index);
    for (const auto entries : {members.remote(), plan.link_members(index)})
      for (const subscription* const one : entries)
        if (index != subgroups.restricted && !one->retired && is_same_place(entry, *one))
          count -= std::min(count, one->weight);
  }
  return count;
}

subscription* draw_outsider(std::span<subscription* const> entries, const match_result& plan,
                            const subgroup_range& subgroups, random& choices) noexcept {
  std::uint64_t total = 0;
  subscription* chosen = nullptr;
  for (subscription* const one : entries) {
    const std::uint32_t count = outsiders_at(*one, plan, subgroups);
    total += count;
    if (count > 0 && choices.below(total) < count) chosen = one;
  }
  return chosen;
}

bool may_all_refuse(const publication& message, const match_result& plan,
                    const subgroup_range& subgroups) noexcept {
  const bool is_reserved = message.item.subject.starts_with('$');
  if (!is_reserved && subgroups.restricted == 0) return false;
  std::uint64_t members = 0;
  std::uint64_t denied = 0;
  for (std::size_t index = subgroups.begin; index < subgroups.end; ++index)
    for (const auto entries : {plan.group(index).all, plan.link_members(index)})
      for (const subscription* const one : entries) {
        if (one->retired) continue;
        if (index == subgroups.restricted)
          denied += one->weight;
        else if (!is_reserved || plain_subject(one->subject->text()).find_first_of("*>") != 0)
          members += one->weight;
      }
  return members <= denied;
}

void update_subgroups(const queue_group& parent, const std::map<std::uint64_t, bool>& changes,
                      subscriptions& interest, link_interest& linked) {
  for (const queue_group* const group : parent.subject->groups.items()) {
    if (group == &parent || parent_queue(group->text()) != parent.text()) continue;
    for (subscription* const one : group->members.items())
      if (const auto found = changes.find(one->owner->id()); found != changes.end())
        interest.set_standby(*one, found->second);
    for (subscription* const entry : group->remotes.items())
      if (entry->kind == subscriber_kind::link && peer_of(*entry).is_here)
        if (const auto found = changes.find(peer_of(*entry).link); found != changes.end())
          linked.set_standby(*entry, found->second);
  }
}

}  // namespace wirebird::broker
