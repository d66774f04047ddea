#pragma once

#include "dataplane/broker/tenants/account_state.hh"
#include "protocol/mapping/subject_mappings.hh"
#include "protocol/publish_run.hh"

#include <cstdint>
#include <string_view>

/// Applies the subject mappings of an account to messages from clients, links and imports.
namespace wirebird::broker {

struct broker_state;

/// returns: null if the account does not map the subject.
[[nodiscard]] inline const protocol::subject_mapping* mapping_for(
    const account_state& account, std::string_view subject) noexcept {
  return account.is_inspected ? account.defined->mappings.find(subject) : nullptr;
}

/// returns: the new subject of one message, valid until the next transform. It is empty if the
/// mapping drops the message, or if the subject becomes too long, which counts as a loss.
[[nodiscard]] std::string_view map_message(broker_state&, const protocol::subject_mapping&,
                                           std::string_view subject) noexcept;

/// The same for the first message of a run. It cuts the run in front of the first message that may
/// get another subject. `first_number` counts the earlier messages of the publisher.
[[nodiscard]] std::string_view map_run(broker_state&, const protocol::subject_mapping&,
                                       protocol::publish_run&, std::uint64_t publisher_id,
                                       std::uint64_t first_number) noexcept;

}  // namespace wirebird::broker
