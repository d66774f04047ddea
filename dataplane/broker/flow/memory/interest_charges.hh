#pragma once

#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/flow/memory/heap_rules.hh"
#include "dataplane/broker/tenants/account_state.hh"

#include <cstddef>
#include <string_view>
#include <unordered_map>

namespace wirebird::broker {

struct flow_control;

/// Charges the interest of one link's peer to the accounts that it is in. Interest beyond an
/// account's share of the heap is ignored, because closing the link would cost all accounts their
/// messages. Lives in the link's session.
class interest_charges {
 public:
  interest_charges(flow_control& shared, interest_copies copies) noexcept
      : flow_(shared), copies_(copies) {}

  /// Whether the account may hold this interest, too. Counts a refusal, and logs the first.
  [[nodiscard]] bool admits(const account_state&, std::string_view subject, std::string_view queue);
  /// The same for an account that this server lacks, of which so many `entries` are kept.
  [[nodiscard]] bool admits_unknown(std::size_t entries, std::string_view subject,
                                    std::string_view queue) noexcept;
  /// The subject table has gained or lost this interest.
  void on_change(const account_state&, std::string_view subject, std::string_view queue,
                 bool is_added);

 private:
  struct share {
    heap_charge charge;
    bool is_reported = false;
  };

  flow_control& flow_;
  interest_copies copies_;
  std::unordered_map<account_id, share> by_account_;
};

}  // namespace wirebird::broker
