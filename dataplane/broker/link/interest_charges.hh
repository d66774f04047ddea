#pragma once

#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/tenants/account_state.hh"

#include <cstddef>
#include <map>
#include <string_view>
#include <unordered_map>

namespace wirebird::broker {

struct output_context;

/// Charges the interest of one link's peer to the accounts that it is in, and decides whether new
/// interest fits. Lives in the link's session.
///
/// Interest fits the *share* while it leaves a reserve free. One of several accounts leaves as much
/// as it holds. With a single account, a link leaves as much as it holds, between the small and the
/// large reserve of heap_rules.hh, so that smaller links and clients find room beside a leak.
///
/// The owner of refused interest gets no error, so a link may go on into the reserve. This *excess*
/// is limited for each family (interest_family.hh), of which a leak fills only its own.
///
/// Invariants: a link leaves free 3/4 of the reserve and its excess, or with a single account half
/// of the small reserve and 1/4 of its excess. It also leaves eight times the family's excess.
class interest_charges {
 public:
  interest_charges(output_context& shared, interest_copies copies) noexcept
      : flow_(shared), copies_(copies) {}

  /// returns: what a line is charged.
  [[nodiscard]] std::size_t bytes_of(std::string_view subject,
                                     std::string_view queue) const noexcept {
    return subscription_bytes(subject, queue, {}, copies_);
  }
  /// Whether the share has space for this interest.
  [[nodiscard]] bool fits_share(const account_state&, std::string_view subject,
                                std::string_view queue);
  /// Admits new interest that does not fit the share. returns: false if the excess is used up.
  [[nodiscard]] bool take_excess(const account_state&, std::string_view subject,
                                 std::string_view queue);
  /// Whether new interest of the storage engine fits beyond the share. Streams must not go deaf
  /// because clients have filled the heap, so only a flood of the engine's own is refused.
  [[nodiscard]] bool fits_engine(const account_state&);
  /// Whether new interest fits for an account that this server lacks, of which so many `entries`
  /// are kept.
  [[nodiscard]] bool fits_unknown(std::size_t entries, std::string_view subject,
                                  std::string_view queue) const noexcept;
  /// Whether the share has space for so many bytes. With `has_margin`, the reserve counts a quarter
  /// more.
  [[nodiscard]] bool has_space(const account_state&, std::size_t bytes, bool has_margin);
  /// The subject table has gained or lost this interest.
  void on_change(const account_state&, std::string_view subject, std::string_view queue,
                 bool is_added);

 private:
  friend class invariant_checks;

  struct share {
    heap_charge charge;
    std::size_t single_bytes = 0;  ///< the charge with one copy of each subject
    std::size_t excess_bytes = 0;  ///< admitted since the account last had space in its share
    std::map<std::size_t, std::size_t> excess_by_family;  ///< its parts, none of which is 0
  };

  [[nodiscard]] std::size_t reserve_of(const account_state&, const share&) const noexcept;

  output_context& flow_;
  interest_copies copies_;
  std::unordered_map<account_id, share> by_account_;
};

}  // namespace wirebird::broker
