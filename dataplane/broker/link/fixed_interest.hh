#pragma once

#include "dataplane/broker/options.hh"
#include "dataplane/broker/subjects/link_interest.hh"
#include "dataplane/broker/tenants/local_accounts.hh"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace wirebird::broker {

/// The subjects that a leaf node must send here even if no client wants them: the local names of
/// service imports and the sources of mappings. They stand in this worker's subject table as link
/// interest that gets no messages, for each account that has had such a link. One worker.
class fixed_interest {
 public:
  fixed_interest(const options& rules, local_accounts& tenants, link_interest& linked) noexcept
      : rules_(rules), tenants_(tenants), linked_(linked) {}

  /// Until this is called, the sources of mappings outside `$JS.` are left out: the storage engine
  /// would take them for subscribers, and push messages in vain.
  void include_mappings();
  void cover(account_id);
  /// Covers every account, also those of later snapshots.
  void cover_all();
  /// The snapshot has other accounts.
  void follow_accounts();

 private:
  /// `known`: what the table has of this account, sorted.
  void update(account_id, std::vector<std::string>& known);

  const options& rules_;
  local_accounts& tenants_;
  link_interest& linked_;
  link_peer* peer_ = nullptr;
  std::map<account_id, std::vector<std::string>> subjects_;
  std::uint64_t table_number_ = 0;  ///< of the last table that was followed
  bool covers_all_ = false;
  bool has_mappings_ = false;
};

}  // namespace wirebird::broker
