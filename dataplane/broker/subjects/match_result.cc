#include "dataplane/broker/subjects/match_result.hh"

#include "dataplane/base/random.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/subjects/link_peer.hh"
#include "dataplane/broker/types/topology_names.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// Calls `visit(name, groups)` for each run of groups with the same name.
template <typename Visitor>
void for_each_queue_name(std::span<queue_group* const> sorted, const Visitor& visit) {
  while (!sorted.empty()) {
    const std::string_view name = sorted.front()->text();
    std::size_t count = 1;
    while (count < sorted.size() && sorted[count]->text() == name) ++count;
    visit(name, sorted.first(count));
    sorted = sorted.subspan(count);
  }
}

bool is_engine_entry(const subscription* one) noexcept {
  return peer_of(*one).of == link_class::inner;
}

}  // namespace

void match_result::clear() noexcept {
  targets_.clear();
  group_ends_.clear();
  found_groups_.clear();
  services_.clear();
  plain_ = 0;
  workers_ = 0;
  sure_workers_ = 0;
  remote_width_ = 0;
  groups_ = 0;
  routes_ = {};
  is_literal_ = is_direct_ = has_entry_groups_ = false;
  links_.clear();
  link_members_.clear();
  if (!std::exchange(has_sets_, false)) return;
  sets_.clear();
  readers_ = 0;
}

void match_result::add(const subject_entry& matching) {
  const auto plain = matching.plain.items();
  targets_.insert(targets_.end(), plain.begin(), plain.end());
  if (matching.sets != nullptr) [[unlikely]]
    add_sets(*matching.sets);
  workers_ |= matching.workers;
  sure_workers_ |= matching.workers & ~matching.filtering_workers;
  if (matching.remote_width_log != 0) remote_width_ += std::size_t{1} << matching.remote_width_log;
  routes_.add(matching.routes);
  const auto groups = matching.groups.items();
  found_groups_.insert(found_groups_.end(), groups.begin(), groups.end());
}

[[gnu::noinline]] void match_result::add_sets(reader_set& first) {
  has_sets_ = true;
  for (reader_set* set = &first; set != nullptr; set = set->next()) {
    sets_.push_back(set->share());
    readers_ += set->members().size();
  }
}

match_ref match_result::without_sets() const {
  match_ref copy = home_->take();
  copy->targets_ = targets_;
  copy->plain_ = plain_;
  copy->groups_ = groups_;
  copy->has_servers_ = has_servers_;
  copy->is_literal_ = is_literal_;
  copy->crosses_accounts_ = crosses_accounts_;
  copy->has_responses_ = has_responses_;
  copy->has_entry_groups_ = has_entry_groups_;
  copy->account_ = account_;
  copy->workers_ = workers_;
  copy->routes_.add(routes_);
  copy->group_ends_ = group_ends_;
  copy->sure_workers_ = sure_workers_;
  copy->remote_width_ = remote_width_;
  copy->services_ = services_;
  copy->links_ = links_;
  copy->link_members_ = link_members_;
  return copy;
}

void match_result::list(const reader_set& set) {
  const auto members = set.members();
  targets_.insert(targets_.begin() + plain_, members.begin(), members.end());
  plain_ += static_cast<std::uint32_t>(members.size());
  for (group_end& each : group_ends_) each.end += members.size();
}

match_ref match_result::with_readers() {
  if (!has_sets_) return match_ref(*this);
  match_ref copy = without_sets();
  for (const auto& each : sets_) copy->list(*each);
  return copy;
}

void match_result::finish(bool with_cluster) {
  if (!with_cluster) routes_ = {};
  plain_ = static_cast<std::uint32_t>(targets_.size());
  has_servers_ = !routes_.empty();
  if (found_groups_.empty()) return;
  // Groups with equal names must stand side by side; their order does not matter.
  if (found_groups_.size() > 1)
    std::sort(found_groups_.begin(), found_groups_.end(),
              [](const queue_group* a, const queue_group* b) { return a->text() < b->text(); });
  bool has_subgroups = false;
  for_each_queue_name(found_groups_, [&](std::string_view name, auto of_one_name) {
    if (entry_name::is_one(name)) has_entry_groups_ = true;
    if (name.empty())
      add_links(of_one_name, with_cluster);
    else if (of_one_name.front()->kind != queue_kind::ordinary)
      has_subgroups = true;
    else
      add_groups(of_one_name, with_cluster);
  });
  groups_ = static_cast<std::uint32_t>(group_ends_.size());
  if (has_subgroups) add_subgroups(with_cluster);
}

[[gnu::noinline]] void match_result::add_subgroups(bool with_cluster) {
  // The index groups() stands for "no such group", so an empty group takes that place.
  group_end& gap = group_ends_.emplace_back();
  gap.end = targets_.size();
  gap.links_end = gap.standby_end = static_cast<std::uint32_t>(link_members_.size());
  for_each_queue_name(found_groups_, [&](std::string_view name, auto of_one_name) {
    const queue_kind kind = of_one_name.front()->kind;
    if (kind == queue_kind::ordinary) return;
    const auto index = static_cast<std::uint32_t>(group_ends_.size());
    add_groups(of_one_name, with_cluster);
    // The subgroups of one group are neighbours, because their names begin alike.
    group_end& parent = group_ends_[index_of(parent_queue(name))];
    subgroup_range& range = parent.subgroups;
    if (range.begin == 0) range.begin = index;
    range.end = static_cast<std::uint32_t>(group_ends_.size());
    if (kind == queue_kind::restricted && range.end > index) range.restricted = index;
    if (range.has_several()) parent.is_ordinary = false;
  });
}

void match_result::add_holder(const crossing::interest_holder& holder, subscription* stand_in,
                              bool with_cluster) {
  const link_class of{holder.of};
  if (of == link_class::none) {
    const std::uint64_t worker = std::uint64_t{1} << holder.worker;
    workers_ |= worker;
    if (!holder.filtered) sure_workers_ |= worker;
  } else if (of != link_class::route) {
    const auto number_of = [](const subscription* one) { return peer_of(*one).number; };
    const auto at = std::ranges::lower_bound(links_, holder.number, {}, number_of);
    if (at == links_.end() || number_of(*at) != holder.number) links_.insert(at, stand_in);
    has_servers_ = true;
  } else if (with_cluster) {
    routes_.add(static_cast<unsigned>(holder.number));
    has_servers_ = true;
  }
}

void match_result::set_account(account_id account, std::uint64_t own_worker) noexcept {
  account_ = account;
  has_responses_ = crosses_accounts_ = (workers_ & own_worker) != 0;
  workers_ &= ~own_worker;
  sure_workers_ &= ~own_worker;
}

void match_result::add_service(const service_target& service) {
  services_.push_back(&service);
  crosses_accounts_ = true;
}

void match_result::set_literal(bool may_be_reserved) noexcept {
  is_literal_ = true;
  const auto takes_text = [](const subscription* one) { return peer_of(*one).takes_text; };
  // Only the sliced fan-out draws between the storage engine and the other members.
  const auto is_direct_group = [&] {
    return !has_entry_groups_ && first_group_name().size() <= UINT8_MAX &&
           !subgroups(0).has_several() &&
           (group_ends_.front().weight > 0
                ? std::ranges::none_of(link_members(0), is_engine_entry)
                : !has_servers_ && std::ranges::all_of(link_members(0), takes_text));
  };
  is_direct_ = !may_be_reserved && !crosses_accounts_ && !has_sets_ && fan_out() > 0 &&
               steps() + links_.size() <= narrow_steps && std::ranges::all_of(links_, takes_text) &&
               workers_ == sure_workers_ && remote_width_ == 0 &&
               (groups_ == 0 || (groups_ == 1 && is_direct_group()));
  plain_peers_ = static_cast<std::uint16_t>(fan_out() - steps());
}

void match_result::add_links(std::span<queue_group* const> unnamed, bool with_cluster) {
  for (const queue_group* const group : unnamed) {
    for (subscription* const entry : group->remotes.items()) {
      const link_peer& peer = peer_of(*entry);
      const bool is_routed = peer.of == link_class::routed_leaf;
      if (peer.of == link_class::fixed || (is_routed && !with_cluster)) continue;
      has_servers_ = true;
      if (is_routed)
        routes_.add(peer.route);
      else
        links_.push_back(entry);
    }
  }
  const auto number_of = [](const subscription* one) { return peer_of(*one).number; };
  std::ranges::sort(links_, {}, number_of);
}

bool match_result::has_plain(const link_peer& peer) const noexcept {
  if (peer.of == link_class::routed_leaf) return routes_.contains(peer.route);
  return std::ranges::any_of(links_,
                             [&](const subscription* one) { return &peer_of(*one) == &peer; });
}

void match_result::add_link_members(std::span<queue_group* const> of_one_name, bool with_cluster) {
  for (const queue_group* const group : of_one_name) {
    for (subscription* const entry : group->remotes.items()) {
      if (entry->kind != subscriber_kind::link) continue;
      const link_peer& peer = peer_of(*entry);
      if (peer.of == link_class::routed_leaf && !with_cluster) continue;
      link_members_.push_back(entry);
    }
  }
}

[[gnu::noinline]] void match_result::move_standby(group_end& group, std::size_t begin) {
  std::size_t kept = begin;
  for (subscription* const one : std::span(targets_).subspan(begin)) {
    if (!one->is_standby()) {
      targets_[kept++] = one;
      continue;
    }
    link_members_.push_back(one);
    if (one->kind != subscriber_kind::client) --group.remotes;
    if (one->kind == subscriber_kind::route) --group.routes;
  }
  targets_.resize(kept);
}

void match_result::add_groups(std::span<queue_group* const> of_one_name, bool with_cluster) {
  group_end made;
  const std::size_t begin = targets_.size();
  bool has_standby = false;
  const auto add_remotes = [&](bool of_workers) {
    for (const queue_group* const group : of_one_name)
      for (subscription* const remote : group->remotes.items()) {
        if ((remote->kind == subscriber_kind::worker) != of_workers ||
            remote->kind == subscriber_kind::link)
          continue;
        targets_.push_back(remote);
        ++made.remotes;
        made.weight += remote->weight;
        has_standby = has_standby || remote->is_standby();
      }
  };
  if (with_cluster) add_remotes(false);
  made.routes = made.remotes;
  made.route_weight = made.weight;
  add_remotes(true);
  for (const queue_group* const group : of_one_name) {
    const auto members = group->members.items();
    targets_.insert(targets_.end(), members.begin(), members.end());
    made.weight += members.size() - group->standby;
    has_standby = has_standby || group->standby > 0;
  }
  const std::size_t links_begin = link_members_.size();
  add_link_members(of_one_name, with_cluster);
  made.links_end = static_cast<std::uint32_t>(link_members_.size());
  if (has_standby) move_standby(made, begin);
  made.standby_end = static_cast<std::uint32_t>(link_members_.size());
  if (made.weight == 0 && made.standby_end == links_begin) return;
  made.end = targets_.size();
  made.name = of_one_name.front()->text();
  made.random_entries = static_cast<std::uint32_t>(made.end - begin);
  group_ends_.push_back(made);
  if (!of_one_name.front()->policy.is_random()) set_policy(of_one_name);
}

[[gnu::noinline]] void match_result::set_policy(
    std::span<queue_group* const> of_one_name) noexcept {
  if (std::ranges::any_of(link_members(group_ends_.size() - 1), is_engine_entry)) return;
  group_end& last = group_ends_.back();
  last.policy = of_one_name.front()->policy;
  last.is_ordinary = false;
  last.random_entries = 0;
  last.signature = last.routes;
  for (const queue_group* const each : of_one_name)
    last.signature =
        random(last.signature ^ each->hash ^ std::uint64_t{each->version} << 32U).next();
}

std::span<subscription* const> match_result::link_members(std::size_t index) const noexcept {
  const std::size_t begin = index == 0 ? 0 : group_ends_[index - 1].standby_end;
  return std::span(link_members_).subspan(begin, group_ends_[index].links_end - begin);
}

std::span<subscription* const> match_result::link_members_named(
    std::string_view name) const noexcept {
  const std::size_t index = link_members_.empty() ? groups() : index_of(name);
  return index == groups() ? std::span<subscription* const>() : link_members(index);
}

std::span<subscription* const> match_result::standby(std::size_t index) const noexcept {
  if (index == groups()) return {};
  const group_end& at = group_ends_[index];
  return std::span(link_members_).subspan(at.links_end, at.standby_end - at.links_end);
}

group_members match_result::group_named(std::string_view name) const noexcept {
  const std::size_t index = index_of(name);
  return index == groups() ? group_members{} : group(index);
}

std::size_t match_result::search_group(std::string_view name) const noexcept {
  const std::span<const group_end> all(group_ends_);
  const auto sorted =
      kind_of_queue(name) == queue_kind::ordinary ? all.first(groups_) : all.subspan(groups_);
  const auto found = std::ranges::lower_bound(sorted, name, {}, &group_end::name);
  if (found == sorted.end() || found->name != name) return groups();
  return static_cast<std::size_t>(&*found - all.data());
}

[[gnu::noinline]] void match_result::trim() {
  // Without exceptions, shrink_to_fit() does nothing.
  if (targets_.capacity() > 2 * targets_.size()) std::vector(targets_).swap(targets_);
  if (group_ends_.capacity() > 2 * group_ends_.size()) std::vector(group_ends_).swap(group_ends_);
  for (std::vector<subscription*>* const list : {&links_, &link_members_})
    if (list->capacity() > 2 * list->size()) std::vector(*list).swap(*list);
  found_groups_ = {};
}

match_ref match_pool::take() {
  std::unique_ptr<match_result> taken;
  if (idle_.empty()) {
    taken = std::make_unique<match_result>();
    taken->home_ = this;
  } else {
    taken = std::move(idle_.back());
    idle_.pop_back();
    taken->clear();
  }
  return match_ref(*taken.release());
}

void match_pool::give_back(match_result& returned) noexcept {
  std::unique_ptr<match_result> owned(&returned);
  if (idle_.size() >= idle_max ||
      owned->targets_.capacity() + owned->links_.capacity() + owned->link_members_.capacity() >
          idle_targets_max)
    return;
  idle_.push_back(std::move(owned));
}

}  // namespace wirebird::broker
