#pragma once

#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/reader_set.hh"
#include "dataplane/broker/subjects/shared_interest.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "protocol/short_text.hh"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class match_ref;
struct link_peer;
struct service_target;

/// The members of one queue group: first entries that stand for members in the rest of the cluster,
/// then entries that stand for clients of other workers, then clients of this worker.
struct group_members {
  std::span<subscription* const> all{};
  std::size_t remotes = 0;         ///< entries that stand for others, those of the cluster included
  std::uint64_t weight = 0;        ///< all members
  std::size_t routes = 0;          ///< entries that stand for the rest of the cluster
  std::uint64_t route_weight = 0;  ///< their members

  [[nodiscard]] std::span<subscription* const> local() const noexcept {
    return all.subspan(remotes);
  }
  /// returns: the group with only the clients of this worker.
  [[nodiscard]] group_members own_clients() const noexcept { return {local(), 0, local().size()}; }
  [[nodiscard]] std::span<subscription* const> remote() const noexcept {
    return all.first(remotes);
  }
  [[nodiscard]] std::span<subscription* const> cluster() const noexcept {
    return all.first(routes);
  }
  /// returns: the group without members in the rest of the cluster.
  [[nodiscard]] group_members clients() const noexcept {
    return {all.subspan(routes), remotes - routes, weight - route_weight};
  }
};

/// The indexes of the subgroups of one queue group (copies/subgroups.hh).
struct subgroup_range {
  std::uint32_t begin = 0;
  std::uint32_t end = 0;
  /// The index in this range that is no subgroup, but has the members whose permissions may deny
  /// the message; 0 if there are none.
  std::uint32_t restricted = 0;

  /// A single subgroup needs no treatment, because its queue group serves it.
  [[nodiscard]] bool has_several() const noexcept {
    return end - begin > (restricted == 0 ? 1U : 2U);
  }
};

/// The plan for the messages to a subject. It lists the matching subscriptions: plain ones, then
/// queue groups, merged by name over all matching patterns. The pointers stay valid while a fan-out
/// holds the list; it skips subscriptions that were retired meanwhile (subscriptions.hh).
class match_result {
 public:
  [[nodiscard]] std::span<subscription* const> plain() const noexcept {
    return std::span(targets_).first(plain_);
  }
  /// The plain subscriptions that share value tables, which plain() and steps() leave out.
  [[nodiscard]] std::span<const reader_set_handle> sets() const noexcept { return sets_; }
  [[nodiscard]] bool has_sets() const noexcept { return has_sets_; }
  /// returns: a copy without sets, to which list() can add their members. requires: it is pooled.
  [[nodiscard]] match_ref without_sets() const;
  void list(const reader_set&);
  /// returns: this plan, or a copy whose plain() includes the members of all sets.
  [[nodiscard]] match_ref with_readers();
  /// Other workers with matching plain subscriptions, a bit each.
  [[nodiscard]] std::uint64_t workers() const noexcept { return workers_; }
  /// Those of them with a subscription that takes every message.
  [[nodiscard]] std::uint64_t sure_workers() const noexcept { return sure_workers_; }
  /// About how many plain subscriptions one of them has at most; 0 if they are few.
  [[nodiscard]] std::size_t remote_width() const noexcept { return remote_width_; }
  /// Routes whose peers have matching plain subscriptions.
  [[nodiscard]] const route_set& routes() const noexcept { return routes_; }
  /// Plain link interest except behind routes, by ascending number of the peer. The entry of
  /// another worker's peer may have no subject.
  [[nodiscard]] std::span<subscription* const> links() const noexcept { return links_; }
  /// Whether a message for plain subscriptions goes to this peer.
  /// requires: nothing was retired since the match.
  [[nodiscard]] bool has_plain(const link_peer&) const noexcept;
  [[nodiscard]] std::size_t groups() const noexcept { return groups_; }
  /// Subgroups do not count in groups(), and have indexes above that number. requires: as group().
  [[nodiscard]] const subgroup_range& subgroups(std::size_t index) const noexcept {
    return group_ends_[index].subgroups;
  }
  /// requires: index < groups(), or the index of a subgroup.
  [[nodiscard]] group_members group(std::size_t index) const noexcept {
    const std::size_t begin = index == 0 ? plain_ : group_ends_[index - 1].end;
    const group_end& at = group_ends_[index];
    return {{targets_.data() + begin, at.end - begin},
            at.remotes,
            at.weight,
            at.routes,
            at.route_weight};
  }
  // The next four functions have the requirement of group().
  [[nodiscard]] group_policy policy(std::size_t index) const noexcept {
    return group_ends_[index].policy;
  }
  /// The size of group().all if the policy is random, and otherwise 0. One comparison thus finds
  /// both an empty group and a policy.
  [[nodiscard]] std::size_t random_entries(std::size_t index) const noexcept {
    return group_ends_[index].random_entries;
  }
  /// Whether the policy is random, and there is at most one subgroup.
  [[nodiscard]] bool is_ordinary(std::size_t index) const noexcept {
    return group_ends_[index].is_ordinary;
  }
  /// For a group with a policy: a hash that is equal in the plans in which group() is equal.
  [[nodiscard]] std::uint64_t signature(std::size_t index) const noexcept {
    return group_ends_[index].signature;
  }
  /// returns: the group of this name; without members if there is none. requires: nothing was
  /// retired since the match.
  [[nodiscard]] group_members group_named(std::string_view name) const noexcept;
  /// The link interest in a group, on all workers. It is not part of group(), and gets only what
  /// no member there takes. requires: as group() and group_named().
  [[nodiscard]] std::span<subscription* const> link_members(std::size_t index) const noexcept;
  [[nodiscard]] std::span<subscription* const> link_members_named(
      std::string_view name) const noexcept;
  /// The clients, workers and routes on standby in a group. They are not part of group() either.
  /// The index groups() has none.
  [[nodiscard]] std::span<subscription* const> standby(std::size_t index) const noexcept;
  /// returns: groups() if there is none of this name. requires: as group_named().
  [[nodiscard]] std::size_t index_of(std::string_view name) const noexcept {
    const bool is_first = groups_ != 0 && protocol::equal_texts(group_ends_.front().name, name);
    return is_first ? 0 : search_group(name);
  }
  /// Plain subscriptions and groups: the number of deliveries at most.
  [[nodiscard]] std::size_t steps() const noexcept { return plain_ + groups(); }
  /// The same plus the members of sets, and each link and other worker that wants the message.
  [[nodiscard]] std::size_t fan_out() const noexcept {
    return steps() + readers_ + links_.size() + routes_.size() +
           static_cast<std::size_t>(std::popcount(workers_));
  }
  /// The plain ones and all members of all groups.
  [[nodiscard]] std::size_t size() const noexcept { return targets_.size(); }
  /// Routes or other links have plain interest.
  [[nodiscard]] bool has_servers() const noexcept { return has_servers_; }
  /// No token of the subject is empty or a wildcard, as `pedantic` requires.
  [[nodiscard]] bool is_literal() const noexcept { return is_literal_; }
  /// Outlets can serve the plan without a budget (fanout::append): it is narrow, has at most one
  /// queue group, and needs no check of the subject, no import and no link with permissions.
  [[nodiscard]] bool is_direct() const noexcept { return is_direct_; }
  /// Other workers and links with plain subscriptions. requires: is_direct().
  [[nodiscard]] unsigned plain_peers() const noexcept { return plain_peers_; }
  /// requires: as group_named(), and a group.
  [[nodiscard]] std::string_view first_group_name() const noexcept {
    return group_ends_.front().name;
  }
  /// requires: as group() and group_named().
  [[nodiscard]] std::string_view group_name(std::size_t index) const noexcept {
    return group_ends_[index].name;
  }
  [[nodiscard]] account_id account() const noexcept { return account_; }
  /// The account's service imports that match.
  [[nodiscard]] std::span<const service_target* const> services() const noexcept {
    return services_;
  }
  /// This worker itself waits for the subject: it is a response to a request that it forwarded.
  [[nodiscard]] bool has_responses() const noexcept { return has_responses_; }
  /// One of the two above holds.
  [[nodiscard]] bool crosses_accounts() const noexcept { return crosses_accounts_; }
  /// One of the groups is an entry group of a site (types/topology_names.hh).
  [[nodiscard]] bool has_entry_groups() const noexcept { return has_entry_groups_; }

  [[nodiscard]] pattern_stamp& stamp() noexcept { return stamp_; }

  /// Loads what a delivery reads first. A literal subscription comes first, and is the least used.
  [[gnu::always_inline]] void prefetch() const noexcept {
    __builtin_prefetch(&routes_);
    if (targets_.empty()) return;
    __builtin_prefetch(targets_.front());
    __builtin_prefetch(targets_.front() + 1);  // its sid
  }

  /// Memory of the lists, room for more included.
  [[nodiscard]] std::size_t bytes() const noexcept {
    return (targets_.capacity() + links_.capacity() + link_members_.capacity()) * sizeof(void*) +
           group_ends_.capacity() * sizeof(group_ends_[0]) + services_.capacity() * sizeof(void*) +
           found_groups_.capacity() * sizeof(found_groups_[0]) +
           sets_.capacity() * sizeof(sets_[0]) + routes_.heap_bytes();
  }
  /// Frees room that an earlier use of this object needed. requires: finish(), and no span in use.
  void trim();

  // Filling, in this order.
  void clear() noexcept;
  void add(const subject_entry& matching);
  /// `with_cluster`: false leaves out what the peers of routes want.
  void finish(bool with_cluster);
  /// Adds shared interest. `stand_in` is null for clients and routes.
  void add_holder(const crossing::interest_holder&, subscription* stand_in, bool with_cluster);
  void add_remote_width(std::size_t width) noexcept { remote_width_ += width; }
  /// `own_worker`: the bit of this worker, which stands for its interest in responses.
  void set_account(account_id, std::uint64_t own_worker) noexcept;
  void add_service(const service_target&);
  void set_literal(bool may_be_reserved) noexcept;

 private:
  friend class match_ref;
  friend class match_pool;

  struct group_end {
    std::size_t end = 0;
    std::size_t remotes = 0;
    std::uint64_t weight = 0;
    std::size_t routes = 0;
    std::uint64_t route_weight = 0;
    std::uint32_t links_end = 0;    ///< in link_members_
    std::uint32_t standby_end = 0;  ///< likewise; these entries follow the group's link members
    std::string_view name;          ///< valid until a member is retired
    subgroup_range subgroups;
    std::uint32_t random_entries = 0;
    std::uint64_t signature = 0;
    group_policy policy;
    bool is_ordinary = true;
  };

  void add_sets(reader_set& first);
  [[nodiscard]] std::size_t search_group(std::string_view name) const noexcept;
  void add_links(std::span<queue_group* const> unnamed, bool with_cluster);
  void add_link_members(std::span<queue_group* const> of_one_name, bool with_cluster);
  void move_standby(group_end&, std::size_t begin);
  void add_groups(std::span<queue_group* const> of_one_name, bool with_cluster);
  void add_subgroups(bool with_cluster);
  /// Completes the group that was added last.
  void set_policy(std::span<queue_group* const> of_one_name) noexcept;

  // The members that every message reads come first.
  std::vector<subscription*> targets_;
  std::uint32_t plain_ = 0;
  std::uint32_t groups_ = 0;
  std::uint32_t references_ = 0;
  std::uint16_t plain_peers_ = 0;
  bool is_direct_ = false;
  bool has_servers_ = false;
  bool is_literal_ = false;
  bool crosses_accounts_ = false;
  bool has_responses_ = false;
  bool has_sets_ = false;
  account_id account_ = accounts::global_id;
  std::uint64_t workers_ = 0;
  route_set routes_;
  std::vector<group_end> group_ends_;
  std::uint64_t sure_workers_ = 0;
  std::size_t remote_width_ = 0;
  pattern_stamp stamp_;
  std::vector<queue_group*> found_groups_;  ///< while filling
  std::vector<const service_target*> services_;
  class match_pool* home_ = nullptr;
  std::vector<subscription*> links_;
  std::vector<subscription*> link_members_;
  std::vector<reader_set_handle> sets_;
  std::size_t readers_ = 0;  ///< their members
  bool has_entry_groups_ = false;
};

/// Results for reuse, so that matching allocates nothing in steady state. One worker.
class match_pool {
 public:
  /// returns: an empty result, as a reference.
  [[nodiscard]] class match_ref take();

 private:
  friend class match_ref;
  static constexpr std::size_t idle_max = 64;
  static constexpr std::size_t idle_targets_max = 4096;  ///< a larger list goes back to the heap

  void give_back(match_result&) noexcept;

  std::vector<std::unique_ptr<match_result>> idle_;
};

/// One of several holders of a match result.
class match_ref {
 public:
  match_ref() noexcept = default;
  explicit match_ref(match_result& held) noexcept : held_(&held) { ++held.references_; }
  match_ref(const match_ref& other) noexcept : held_(other.held_) {
    if (held_ != nullptr) ++held_->references_;
  }
  match_ref(match_ref&& other) noexcept : held_(std::exchange(other.held_, nullptr)) {}
  match_ref& operator=(match_ref other) noexcept {
    std::swap(held_, other.held_);
    return *this;
  }
  ~match_ref() {
    if (held_ != nullptr && --held_->references_ == 0) held_->home_->give_back(*held_);
  }
  explicit operator bool() const noexcept { return held_ != nullptr; }
  [[nodiscard]] match_result& operator*() const noexcept { return *held_; }
  [[nodiscard]] match_result* operator->() const noexcept { return held_; }

 private:
  match_result* held_ = nullptr;
};

}  // namespace wirebird::broker
