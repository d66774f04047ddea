#pragma once

#include "dataplane/broker/link/interest_watchers.hh"
#include "dataplane/broker/link/link_session.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// Announces to the hub of a spoke cluster which queue groups this server has behind the service
/// imports and mappings of the connection's account.
///
/// The hub sends such a message to every server of the cluster. For each group behind the rule, the
/// servers therefore announce one *entry group* on the rule's subject, and only the copy that names
/// it serves that group (bridge/entry_choice.hh). The weight is the number of this server's members
/// whose subjects overlap a target of the rule, so the hub chooses as if it knew the members.
///
/// Invariant: the targets of a rule include every subject that its messages can get, because a
/// group without an entry group gets nothing. Lives in the session. A change of the rules costs one
/// walk over the queue groups of the worker.
class entry_groups final : private share_listener {
 public:
  entry_groups(link_session&, const subject_table&, interest_watchers&, std::string_view cluster,
               std::uint64_t token);
  entry_groups(const entry_groups&) = delete;
  entry_groups& operator=(const entry_groups&) = delete;

  /// Begins to announce, or follows a snapshot with other accounts.
  void follow_accounts();
  /// The site has another token.
  void rename(std::uint64_t token);
  void announce_all();
  void stop() noexcept { watches_.clear(); }
  /// Whether the servers of this cluster announce this entry group in this account.
  [[nodiscard]] bool is_own(std::string_view name) const;

 private:
  struct target {
    account_id account = 0;
    std::string pattern;
    bool is_mapped = false;  ///< the account's mappings do not apply to it any more
    [[nodiscard]] bool operator==(const target&) const = default;
  };
  /// The rules with one subject.
  struct source {
    std::vector<target> targets;
    /// One entry group stands for all groups, so that a single server draws a weighted mapping.
    bool is_joint = false;
    bool has_unlisted_targets = false;  ///< the entry group is announced even without members
    [[nodiscard]] bool operator==(const source&) const = default;
  };
  struct share {
    std::uint64_t members = 0;
    bool has_standby = false;
  };
  using source_map = std::map<std::string, source>;
  /// By the subject of a source, and the digest of a group.
  using share_map = std::map<std::pair<std::string, std::uint32_t>, share>;

  void on_share(const share_change&) override;
  [[nodiscard]] source_map find_sources() const;
  /// Adds the targets of further imports and mappings.
  void follow_chains(source&) const;
  void count_members();
  /// Calls `visit(share_map::key_type)` for each entry group that stands for this group.
  void for_each_entry(std::string_view table_subject, std::string_view queue,
                      const auto& visit) const;
  void announce(const share_map::key_type&, const share&, std::uint64_t token);

  link_session& link_;
  const subject_table& table_;
  interest_watchers& watchers_;
  std::uint32_t account_digest_;
  std::uint64_t token_;
  source_map sources_;
  share_map shares_;  ///< as the hub knows them
  std::vector<interest_watchers::group_watch> watches_;
};

}  // namespace wirebird::broker
