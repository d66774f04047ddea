#pragma once

#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/tenants/account_state.hh"

#include <cstddef>
#include <string_view>
#include <unordered_map>

namespace wirebird::broker {

struct output_context;

/// Charges the interest of one link's peer to the accounts that it is in, and decides whether new
/// interest fits. Lives in the link's session.
///
/// The protocol cannot tell the peer of a refusal, so refused interest is lost until the link
/// reconnects. Closing the link would cost all accounts their messages. A link may therefore exceed
/// an account's share of the heap a little, which lets a short leak pass without a loss.
///
/// Invariants: the excess of one link is at most 1/128 of what the account held at its last
/// admission. With the excess of all links, an account holds at most four sevenths, instead of a
/// half, of what the other accounts leave free.
class interest_charges {
 public:
  interest_charges(output_context& shared, interest_copies copies) noexcept
      : flow_(shared), copies_(copies) {}

  /// Whether the account's share has space for this interest.
  [[nodiscard]] bool fits_share(const account_state&, std::string_view subject,
                                std::string_view queue);
  /// Admits new interest that does not fit the share. returns: false if the excess is used up.
  [[nodiscard]] bool take_excess(const account_state&, std::string_view subject,
                                 std::string_view queue);
  /// Whether new interest fits for an account that this server lacks, of which so many `entries`
  /// are kept.
  [[nodiscard]] bool fits_unknown(std::size_t entries, std::string_view subject,
                                  std::string_view queue) const noexcept;
  /// The subject table has gained or lost this interest.
  void on_change(const account_state&, std::string_view subject, std::string_view queue,
                 bool is_added);

 private:
  friend class invariant_checks;

  struct share {
    heap_charge charge;
    std::size_t excess_bytes = 0;  ///< admitted since the account last had space in its share
  };

  output_context& flow_;
  interest_copies copies_;
  std::unordered_map<account_id, share> by_account_;
};

}  // namespace wirebird::broker
