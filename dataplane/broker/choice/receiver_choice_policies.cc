// The choice in local and sticky queue groups (subjects/group_policy.hh), and after refusals.
#include "dataplane/broker/choice/receiver_choice.hh"
#include "dataplane/broker/copies/marks.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/gateway.hh"

#include <utility>

namespace wirebird::broker {
namespace {

/// A push consumer has one delivery subject, so the key comes from the stored subject.
std::uint32_t key_slot(const publication& message, group_policy policy) noexcept {
  std::string_view subject = message.item.subject;
  if (message.from.names_subject)
    subject = protocol::split_ack_reply(protocol::bare_reply(message.item.reply)).subject;
  return member_ranking::slot_of(subject, policy.token);
}

}  // namespace

[[gnu::noinline]] drawn_member receiver_choice::draw_by_policy(const publication& message,
                                                               const match_result& plan,
                                                               std::size_t group_index,
                                                               member_scope scope,
                                                               const match_result* served) {
  const group_members members = members_in(plan.group(group_index), scope);
  if (members.all.empty())
    return {scope == member_scope::worker
                ? nullptr
                : link_member(message, plan.link_members(group_index), served)};
  if (members.all.size() == 1) return {members.all.front()};
  const group_policy policy = plan.policy(group_index);
  const auto member_at = [&members](std::size_t position) {
    return drawn_member{members.all[position], position};
  };
  switch (policy.kind) {
    case group_policy::choice::random: return member_at(draw_position(members));
    case group_policy::choice::local:
      return member_at(members.clients().all.empty()
                           ? draw_position(members)
                           : members.routes + draw_position(members.clients()));
    case group_policy::choice::sticky: break;
  }
  const std::uint32_t slot = key_slot(message, policy);
  // Two scopes have the same members if they have equally many.
  const std::uint64_t signature = plan.signature(group_index) * (2 * members.all.size() + 1);
  std::uint32_t& position = ranking_.first_position(signature, slot);
  if (position >= members.all.size()) [[unlikely]] {
    const bool is_clock_due = *untimed_ < 0;
    rank(members, slot);
    const auto first = ranking_.take();
    if (first) position = static_cast<std::uint32_t>(first->position);
    if (!first || is_clock_due) return {};  // Only the sliced fan-out reads the clock.
  }
  return member_at(position);
}

void receiver_choice::rank(const group_members& members, std::uint32_t slot,
                           bool prefers_own_server) {
  constexpr std::ptrdiff_t entries_per_delivery = 8;
  *untimed_ -= std::ssize(members.all) / entries_per_delivery;
  ranking_.rank(members, slot, prefers_own_server);
}

[[gnu::noinline]] bool receiver_choice::serve_by_policy(selection& at, publication& message,
                                                        destinations& to, std::size_t group_index,
                                                        member_scope scope) {
  const match_result& plan = *at.plan;
  const group_members members = members_in(plan.group(group_index), scope);
  // If another worker refused the message, it would be too late to send it to such peers.
  const bool is_final =
      members.routes > 0 && std::ranges::all_of(members.cluster(), [&](const subscription* one) {
        return takes_one_copy(*one, plan);
      });
  const auto offer = [&](subscription* one) {
    return one != nullptr && !(is_final && one->kind == subscriber_kind::worker && one->filtered) &&
           offer_to(one, at, message, to);
  };
  subscription* const first =
      at.drawn.entry != nullptr
          ? std::exchange(at.drawn, {}).entry
          : draw_by_policy(message, plan, group_index, scope, at.served()).entry;
  if (offer(first)) return true;
  const auto random_slot = [this] { return static_cast<std::uint32_t>(with_.choices.next()); };
  switch (const group_policy policy = plan.policy(group_index); policy.kind) {
    case group_policy::choice::random: rank(members, random_slot()); break;
    case group_policy::choice::local: rank(members, random_slot(), true); break;
    case group_policy::choice::sticky: rank(members, key_slot(message, policy)); break;
  }
  while (const auto next = ranking_.take())
    if (next->entry != first && offer(next->entry)) return true;
  return (scope != member_scope::worker &&
          offer(link_member(message, plan.link_members(group_index), at.served()))) ||
         serve_last_resort(at, message, to, group_index, scope);
}

[[gnu::noinline]] bool receiver_choice::may_refuse(const subscription& entry,
                                                   const publication& message) const noexcept {
  // The rules apply to the subject that such a message carries, and some events are hidden.
  const std::string_view subject = message.item.subject;
  return message.from.names_subject || may_be_guarded(subject) || subject.starts_with("$SYS.") ||
         with_.denied.covers(entry, subject);
}

bool receiver_choice::link_must_wait(const publication& message) noexcept {
  // A whole burst may go to members that refuse it. Each message then returns in a record of its
  // own, which cannot wait for room, so all of them have to fit the smallest lane.
  constexpr std::size_t refusable_bytes_max = 12 * 1024;
  constexpr std::size_t record_overhead_bytes = 192;
  const protocol::batch_item& item = message.item;
  refusable_bytes_ +=
      record_overhead_bytes + item.subject.size() + item.reply.size() + item.body_bytes;
  if (refusable_bytes_ < refusable_bytes_max) return false;
  refusable_bytes_ = 0;
  return true;
}

const subscription* receiver_choice::next_in_server(const publication& message,
                                                    const match_result& plan,
                                                    std::size_t group_index, std::uint64_t tried) {
  if (group_index == plan.groups() || !plan.policy(group_index).is_sticky()) return nullptr;
  rank(plan.group(group_index).clients(), key_slot(message, plan.policy(group_index)));
  while (const auto next = ranking_.take()) {
    const bool is_own = next->entry->kind == subscriber_kind::client;
    if ((tried >> (is_own ? worker_ : next->entry->number) & 1U) == 0)
      return is_own ? nullptr : next->entry;
  }
  return nullptr;
}

bool receiver_choice::can_pass_by_rank(const group_members& group) const noexcept {
  return !group.clients().all.empty() &&
         std::ranges::all_of(group.cluster(), [this](const subscription* one) {
           return with_.routes.state_of(one->number).has_flow;
         });
}

const subscription* receiver_choice::next_in_cluster(
    const publication& message, const match_result& plan, std::size_t group_index,
    const std::function<bool(const subscription&)>& is_eligible) {
  rank(plan.group(group_index), key_slot(message, plan.policy(group_index)));
  // The servers that rank above this one have refused the message already, unless one was silent.
  const subscription* highest = nullptr;
  bool is_below = false;
  while (const auto next = ranking_.take()) {
    if (next->entry->kind != subscriber_kind::route) {
      is_below = true;
    } else if (is_eligible(*next->entry)) {
      if (is_below) return next->entry;
      if (highest == nullptr) highest = next->entry;
    }
  }
  return highest;
}

}  // namespace wirebird::broker
