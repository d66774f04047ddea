#pragma once

#include "dataplane/accounts/account.hh"
#include "dataplane/base/check.hh"
#include "dataplane/base/time.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::accounts {

struct account_exports;

/// The number of an account in this process. A name keeps its id until the process ends, also
/// while the configuration lacks that account.
using account_id = std::uint32_t;
inline constexpr account_id global_id = 0;

/// What outlives all configurations of one account. Any thread.
struct account_record {
  explicit account_record(std::string_view given) : name(given) {}

  const std::string name;
  /// Clients of all workers. The workers write it.
  std::atomic<std::uint32_t> connections{0};
  /// Clients of the other servers in the cluster. The main thread writes it. Workers refuse new
  /// clients at once; they close surplus ones when they get the next snapshot.
  std::atomic<std::uint32_t> remote_connections{0};
  /// The same two for accepted leaf connections.
  std::atomic<std::uint32_t> leaf_nodes{0};
  std::atomic<std::uint32_t> remote_leaf_nodes{0};
  /// Estimated heap memory of its clients and their subscriptions. The workers write it.
  std::atomic<std::size_t> heap_bytes{0};
  /// What the workers remember for its replies (broker/replies/reply_share.hh).
  std::atomic<std::size_t> reply_bytes{0};
  std::atomic<std::uint64_t> largest_reply_holder{0};
  /// See interest_recovery::take_reconnect() of the broker.
  std::atomic<instant> reconnects_limited_until{instant::min()};
  /// The log has warned of a user token with auth::misplaces_literal_token().
  std::atomic<bool> has_literal_token_warning{false};
};

/// Names that a worker may have asked an account_demand for and that have not arrived.
inline constexpr std::size_t demanded_max = 65'536;

/// Takes the names of accounts that other servers mention and that no table has. Any thread.
class account_demand {
 public:
  /// Never waits. returns: false if it has not taken them; the caller tries again soon.
  [[nodiscard]] virtual bool want(std::span<const std::string> names) noexcept = 0;

 protected:
  ~account_demand() = default;
};

/// A new definition of one account. A removed account has an id, even if it was never defined.
struct account_change {
  std::string name;
  std::shared_ptr<const account> defined;  ///< null: the account is removed
};

/// All accounts of one configuration snapshot, by id and by name. Immutable; any thread.
class account_table {
 public:
  /// `defined`: accounts with distinct names. `$G` and the system account exist even if it lacks
  /// them. `system_name`: empty for no system account. `previous`: the table whose ids and records
  /// are kept; null at the start.
  account_table(const account_list& defined, std::string_view system_name,
                const account_table* previous = nullptr);

  /// An update: `previous` with changes to accounts of distinct names. `demand` outlives its use by
  /// the workers.
  account_table(const account_table& previous, std::span<const account_change>,
                account_demand* demand);

  /// Whether this is an update of the table with that number.
  [[nodiscard]] bool is_update_of(std::uint64_t other) const noexcept {
    return is_update_ && number_ == other + 1;
  }
  /// The number of tables before this one.
  [[nodiscard]] std::uint64_t number() const noexcept { return number_; }
  /// For an update: the changed accounts and those that import from them, sorted.
  [[nodiscard]] std::span<const account_id> changed() const noexcept { return changed_; }
  /// returns: null unless accounts arrive on demand.
  [[nodiscard]] account_demand* demand() const noexcept { return demand_; }
  /// The number of defined accounts besides `$G` and the system account.
  [[nodiscard]] std::size_t named() const noexcept { return named_; }

  /// returns: a table of `$G` and `$SYS`.
  [[nodiscard]] static std::shared_ptr<const account_table> of_defaults();

  /// One past the highest id.
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  /// returns: the id of this name, even if its account has been removed. An empty name is `$G`.
  [[nodiscard]] std::optional<account_id> id_of(std::string_view name) const noexcept;
  /// returns: null if the account has been removed, or if only a later table has this id.
  [[nodiscard]] const std::shared_ptr<const account>& find(account_id) const noexcept;
  /// returns: the export that authorizes this import of `importer`, or null.
  [[nodiscard]] const export_rule* find_export(const import_rule&, bool is_service,
                                               std::string_view importer) const;
  /// requires: id < size().
  [[nodiscard]] account_record& record(account_id id) const noexcept {
    WIREBIRD_ASSERT(id < size());
    return *entries_[id].record;
  }
  /// The same, for a holder that may outlive all tables.
  [[nodiscard]] std::shared_ptr<account_record> shared_record(account_id id) const noexcept {
    return entries_[id].record;
  }
  [[nodiscard]] std::optional<account_id> system() const noexcept { return system_; }
  /// returns: an empty name if there is no system account.
  [[nodiscard]] std::string_view system_name() const noexcept {
    return system_ ? std::string_view(record(*system_).name) : std::string_view();
  }

 private:
  struct entry {
    std::shared_ptr<account_record> record;
    std::shared_ptr<const account> defined;
    std::shared_ptr<const account_exports> exports{};  ///< of `defined`; null if it has none
  };
  /// Defines an account. Ids of new names are not in `by_name_` yet.
  account_id define(std::shared_ptr<const account>);
  /// Brings `by_name_` and `named_` up to date.
  void index();

  std::vector<entry> entries_;       ///< by id
  std::vector<account_id> by_name_;  ///< sorted
  std::optional<account_id> system_;
  std::size_t named_ = 0;
  std::uint64_t number_ = 0;
  bool is_update_ = false;
  std::vector<account_id> changed_;
  account_demand* demand_ = nullptr;
};

}  // namespace wirebird::accounts
