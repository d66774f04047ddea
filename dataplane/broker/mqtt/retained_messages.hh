#pragma once

#include "dataplane/broker/mqtt/mqtt_store.hh"

/// Retained messages live in JetStream alone, so no worker or server has a copy to keep current.
namespace wirebird::broker {

/// Whether the message has the flag, or is a Sparkplug B birth.
[[nodiscard]] bool is_to_be_retained(const mqtt::message&) noexcept;
/// requires: is_to_be_retained().
void retain(mqtt_store&, mqtt::message, response_handler);

/// Subscribers get a message before JetStream has stored it, so a new subscription could miss both
/// copies. This waits until the writes that are on their way to the stream can be read.
void await_retained_writes(mqtt_store&, response_handler done);

/// returns: whether to go on.
using retained_visitor = std::function<bool(const mqtt::message&, std::uint64_t sequence)>;
/// Visits the retained messages that match, in no particular order.
void visit_retained(mqtt_store&, std::string_view pattern, retained_visitor, response_handler done);
/// Deletes what this server has retained for users that may no longer publish it.
void delete_forbidden_retained(mqtt_store&);

}  // namespace wirebird::broker
