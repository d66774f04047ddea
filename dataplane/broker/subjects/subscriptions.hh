#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/base/ring_queue.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/denied_subjects.hh"
#include "dataplane/broker/subjects/match_cache.hh"
#include "dataplane/broker/subjects/match_result.hh"
#include "dataplane/broker/subjects/parent_keys.hh"
#include "dataplane/broker/subjects/recent_interest.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/subjects/subject_table.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/broker/types/link_class.hh"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// As a number of members: the queue group has some, but all of them are on standby.
inline constexpr std::uint32_t standby_only = UINT32_MAX;

/// A change of what a group of connections subscribes to.
struct interest_change {
  std::string_view subject;  ///< as the table has it (account.hh)
  std::string_view queue;    ///< empty: plain subscriptions
  /// Of the queue group; 0: none is left. Plain subscriptions count as 1, but workers report many
  /// of them to each other as a power of two.
  std::uint32_t members = 0;
  bool filtered = false;  ///< all plain subscriptions, or any member, may refuse a message
  std::optional<std::uint16_t> route{};  ///< whose peer wants it; otherwise clients do
  bool replaces_denied = false;  ///< `denied` is about all members of the group, not a new one
  std::string_view denied{};     ///< the patterns that members may not read, with spaces between

  [[nodiscard]] std::uint32_t weight() const noexcept {
    return members == standby_only ? 0 : members;
  }
};

/// Hears changes of interest, to pass them on to other workers.
class interest_listener {
 public:
  virtual void on_interest(const interest_change&) = 0;

 protected:
  ~interest_listener() = default;
};

/// A change of one share in the interest in a subject or queue group: that of the clients of all
/// workers together, of all routes together, or of one link_peer. A share of plain interest is 0
/// or 1. The share of clients changes from 0 to 0 when the last member on standby leaves.
struct share_change {
  std::string_view subject;  ///< as the table has it
  std::string_view queue;
  link_class of = link_class::none;
  std::uint64_t before = 0;
  std::uint64_t after = 0;
  std::uint64_t origin = 0;  ///< this and the next: of the link_peer
  std::string_view origin_name{};
};

/// Hears changes of shares, to announce them to other servers. The table has the new state, except
/// for the share of clients.
class share_listener {
 public:
  virtual void on_share(const share_change&) = 0;

 protected:
  ~share_listener() = default;
};

/// Knows the service imports of all accounts.
class service_finder {
 public:
  /// Adds the imports of the result's account that match `subject`. returns: whether any import
  /// might match a subject with the same parent (parent_keys.hh).
  virtual bool find_services(std::string_view subject, match_result&) = 0;

 protected:
  ~service_finder() = default;
};

/// A worker's subscriptions: the table, the cache in front of it, and retired subscriptions that an
/// unfinished fan-out may still list. Sessions make subscriptions; this frees them.
class subscriptions {
 public:
  subscriptions(const siphash_key& key, counters& counts)
      : hash_(key), table_(hash_), cache_(hash_), counts_(counts) {}
  ~subscriptions();
  subscriptions(const subscriptions&) = delete;
  subscriptions& operator=(const subscriptions&) = delete;

  /// While this object exists, changes are not announced to links.
  class silence {
   public:
    explicit silence(subscriptions& of) noexcept
        : of_(of), links_(std::exchange(of.cluster_, nullptr)) {}
    ~silence() { of_.cluster_ = links_; }
    silence(const silence&) = delete;
    silence& operator=(const silence&) = delete;

   private:
    subscriptions& of_;
    share_listener* links_;
  };

  /// Matches include the shared interest of other workers from now on. `shared` outlives this.
  void follow(shared_interest& shared) noexcept {
    shared_ = &shared;
    cache_.follow(shared);
  }
  /// Must come between the arrival of a message and its match. requires: follow().
  void refresh() noexcept { cache_.refresh(); }
  /// `others` hears what the clients of this worker, and the peers of its routes, want.
  void listen(interest_listener& others) noexcept { others_ = &others; }
  /// `recent` hears of new interest of clients and leaf nodes; only servers with gateways need it.
  void note_in(recent_interest& recent) noexcept { recent_ = &recent; }
  void note_recent(std::string_view subject) noexcept {
    if (recent_ != nullptr) recent_->note(subject);
  }
  /// `links` hears of all shares, of that of routes only `with_routes`; null: none does.
  void announce_through(share_listener* links, bool with_routes) noexcept {
    cluster_ = links;
    announces_routes_ = with_routes;
  }
  /// A subject that these rules deny matches no interest of the cluster, however wide its pattern.
  /// They outlive this. When they change, all routes must close: that renews the cache.
  void limit_exports(const auth::permission& rules) noexcept { exports_ = &rules; }

  /// `services` completes every match from now on; `worker` is the number of this one.
  void use(service_finder& services, unsigned worker) noexcept {
    services_ = &services;
    worker_ = worker;
  }
  /// returns: the heap memory of one copy of each subject and queue group that this worker's
  /// clients have, which is what a peer stores for them.
  [[nodiscard]] std::size_t own_subject_bytes() const noexcept { return own_subject_bytes_; }
  /// The service imports have changed.
  void clear_cache() noexcept { cache_.clear(); }
  void set_local_groups(const protocol::group_selection& groups) {
    if (table_.set_local_groups(groups)) clear_cache();
  }

  /// This worker wants the subject for itself from now on; see match_result::has_responses().
  void add_own_interest(std::string_view subject, account_id);
  void remove_own_interest(std::string_view subject, account_id);
  /// requires: a subject that SUB accepts, as the table has it.
  void add(subscription&, std::string_view subject, std::string_view queue);
  /// Takes it out of the table, at once and for good; freed by a later release_retired().
  void retire(subscription&);
  /// requires: as reader_set::take(). It has to leave the set before it is retired.
  void move_into(reader_set& set, subscription& one) {
    set.take(one);
    on_change(*one.subject);
  }
  void move_out_of(reader_set& set, subscription& one) {
    set.give_back(one);
    on_change(*one.subject);
  }
  /// Whether its owner lacks the permission for some messages that match. requires: it is in the
  /// table.
  void set_filtered(subscription&, bool filtered);
  /// Tells the other workers what the group of this member may refuse; see interest_change.
  /// requires: has_other_workers(), and a member of a group that has filtered ones.
  void share_denied(const subscription& member, std::string_view patterns, bool replaces) {
    others_->on_interest({member.subject->text(),
                          member.group->text(),
                          count_beside(member).members(),
                          true,
                          {},
                          replaces,
                          patterns});
  }
  [[nodiscard]] bool has_other_workers() const noexcept { return others_ != nullptr; }
  /// requires: a client's queue member that is in the table.
  void set_standby(subscription&, bool is_standby);
  /// Applies what on_interest() told on another worker.
  void set_interest(unsigned worker, const interest_change&);
  /// Applies what the peer of a route wants. requires: a subject that SUB accepts.
  /// returns: whether the peer began, or ended, to want the subject or the group.
  bool set_route_interest(unsigned route, std::string_view subject, std::string_view queue,
                          std::uint32_t members);
  /// The route has closed: forgets what its peer wanted in the next `slots` of the table. `walk`:
  /// new for each closed route. returns: whether all is forgotten.
  [[nodiscard]] bool forget_some(unsigned route, subject_walk& walk, std::uint32_t slots);
  /// Whether the interest of this route comes from set_route_interest().
  [[nodiscard]] bool owns_route(unsigned route) const noexcept {
    return own_routes_.contains(route);
  }
  // For link_interest, which makes entries of its own.
  void add_remote(subscription&, std::string_view subject, std::string_view queue);
  void set_remote_width(unsigned worker, const interest_change&);
  void take_out(subscription&);
  /// Takes over the entry that stands for a shared peer of another worker in plans. Null retires
  /// it.
  void set_stand_in(std::uint64_t peer, subscription*);
  /// returns: null if the peer is unknown.
  [[nodiscard]] subscription* stand_in_for(std::uint64_t peer) const noexcept {
    const auto found = stand_ins_.find(peer);
    return found == stand_ins_.end() ? nullptr : found->second;
  }
  [[nodiscard]] bool has_stand_ins() const noexcept { return !stand_ins_.empty(); }
  void tell_links(const share_change& changed) {
    if (cluster_ != nullptr) cluster_->on_share(changed);
  }

  /// returns: the subscriptions that match `subject`, with one probe if it is in the cache.
  [[nodiscard]] match_ref match(std::string_view subject,
                                account_id account = accounts::global_id) {
    return match(match_key{subject, hash_(subject, account), account});
  }
  /// The same with the hash of the subject, whose context is the account.
  [[nodiscard]] match_ref match(const match_key& subject) { return match_ref(plan_for(subject)); }
  /// The same without a reference. lifetime: until the next match, or change of the table.
  [[nodiscard]] match_result& plan_for(const match_key& subject) {
    match_result* const kept = cache_.find(subject);
    if (kept == nullptr)
      return match_anew({subject.text.data(), subject.text.size()}, subject.hash, subject.account);
    counts_.match_cache_hits.add();
    return *kept;
  }
  /// returns: null if the subject is not cached.
  [[nodiscard]] permitting_rules* rules_of(const match_key& subject) noexcept {
    return cache_.rules_of(subject);
  }

  /// The same for the subject of the last match, without another probe.
  [[nodiscard]] const permitting_rules* rules_of_last() const noexcept {
    return cache_.rules_of_last();
  }

  /// A fan-out keeps its list of subscriptions beyond this iteration. returns: its number, for
  /// release_retired() while it is unfinished.
  [[nodiscard]] std::uint64_t next_walk() noexcept { return ++walks_; }
  /// Frees everything that was retired before the unfinished fan-out `oldest` began.
  /// requires: no list that began earlier is looked at again.
  void release_retired(std::uint64_t oldest);
  void release_all_retired() { release_retired(walks_ + 1); }

  [[nodiscard]] const subject_hash& hash() const noexcept { return hash_; }
  [[nodiscard]] const subject_table& table() const noexcept { return table_; }
  [[nodiscard]] const match_cache& cache() const noexcept { return cache_; }
  [[nodiscard]] const denied_subjects& denied() const noexcept { return denied_; }
  [[nodiscard]] std::size_t retired() const noexcept { return retired_.size(); }

 private:
  [[nodiscard]] match_result& match_anew(std::string_view subject, std::uint64_t hash, account_id);
  /// Searches the table, and offers the result to the cache.
  [[nodiscard]] match_ref search(const match_key& subject, bool may_share);
  [[nodiscard]] bool has_shared_literal(const match_key&) noexcept;
  void add_shared(const shared_interest::matches&, match_result&, bool with_cluster) const;
  /// See reply_targets.hh. These results are not cached.
  [[nodiscard]] match_ref match_routed_reply(std::string_view subject, account_id);

  struct retired_one {
    subscription* item = nullptr;
    std::uint64_t walk = 0;  ///< the last fan-out that can have it
  };
  /// The plain subscriptions to one subject, or the members of one group there.
  struct counted {
    std::uint32_t all = 0;
    std::uint32_t filtered = 0;
    std::uint32_t standby = 0;
    [[nodiscard]] std::uint32_t active() const noexcept { return all - standby; }
    /// returns: interest_change::members of a group.
    [[nodiscard]] std::uint32_t members() const noexcept {
      return all > 0 && active() == 0 ? standby_only : active();
    }
  };
  [[nodiscard]] static counted count_beside(const subscription&) noexcept;
  void tell(const subscription&, const counted& before, const counted& after);
  void on_change(const subject_entry&);
  void on_change(std::string_view subject);
  void on_change(std::string_view table_subject, bool is_pattern);
  /// Applies the interest of a route of any worker. returns: as set_route_interest().
  bool set_routed(unsigned route, const interest_change&);
  /// `kind`, `number`: what the members belong to.
  void set_group(subscriber_kind kind, unsigned number, const interest_change&);
  void tell_cluster(const subscription&, const counted& before, const counted& after);

  subject_hash hash_;
  subject_table table_;
  /// subject_entry::remote_width_log by worker, for the entries in which it is not 0.
  std::map<const subject_entry*, std::array<std::uint8_t, 64>> remote_widths_;
  match_pool pool_;
  match_cache cache_;
  match_ref uncached_;  ///< keeps the last result of search()
  parent_keys parents_{hash_, cache_};
  counters& counts_;
  ring_queue<retired_one> retired_;
  std::vector<subscription*> remotes_;                          ///< stand for members elsewhere
  std::unordered_map<std::uint64_t, subscription*> stand_ins_;  ///< by the number of the peer
  route_set own_routes_;
  shared_interest* shared_ = nullptr;
  interest_listener* others_ = nullptr;
  share_listener* cluster_ = nullptr;
  bool announces_routes_ = false;
  const auth::permission* exports_ = nullptr;
  recent_interest* recent_ = nullptr;
  service_finder* services_ = nullptr;
  unsigned worker_ = 0;
  std::uint64_t own_worker_ = 0;  ///< its bit, once it has interest of its own
  std::uint64_t walks_ = 0;
  std::size_t own_subject_bytes_ = 0;
  std::string key_;  ///< for reuse
  denied_subjects denied_;
};

}  // namespace wirebird::broker
