#pragma once

#include "control/config/accounts/account_block.hh"

#include <vector>

namespace wirebird::config {

/// Checks exports and imports against the accounts that they name, and refuses cycles.
/// returns: the finished accounts, in the same order. requires: distinct names.
[[nodiscard]] accounts::account_list link_accounts(reading&, std::vector<written_account>);

}  // namespace wirebird::config
