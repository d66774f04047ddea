#pragma once

#include "dataplane/broker/api/local_client.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/tenants/local_accounts.hh"

#include <map>
#include <string>
#include <vector>

namespace wirebird::broker {

/// Predicts where imports carry the message of a client, without publishing it. One worker.
class import_targets {
 public:
  import_targets(local_accounts& tenants, subscriptions& interest, subject_mapper& mapper) noexcept
      : tenants_(tenants), interest_(interest), mapper_(mapper) {}

  /// Each target is listed once, and the origin is not listed. The mappings of exporters apply.
  [[nodiscard]] std::vector<import_target> find(const account_state&, std::string_view subject,
                                                bool with_services);

 private:
  struct importer_list {
    std::uint64_t table = UINT64_MAX;  ///< the number of the account table that was searched
    std::vector<account_id> accounts;
  };

  [[nodiscard]] const std::vector<account_id>& importers_of(const account_state& exporter);
  /// `way`: the exports that the message has passed. As in account_bridge, none is passed twice.
  void follow_services(const account_state&, const std::string& subject,
                       std::vector<const accounts::export_rule*>& way,
                       std::vector<import_target>& found);

  local_accounts& tenants_;
  subscriptions& interest_;
  subject_mapper& mapper_;
  std::map<account_id, importer_list> importers_;  ///< by exporter
};

}  // namespace wirebird::broker
