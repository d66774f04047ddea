// The choice in a queue group that has several subgroups (copies/subgroups.hh).
#include "dataplane/broker/choice/receiver_choice.hh"
#include "dataplane/broker/copies/subgroups.hh"

namespace wirebird::broker {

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
