#pragma once

#include "control/config/rows/row.hh"

/// The block `monitor_authorization`.
namespace wirebird::config {

struct monitor_login_draft;
extern const block_of<monitor_login_draft> monitor_login_fields;

[[nodiscard]] std::vector<monitor_login> read_monitor_logins(reading&, const entry&);
[[nodiscard]] std::optional<value> monitor_logins_value(const std::vector<monitor_login>&);
void compare_monitor_logins(reload_plan&, const options& now, const options& next);

}  // namespace wirebird::config
