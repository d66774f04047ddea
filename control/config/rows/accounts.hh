#pragma once

#include "control/config/rows/reading.hh"

#include <optional>
#include <string>

/// Block `accounts`. Its users join those of `authorization`, each with its account.
namespace wirebird::config {

void read_accounts(reading&, const entry&);
/// Reads `mappings` at the top level, which belong to the account `$G`.
void read_global_mappings(reading&, const entry&);
/// Whether the file defines the account, or the server always has it.
[[nodiscard]] bool has_account(const options&, const std::string& name);
/// Adds the users of all accounts to the rules, once everything has been read.
void place_accounts(reading&);
/// Fails if `system_account` names no account.
result<> check_system_account(const reading&);
/// Fails if routes cannot carry the name of an account.
result<> check_account_name(const options&);
/// Applies `no_system_account`: empties the name of the system account, unless `accounts` has it.
void drop_unwanted_system_account(reading&);
/// The block as a file has it. Nothing: there is none.
[[nodiscard]] std::optional<value> accounts_value(const options&);
[[nodiscard]] std::optional<value> global_mappings_value(const options&);

/// The top-level `rate_limit` and `slow_consumer`, which are for `$G`.
void read_global_flow_option(reading&, const entry&);
[[nodiscard]] std::optional<value> global_rate_limit_value(const options&);
[[nodiscard]] std::optional<value> global_slow_consumer_value(const options&);

}  // namespace wirebird::config
