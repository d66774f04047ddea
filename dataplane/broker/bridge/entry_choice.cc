#include "dataplane/broker/bridge/entry_choice.hh"

#include "dataplane/broker/message/reach.hh"
#include "dataplane/broker/types/topology_names.hh"
#include "protocol/route/arguments.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

bool is_behind_leaf(const subscription* one) noexcept {
  return !one->retired &&
         contains(classes(link_class::leaf, link_class::routed_leaf), peer_of(*one).of);
}

bool line_has_name(std::string_view queues, std::string_view wanted) noexcept {
  for (const std::string_view name : protocol::queue_names(queues))
    if (name == wanted) return true;
  return false;
}

bool has_reachable_member(const publication& message, const match_result& plan,
                          std::size_t group_index) noexcept {
  return std::ranges::any_of(plan.link_members(group_index), [&](const subscription* one) {
    return !one->retired && may_reach(peer_of(*one), message);
  });
}

/// returns: the entry group that has replaced this unknown one; empty if there is none.
std::string_view successor_of(std::string_view name, const publication& message,
                              const match_result& plan, std::string_view queues) noexcept {
  for (std::size_t index = 0; index < plan.groups(); ++index)
    if (const std::string_view other = plan.group_name(index);
        entry_name::is_one(other) && entry_name::stem_of(other) == entry_name::stem_of(name) &&
        (passes_in(queues) > 0 || has_reachable_member(message, plan, index)) &&
        !line_has_name(queues, other))
      return other;
  return {};
}

}  // namespace

bool entry_choice::is_own(std::string_view name, const match_result& plan) noexcept {
  return entry_name::is_one(name) &&
         std::ranges::none_of(plan.link_members_named(name), is_behind_leaf);
}

void entry_choice::append(std::string& names, std::string_view name) const {
  if (names.empty() && is_passed_on_) names.append(name);
  names.append(names.empty() ? "" : " ").append(name);
}

void entry_choice::read(std::string_view queues, const match_result& plan) {
  is_passed_on_ = passes_in(queues) > 0;
  groups_.clear();
  others_.clear();
  for (const std::string_view name : protocol::queue_names(queues)) {
    if (!is_own(name, plan))
      others_.append(others_.empty() ? "" : " ").append(name);
    else if (const auto digest = entry_name::group_in(name))
      groups_.push_back(*digest);
  }
  std::ranges::sort(groups_);
  if (is_passed_on_ && !others_.empty() && passes_in(others_) == 0)
    others_ = others_.substr(0, others_.find(' ')) + " " + others_;
}

bool entry_choice::serves(const match_result& plan, std::size_t group_index) const {
  const bool is_named =
      !groups_.empty() && (groups_.front() == entry_name::all_groups ||
                           std::ranges::binary_search(
                               groups_, entry_name::digest_of_group(plan.group_name(group_index))));
  if (!is_named && (is_passed_on_ || !routes_.has_older_peers())) return false;
  bool is_here = false;
  bool is_at_peer = false;  // at one that announces entry groups
  for (const auto entries :
       {plan.group(group_index).all, plan.link_members(group_index), plan.standby(group_index)})
    for (const subscription* const one : entries) {
      if (one->retired) continue;
      const link_peer* const peer = one->kind == subscriber_kind::link ? &peer_of(*one) : nullptr;
      if (one->kind == subscriber_kind::route ||
          (peer != nullptr && peer->of == link_class::routed_leaf))
        is_at_peer = is_at_peer ||
                     routes_.state_of(peer == nullptr ? one->number : peer->route).knows_topology;
      else
        is_here = is_here || peer == nullptr || contains(receivers_of(link_class::hub), peer->of);
    }
  // A member may just have moved here from an older server, before the hub has learnt of that.
  return is_named ? is_here || is_at_peer : is_here && !is_at_peer;
}

std::optional<std::string_view> entry_choice::groups_in(const publication& message,
                                                        const match_result& plan,
                                                        bool with_others) {
  chosen_.clear();
  if (is_server_subject(message.item.subject))
    return is_passed_on_ ? std::optional<std::string_view>(chosen_) : std::nullopt;
  for (std::size_t index = 0; index < plan.groups(); ++index)
    if (serves(plan, index) || (with_others && line_has_name(others_, plan.group_name(index))))
      append(chosen_, plan.group_name(index));
  return chosen_;
}

[[gnu::noinline]] std::string_view with_entry_groups(const publication& message,
                                                     const match_result& plan,
                                                     std::string_view queues, std::string& buffer) {
  buffer.clear();
  const auto add = [&buffer](std::string_view name) {
    buffer.append(buffer.empty() ? "" : " ").append(name);
  };
  const link_source* const source = message.from.link;
  if (source != nullptr && source->knows_topology()) {
    for (const std::string_view name : protocol::queue_names(queues)) {
      const bool is_outdated = entry_name::is_one(name) && plan.index_of(name) == plan.groups();
      const std::string_view next = is_outdated ? successor_of(name, message, plan, queues) : "";
      add(next.empty() ? name : next);
    }
    return buffer;
  }
  if (passes_in(queues) > 0) return queues;
  buffer = queues;
  for (std::size_t index = 0; index < plan.groups(); ++index)
    if (const std::string_view name = plan.group_name(index);
        entry_name::is_one(name) && has_reachable_member(message, plan, index) &&
        !line_has_name(queues, name))
      add(name);
  return buffer;
}

}  // namespace wirebird::broker
