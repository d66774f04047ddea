#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/tenants/account_state.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "protocol/mapping/subject_mappings.hh"

#include <string_view>
#include <vector>

namespace wirebird::broker {

/// returns: null if the account does not map the subject.
[[nodiscard]] inline const protocol::subject_mapping* mapping_for(
    const account_state& account, std::string_view subject) noexcept {
  return account.has_mappings ? account.defined->mappings.find(subject) : nullptr;
}

/// Applies the subject mappings of accounts to messages from clients, links and imports.
class subject_mapper {
 public:
  subject_mapper(std::vector<char>& buffer, counters& counts, const server_names& names,
                 random& choices) noexcept
      : buffer_(buffer), counts_(counts), names_(names), choices_(choices) {}

  /// returns: the subject behind an import, valid until the next transform; empty if too long.
  [[nodiscard]] std::string_view transform(const protocol::subject_transform& rule,
                                           std::string_view subject) const noexcept {
    return rule.apply(subject, buffer_);
  }
  /// returns: the new subject of one message, valid until the next transform. It is empty if the
  /// mapping drops the message, or if the subject becomes too long, which counts as a loss.
  [[nodiscard]] std::string_view apply(const protocol::subject_mapping& mapping,
                                       std::string_view subject) noexcept {
    const protocol::subject_transform* const chosen =
        mapping.choose(names_.cluster, choices_.next());
    if (chosen == nullptr) return {};
    const std::string_view mapped = chosen->apply(subject, buffer_, choices_.next());
    if (mapped.empty()) counts_.import_messages_lost.add();
    return mapped;
  }

 private:
  std::vector<char>& buffer_;
  counters& counts_;
  const server_names& names_;
  random& choices_;
};

}  // namespace wirebird::broker
