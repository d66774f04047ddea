#pragma once

#include "control/config/rows/row.hh"

#include <optional>

namespace wirebird::config {

extern const block_of<mqtt_options> mqtt_fields;

/// A block without a port has no effect, as in nats-server.
void read_mqtt_block(reading&, const entry&);
/// Fails if the listener does not fit the other options.
result<> check_mqtt(const options&);

/// The block as a file has it, but a variable stands for each secret.
[[nodiscard]] std::optional<value> mqtt_value(const options&);
void check_mqtt_change(reload_plan&, const options& now, const options& next);

}  // namespace wirebird::config
