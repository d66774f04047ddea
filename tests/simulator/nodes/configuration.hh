#pragma once

#include "dataplane/worker/orders.hh"
#include "tests/simulator/nodes/login_service.hh"
#include "tests/simulator/nodes/node.hh"

namespace wirebird::simulator {

/// returns: the snapshot with which a node starts.
[[nodiscard]] worker::snapshot first_snapshot(const node&, const account_options&);
/// Replaces the account table of the rules by its successor.
void set_accounts(broker::options&, const account_options&);
[[nodiscard]] user_directory users_of(const account_options&, std::uint64_t generation);

}  // namespace wirebird::simulator
