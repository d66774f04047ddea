#pragma once

#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Whether the consumer of an MQTT subscription delivers a live message too.
enum class stored_copy : std::uint8_t { none, possible, certain };

/// PUBLISH packets with QoS 0 and one topic, which the fan-out has encoded for a subscription.
struct live_packets {
  std::string_view sid;
  std::string_view subject;
  std::string_view bytes;
  stored_copy copy = stored_copy::none;
  std::uint8_t published_qos = 0;
};

/// A message for one subscription of an MQTT client.
struct outgoing_message {
  std::string_view sid;
  std::string_view subject;
  std::string_view headers;
  std::string_view payload;
  std::string_view reply{};
};

}  // namespace wirebird::broker
