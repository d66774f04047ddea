#pragma once

#include "control/config/accounts/exports.hh"
#include "control/config/accounts/imports.hh"
#include "dataplane/accounts/account.hh"

#include <vector>

namespace wirebird::config {

/// One account of the block `accounts`, as it is written.
struct written_account {
  accounts::account settings;  ///< without exports and imports
  std::vector<written_export> exports{};
  std::vector<written_import> imports{};
};

/// Reads the fields of one account. Its users go to `reading::account_users`.
[[nodiscard]] written_account read_account_block(reading&, const std::string& name, const map&);

}  // namespace wirebird::config
