#pragma once

#include "control/daemon/plane/snapshot.hh"
#include "control/daemon/system/message_context.hh"
#include "protocol/plane/memory_layout.hh"

#include <string>
#include <vector>

namespace wirebird::control {

/// A message of this server for the system account.
struct system_message {
  std::string subject;
  std::string body;
};

/// returns: the event about an account's number of clients. requires: the snapshot has the
/// statistics of accounts.
[[nodiscard]] std::string connections_event(const std::string& account, const snapshot&,
                                            message_context&);

/// Whether the client has joined or left an account. Otherwise only its login has failed.
[[nodiscard]] bool changes_account(const client_report&);

/// returns: CONNECT, DISCONNECT or AUTH.ERR; the last two for a client that has lost its login.
[[nodiscard]] std::vector<system_message> events_of(const client_report&, const snapshot&,
                                                    message_context&);

}  // namespace wirebird::control
