#pragma once

#include "dataplane/accounts/account_table.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/tenants/account_state.hh"
#include "protocol/limits.hh"

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// The accounts that one worker has used. Any other account costs it one pointer at most.
class local_accounts final : public service_finder {
 public:
  using table_pointer = std::shared_ptr<const accounts::account_table>;

  /// `limits`: the server's.
  local_accounts(table_pointer, const protocol::limits& limits);

  /// What a new snapshot may have changed on this worker.
  struct effects {
    bool matches = false;  ///< match results must be dropped before they are used again
    bool clients = false;  ///< an account that has clients here
    bool payload = false;  ///< an account's own limit of the payload
  };
  /// Another snapshot applies. If its table is an update of the current one, only the accounts that
  /// it has changed are touched.
  [[nodiscard]] effects apply(table_pointer, const protocol::limits& limits);

  /// Sets account_state::is_inspected in all present and future accounts.
  void inspect_all() noexcept;

  /// Any id that a worker has used is valid, even before this worker's snapshot has it.
  [[nodiscard]] account_state& operator[](account_id id) {
    if (id < by_id_.size() && by_id_[id] != nullptr) [[likely]]
      return *by_id_[id];
    return make(id);
  }
  /// returns: null if no table ever had this name; in operator mode, the resolver is then asked for
  /// the account. An empty name is `$G`.
  [[nodiscard]] account_state* find(std::string_view name);
  [[nodiscard]] account_state& global() noexcept { return *by_id_.front(); }
  /// Without a system account, this is one that has no name and that no client can join.
  [[nodiscard]] account_state& system() noexcept { return *system_; }
  [[nodiscard]] bool has_system() const noexcept { return system_ != &nameless_; }
  [[nodiscard]] const accounts::account_table& table() const noexcept { return *table_; }
  /// In the order of their first use.
  [[nodiscard]] std::span<account_state* const> used() const noexcept { return used_; }

  /// There are several client accounts. `$G` always exists, so it counts only while it has clients.
  [[nodiscard]] bool has_several() const noexcept {
    if (table_->named() != 1) return table_->named() > 1;
    return by_id_.front()->record->connections.load(std::memory_order_relaxed) > 0;
  }
  /// returns: the heap memory that counts against the account under heap_rules: what its clients
  /// hold on all workers, or 0 if there is no other client account to leave room for.
  [[nodiscard]] std::size_t charged_heap_bytes(const account_state&) const noexcept;

  bool find_services(std::string_view subject, match_result&) override;

  /// Whether find() has missed names that the resolver has not taken yet.
  [[nodiscard]] bool has_unsent_demand() const noexcept { return !unsent_.empty(); }
  void send_demand();

  /// Brings the counters of the system account up to date.
  void count_system_traffic(counters& counts) noexcept {
    if (system_->traffic.in_msgs + system_->traffic.out_msgs != system_messages_) [[unlikely]]
      copy_system_traffic(counts);
  }

 private:
  [[nodiscard]] account_state& make(account_id);
  void resolve(account_state&) const;
  void resolve_streams(account_state&) const;
  void resolve_services(account_state&) const;
  void find_system();
  void refresh(account_state&, effects&) const;
  void demand(std::string_view name);
  void copy_system_traffic(counters&) noexcept;

  table_pointer table_;
  protocol::limits limits_;
  std::vector<std::unique_ptr<account_state>> by_id_;
  std::vector<account_state*> used_;
  account_state nameless_;
  account_state* system_ = &nameless_;
  std::uint64_t system_messages_ = 0;            ///< in and out, as far as the counters have them
  std::vector<service_target> system_services_;  ///< every other account imports them
  std::set<std::string, std::less<>> demanded_;  ///< names that have not arrived yet
  std::vector<std::string> unsent_;
  bool inspects_all_ = false;
};

}  // namespace wirebird::broker
