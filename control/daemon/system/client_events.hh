#pragma once

#include "control/daemon/plane/snapshot.hh"
#include "control/daemon/system/message_context.hh"
#include "protocol/plane/memory_layout.hh"

#include <string>

namespace wirebird::control {

/// A client that has come or gone, or whose login has failed.
struct client_report : protocol::plane::connection_row {
  std::string token;  ///< as in protocol::plane::account_client
};

/// A message of this server for the system account.
struct system_message {
  std::string subject;
  std::string body;
};

/// returns: the event about an account's number of clients. requires: the snapshot has the
/// statistics of accounts.
[[nodiscard]] std::string connections_event(const std::string& account, const snapshot&,
                                            message_context&);

/// Whether the row describes a failed login.
[[nodiscard]] bool has_failed(const protocol::plane::connection_row&);

/// returns: the event about a client that has come or gone (`stop_ns` and `reason` are set), or
/// whose login has failed.
[[nodiscard]] system_message event_of(const client_report&, const snapshot&, message_context&);

}  // namespace wirebird::control
