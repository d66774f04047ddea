#pragma once

#include "dataplane/broker/message/link_output.hh"
#include "dataplane/broker/message/publication.hh"

#include <string_view>

/// The system account has no JetStream, so the storage engine refuses its calls for streams and
/// consumers. But the engine answers only a client or a leaf connection with that error, and a
/// clustered engine gets each call over a route. So the node at which the call enters the cluster
/// has to answer.
namespace wirebird::broker {

/// Whether the link is the route of a clustered engine, and the subject is a call that only an
/// account with JetStream may make. Pulls and direct gets are no such calls.
[[nodiscard]] inline bool is_storage_call_on_route(const link_output& link,
                                                   std::string_view subject) noexcept {
  return link.system != nullptr && link.names_account &&
         (subject.starts_with("$JS.API.STREAM.") ||
          (subject.starts_with("$JS.API.CONSUMER.") &&
           !subject.starts_with("$JS.API.CONSUMER.MSG.NEXT.")));
}

/// Whether a client or a leaf connection of this server has made the call for the system account
/// itself, and expects a response that no import provides.
/// requires: the message is in the system account.
[[nodiscard]] bool is_own_call_of_system_account(const publication&);

}  // namespace wirebird::broker
