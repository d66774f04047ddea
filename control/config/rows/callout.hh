#pragma once

#include "control/config/rows/row.hh"

#include <optional>

/// The options of logins by token: `auth_callout`, `default_sentinel` and `jwt_cookie`.
namespace wirebird::config {

[[nodiscard]] std::optional<auth::callout_rules> read_callout(reading&, const entry&);
extern const block_of<auth::callout_rules> callout_fields;

/// Prepares the other options for these, once all are read.
result<> settle_token_logins(reading&);

}  // namespace wirebird::config
