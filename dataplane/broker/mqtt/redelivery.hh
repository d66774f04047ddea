#pragma once

#include "dataplane/broker/mqtt/mqtt_store.hh"

namespace wirebird::broker {

/// The messages that a consumer has sent to earlier connections without an acknowledgement.
struct unacknowledged_messages {
  std::uint64_t count = 0;
  std::uint64_t last_sequence = 0;  ///< none of them has a higher one
  mqtt::api_response outage{};      ///< has failed if JetStream could not be asked
};

/// Makes a consumer of `$MQTT_msgs` repeat those messages before it sends new ones. `known` has
/// the sequences that the ledger lists.
void request_redelivery(mqtt_store&, const std::string& consumer, std::vector<std::uint64_t> known,
                        std::function<void(const unacknowledged_messages&)> done);

}  // namespace wirebird::broker
