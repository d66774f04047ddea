#pragma once

#include "dataplane/broker/connection/subscriber.hh"
#include "protocol/engine_events.hh"
#include "protocol/subject_sets.hh"

#include <string_view>

/// The events about a storage engine that clients of the system account do not get, for which their
/// subscriptions are `filtered`. The engine's own events are for wirebird-control. The SHUTDOWN
/// events about it are for other servers, and a client would take the running node for stopped.
namespace wirebird::broker {

[[nodiscard]] inline bool is_system_client(const subscriber& client) noexcept {
  return client.terms().account == &client.flow().tenants.system() && !client.terms().is_control;
}

[[nodiscard]] inline bool may_match_hidden_event(const subscriber& client,
                                                 std::string_view subscription) noexcept {
  return is_system_client(client) && (protocol::overlap(subscription, "$SYS.SERVER.*.SHUTDOWN") ||
                                      protocol::overlap(subscription, "$SYS._ENGINE.*"));
}

[[nodiscard]] inline bool is_hidden_event(const subscriber& client,
                                          std::string_view subject) noexcept {
  if (!is_system_client(client)) return false;
  if (subject.starts_with("$SYS._ENGINE.")) return true;  // protocol::engine_events_subject()
  constexpr std::string_view suffix = ".SHUTDOWN";
  if (!subject.ends_with(suffix) || !subject.starts_with("$SYS.SERVER.")) return false;
  subject.remove_suffix(suffix.size());
  return subject.ends_with(protocol::engine_id_suffix);
}

}  // namespace wirebird::broker
