#pragma once

#include "dataplane/mqtt/mqtt_store.hh"

/// The rules for the messages of `$MQTT_rmsgs`.
namespace wirebird::mqtt {

/// Whether the message has the flag, or is a Sparkplug B birth.
[[nodiscard]] bool is_to_be_retained(const mqtt::message&) noexcept;
/// requires: is_to_be_retained().
void retain(mqtt_store&, mqtt::message, response_handler);

/// Whether the publisher of a retained message is a configured user that may no longer publish it.
/// The message stays in the stream, so that it returns with the permission.
[[nodiscard]] bool is_withheld(const mqtt_store&, const mqtt::message&);

}  // namespace wirebird::mqtt
