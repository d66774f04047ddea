#pragma once

#include "control/config/options.hh"
#include "control/keeper/account_requests.hh"
#include "control/keeper/keeper_messages.hh"

#include <optional>
#include <vector>

/// A standalone engine reserves the storage limits of its accounts. One configured account that
/// does not fit prevents its start, and in a reload leaves arbitrary others without JetStream.
namespace wirebird::agent {

using configured_accounts = std::vector<config::engine_account>;

struct engine_usage : engine_capacity {
  bool has_memory_streams = true;
};

/// `report`: the reply to keeper_command::measure.
result<engine_usage> parse_usage(const std::string& report);
/// returns: the command whose report the next two checks need of a running engine.
[[nodiscard]] std::optional<keeper_command> needed_measurement(const config::options& now,
                                                               const config::options& next,
                                                               const configured_accounts& before);

/// Checks that the accounts of the options fit. `before`: those that the engine has. `running`:
/// null if no engine runs.
result<> check_reservations(const config::options&, const configured_accounts& before,
                            const result<engine_usage>* running);

/// The same for a start, with the limits of the store that the options leave to the engine or set
/// to 0. `defaults`: what the engine would choose at most; a total of 0 is unknown.
result<> check_default_capacity(const config::options&, const engine_capacity& defaults);

/// A running engine can only raise `max_file_store` and `max_memory_store`. For any other change of
/// them, this checks that a restart of the engine loses nothing.
result<> check_store_limits(const config::options& now, const config::options& next,
                            const result<engine_usage>* running);

/// The engine applies accounts in any order. returns: if storage moves from some accounts to
/// others, the state in which it is free.
[[nodiscard]] std::optional<configured_accounts> with_storage_released(
    const configured_accounts& before, const configured_accounts& after);

}  // namespace wirebird::agent
