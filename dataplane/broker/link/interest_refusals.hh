#pragma once

#include "dataplane/broker/tenants/account_state.hh"
#include "dataplane/broker/types/events.hh"
#include "dataplane/broker/types/link_census.hh"

#include <cstddef>
#include <string_view>
#include <vector>

namespace wirebird::broker {

struct output_context;

/// Shows the operator that one link lacks interest of its peer, which it has refused for lack of
/// memory (link/interest_charges.hh) or at the limit of a leaf connection. Those subscribers can
/// miss messages until link/interest_recovery.hh has got it again. Lives in the link's session.
///
/// Invariant: the worker's census counts the link once, from count_link() until clear().
class interest_refusals {
 public:
  interest_refusals(output_context& shared, refusing_links& census) noexcept
      : flow_(shared), census_(census) {}

  /// Counts a refusal for lack of memory, and logs the first one of each account. The accounts that
  /// this server lacks, for which `known` is null, count as one.
  void add(const client_identity& link, std::string_view account_name, const account_state* known);
  /// Includes the link in the census. requires: the link is open.
  void count_link(link_class) noexcept;
  /// The link lacks nothing any more, or is closed.
  void clear() noexcept;

 private:
  output_context& flow_;
  refusing_links& census_;
  std::size_t* count_ = nullptr;  ///< the member of the census that includes this link
  std::vector<const account_state*> logged_;
};

}  // namespace wirebird::broker
