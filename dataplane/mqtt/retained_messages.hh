#pragma once

#include "dataplane/mqtt/mqtt_store.hh"

/// Writes to `$MQTT_rmsgs`.
namespace wirebird::mqtt {

/// Whether the message has the flag, or is a Sparkplug B birth.
[[nodiscard]] bool is_to_be_retained(const mqtt::message&) noexcept;
/// requires: is_to_be_retained().
void retain(mqtt_store&, mqtt::message, response_handler);

/// Deletes what this server has retained for users that may no longer publish it.
void delete_forbidden_retained(mqtt_store&);

}  // namespace wirebird::mqtt
