#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/flow/flow_state.hh"
#include "dataplane/broker/tenants/account_state.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "protocol/mapping/subject_mappings.hh"

#include <string_view>

namespace wirebird::broker {

/// returns: null if the account does not map the subject.
[[nodiscard]] inline const protocol::subject_mapping* mapping_for(
    const account_state& account, std::string_view subject) noexcept {
  return account.has_mappings ? account.defined->mappings.find(subject) : nullptr;
}

[[nodiscard]] inline bool has_mappings(const account_state& account) noexcept {
  return account.has_mappings;
}

/// Applies the subject mappings of accounts to messages from clients, links and imports.
class subject_mapper {
 public:
  subject_mapper(flow_state& flow, const server_names& names, random& choices) noexcept
      : flow_(flow), names_(names), choices_(choices) {}

  /// returns: the new subject of one message, valid until the next transform. It is empty if the
  /// mapping drops the message, or if the subject becomes too long, which counts as a loss.
  [[nodiscard]] std::string_view apply(const protocol::subject_mapping& mapping,
                                       std::string_view subject) noexcept {
    const protocol::subject_transform* const chosen =
        mapping.choose(names_.cluster, choices_.next());
    if (chosen == nullptr) return {};
    const std::string_view mapped = chosen->apply(subject, flow_.subject_buffer, choices_.next());
    if (mapped.empty()) flow_.counts.import_messages_lost.add();
    return mapped;
  }

 private:
  flow_state& flow_;
  const server_names& names_;
  random& choices_;
};

}  // namespace wirebird::broker
