// The choice in a queue group that several shared subscriptions of MQTT use. A message goes either
// to one member of each subgroup (protocol/mqtt/subgroups.hh), or to one outsider. That is a member
// without a subgroup: a NATS client, or any client of a nats-server.
#include "dataplane/broker/choice/receiver_choice.hh"

namespace wirebird::broker {
namespace {

/// Whether both entries stand for the subscribers of one subject at the same worker or server.
bool is_same_place(const subscription& one, const subscription& other) noexcept {
  if (one.kind != other.kind || one.subject != other.subject) return false;
  return one.kind == subscriber_kind::link ? &peer_of(one) == &peer_of(other)
                                           : one.number == other.number;
}

/// returns: how many of the members for which the entry stands are outsiders.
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

/// returns: null if there is no outsider.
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

/// Whether every member of every subgroup may refuse the message, because its permissions deny the
/// topic, or because the topic begins with `$` and its filter with a wildcard.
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

}  // namespace

/// A message from a link cannot go everywhere. For example, it passes from no route to another.
bool receiver_choice::reaches_subgroups(const selection& at, const publication& message,
                                        const subgroup_range& subgroups, member_scope scope) {
  if (scope == member_scope::worker) return false;
  if (message.from.link == nullptr) return true;
  const match_result& plan = *at.plan;
  for (std::size_t index = subgroups.begin; index < subgroups.end; ++index)
    if (index != subgroups.restricted &&
        ((members_in(plan.group(index), scope).all.empty() &&
          link_member(message, plan.link_members(index), at.served()) == nullptr) ||
         (scope == member_scope::server && subgroups.restricted != 0 &&
          plan.group(index).routes > 0)))
      return false;
  return true;
}

[[gnu::noinline]] bool receiver_choice::serve_subgroups(selection& at, publication& message,
                                                        destinations& to, std::size_t group_index,
                                                        member_scope scope) {
  const match_result& plan = *at.plan;
  const subgroup_range subgroups = plan.subgroups(group_index);
  const auto members = members_in(plan.group(group_index), scope).all;
  const publisher_ref& from = message.from;
  // A worker or a server that knows the subgroups names their queue group only for an outsider.
  const bool is_for_outsider =
      scope == member_scope::worker ||
      (at.has_named_groups && from.here != nullptr && from.here->terms().is_wirebird);
  // An outsider has to get what all subgroups refuse, but other workers do not report a refusal.
  const bool needs_outsider = may_all_refuse(message, plan, subgroups);
  subscription* outsider = is_for_outsider || needs_outsider
                               ? draw_outsider(members, plan, subgroups, with_.choices)
                               : nullptr;
  if (outsider == nullptr && needs_outsider && scope != member_scope::worker)
    if (subscription* const far =
            draw_outsider(plan.link_members(group_index), plan, subgroups, with_.choices))
      outsider = link_member(message, {&far, 1}, at.served());
  if (outsider == nullptr) {
    // The policy of the group applies only within each subgroup.
    subscription* const drawn =
        members.empty() ? draw(message, plan, group_index, scope, at.served()).entry
                        : members[draw_position(members_in(plan.group(group_index), scope))];
    const std::uint32_t count = drawn == nullptr ? 0 : outsiders_at(*drawn, plan, subgroups);
    if (count > 0 && (is_for_outsider || with_.choices.below(std::max(drawn->weight, 1U)) < count))
      outsider = drawn;
  }
  if (offer_to(outsider, at, message, to)) return true;
  if (needs_outsider && outsider != nullptr) return false;
  if (!reaches_subgroups(at, message, subgroups, scope)) return false;
  bool is_served = false;
  for (std::size_t index = subgroups.begin; index < subgroups.end; ++index)
    if (index != subgroups.restricted && serve_group(at, message, to, index, scope))
      is_served = true;
  return is_served;
}

}  // namespace wirebird::broker
