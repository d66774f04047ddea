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

extern const block_of<struct account_draft> account_fields;

/// Users, each with the number of the variable that stands for its password.
using numbered_users = std::vector<std::pair<const auth::user*, std::size_t>>;
/// The account as a file has it. `storage` is null for an account without JetStream.
[[nodiscard]] value account_value(const accounts::account&, numbered_users,
                                  const jetstream_limits* storage);

/// Reads the fields of one account. Its users go to `reading::account_users`.
[[nodiscard]] written_account read_account_block(reading&, const std::string& name, const map&);

}  // namespace wirebird::config
