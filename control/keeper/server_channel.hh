#pragma once

#include "control/keeper/keeper_messages.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <optional>
#include <set>
#include <span>
#include <string_view>

#include <sys/types.h>

/// The keeper's end of its socket to wirebird.
namespace wirebird::agent {

struct waiting_commands {
  std::set<keeper_command> types;
  owned_descriptor setup;               ///< of the last keeper_command::configure
  owned_descriptor candidate;           ///< of the last query
  owned_descriptor worker;              ///< of keeper_command::group_commit
  std::optional<keeper_command> query;  ///< the last one; wirebird has given up on earlier ones
  char query_id = 0;
};

/// Receives a packet that may come with one descriptor. returns: as recvmsg(2).
[[nodiscard]] ssize_t receive_with_descriptor(int socket, std::span<char> bytes, int flags,
                                              owned_descriptor& received) noexcept;
/// It does not block. returns: nothing if wirebird is gone.
[[nodiscard]] std::optional<waiting_commands> receive_commands();
void send_report(keeper_report, std::string_view text = {});

}  // namespace wirebird::agent
