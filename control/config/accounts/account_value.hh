#pragma once

#include "control/config/file/value.hh"
#include "dataplane/accounts/account.hh"
#include "protocol/mapping/subject_mappings.hh"

/// Accounts and mappings as a file has them, for `--effective`.
namespace wirebird::config {

/// `users`: the entries of the account's users.
[[nodiscard]] value account_value(const accounts::account&, array users);
[[nodiscard]] value mappings_value(const protocol::subject_mappings&);

}  // namespace wirebird::config
