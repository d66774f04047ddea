#pragma once

#include "dataplane/broker/subjects/hash_index.hh"
#include "dataplane/broker/subjects/match_result.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/broker/subjects/wildcard_trie.hh"
#include "protocol/broker_options.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// How far a walk over all subjects and queue groups of a table is.
struct subject_walk {
  enum class part : std::uint8_t { literals, patterns, groups };
  hash_walk place;
  part in = part::literals;
};

/// One worker's subscriptions by subject: literal subjects by hash, patterns in a trie, queue
/// groups by name at each subject. Adding and removing cost time per token, matching one probe plus
/// the walk of the trie, whatever the number of subscriptions. Owns entries and groups, not the
/// subscriptions. Every subscription must be removed before the table ends.
class subject_table {
 public:
  explicit subject_table(const subject_hash& hash) : hash_(hash), patterns_(hash) {}
  subject_table(const subject_table&) = delete;
  subject_table& operator=(const subject_table&) = delete;

  /// requires: a subject that SUB accepts; the subscription is in no table. `queue`: empty for a
  /// plain subscription.
  void add(subscription&, std::string_view subject, std::string_view queue);
  /// The same for an entry of another kind than `client`, which always stands in a group.
  void add_remote(subscription&, std::string_view subject, std::string_view queue);
  /// requires: it is in this table.
  void remove(subscription&);
  /// requires: it is in a queue group of this table.
  void set_weight(subscription& entry, std::uint32_t weight) noexcept {
    entry.weight = weight;
    entry.group->version = ++group_changes_;
  }
  /// Applies the option `local_queue_groups`. returns: whether it has changed.
  bool set_local_groups(const protocol::group_selection&);
  [[nodiscard]] bool has_sticky_groups() const noexcept { return sticky_groups_ > 0; }
  /// `wants`: whether another worker has plain subscriptions to this subject. `filtered`: all of
  /// them may refuse a message. requires: a subject that SUB accepts.
  void set_worker(std::string_view subject, unsigned worker, bool wants, bool filtered = false);
  /// returns: the entry of a subject, new if `makes_one`, or null. requires: the next call is
  /// set_route() with it.
  [[nodiscard]] subject_entry* entry_of(std::string_view subject, bool makes_one);
  /// Sets whether the peer of a route has plain subscriptions there, and ends an entry that nothing
  /// needs any more. returns: whether that has changed.
  bool set_route(subject_entry&, unsigned number, bool wants);
  /// Forgets the plain subscriptions of routes and other workers. Walks the whole table.
  void forget_peers();
  /// returns: the subscription that stands for the members of a route or another worker, or null.
  [[nodiscard]] subscription* find_remote(std::string_view subject, std::string_view queue,
                                          subscriber_kind, unsigned number) const noexcept;
  /// returns: members of the queue group among the clients of all workers; for plain subscriptions
  /// 1 for any number. Members on standby do not count.
  [[nodiscard]] std::uint32_t count_clients(std::string_view subject,
                                            std::string_view queue) const noexcept;
  /// The same behind all routes.
  [[nodiscard]] std::uint64_t count_routed(std::string_view subject,
                                           std::string_view queue) const noexcept;
  [[nodiscard]] static std::uint64_t count_routed(const subject_entry&) noexcept;
  [[nodiscard]] static std::uint64_t count_routed(const queue_group&) noexcept;
  [[nodiscard]] static std::uint32_t count_clients(const subject_entry&) noexcept;
  [[nodiscard]] static std::uint32_t count_clients(const queue_group&) noexcept;
  [[nodiscard]] bool has_standby_clients(std::string_view subject,
                                         std::string_view queue) const noexcept;
  // Each of these returns null if there is none.
  [[nodiscard]] subject_entry* find_entry(std::string_view subject) const noexcept;
  [[nodiscard]] queue_group* find_group(std::string_view subject,
                                        std::string_view queue) const noexcept;
  [[nodiscard]] queue_group* find_group(const subject_entry&,
                                        std::string_view queue) const noexcept;
  /// Calls `visit(const subject_entry&)` for up to about `slots` subjects, or behind the last one
  /// `visit_group(const queue_group&)` for as many groups. returns: whether the walk is at its end.
  /// It meets everything that stays, some more than once.
  template <typename Visitor, typename GroupVisitor>
  [[nodiscard]] bool visit_some(subject_walk&, std::uint32_t slots, Visitor&& visit,
                                GroupVisitor&& visit_group) const;
  /// Fills `result` with the subscriptions that match `subject`, which is taken literally. An empty
  /// token matches nothing. `hash`: see subject_entry::hash.
  /// `with_cluster`: as for match_result::finish(). returns: as wildcard_trie::match().
  std::size_t match(std::string_view subject, std::uint64_t hash, match_result& result,
                    bool with_cluster = true);

  /// Whether the subject, as peers know it, may have an entry. It rarely errs, and only to true.
  [[nodiscard]] bool may_have_literal(std::uint64_t hash) const noexcept {
    return likely_literal(hash) != nullptr;
  }
  [[nodiscard]] const subject_entry* likely_literal(std::uint64_t hash) const noexcept {
    return literals_.find(hash, [](const subject_entry&) { return true; });
  }
  [[gnu::always_inline]] void prefetch_literal(std::uint64_t hash) const noexcept {
    literals_.prefetch(hash);
  }

  [[nodiscard]] std::size_t size() const noexcept { return subscriptions_; }
  [[nodiscard]] std::size_t literal_subjects() const noexcept { return literals_.size(); }
  [[nodiscard]] std::size_t trie_nodes() const noexcept { return patterns_.nodes(); }

 private:
  [[nodiscard]] std::uint64_t hash_of_literal(std::string_view subject) const noexcept {
    return hash_(plain_subject(subject), account_of(subject));
  }
  [[nodiscard]] subject_entry& entry_for(std::string_view subject);
  [[nodiscard]] queue_group* find_group(const subject_entry&, std::string_view queue,
                                        std::uint64_t hash) const noexcept;
  void drop_if_empty(subject_entry&);
  [[nodiscard]] subject_entry* literal(std::string_view subject, std::uint64_t hash) const noexcept;
  [[nodiscard]] queue_group& group_for(subject_entry&, std::string_view queue);
  void leave_group(subscription&);
  [[nodiscard]] group_policy policy_of(const queue_group&) const noexcept;

  const subject_hash& hash_;
  hash_index<subject_entry> literals_;
  hash_index<queue_group> groups_;
  wildcard_trie patterns_;
  hash_index<subject_entry> all_patterns_;  ///< for walks
  std::size_t subscriptions_ = 0;
  std::size_t sticky_groups_ = 0;
  std::uint32_t group_changes_ = 0;
  protocol::group_selection local_groups_;
};

template <typename Visitor, typename GroupVisitor>
bool subject_table::visit_some(subject_walk& walk, std::uint32_t slots, Visitor&& visit,
                               GroupVisitor&& visit_group) const {
  using part = subject_walk::part;
  if (walk.in == part::groups) return groups_.visit_next(walk.place, slots, visit_group);
  const bool is_literal = walk.in == part::literals;
  if ((is_literal ? literals_ : all_patterns_).visit_next(walk.place, slots, visit))
    walk.in = is_literal ? part::patterns : part::groups;
  return false;
}

}  // namespace wirebird::broker
