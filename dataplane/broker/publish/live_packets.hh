#pragma once

#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Whether the consumer of an MQTT subscription delivers a live message too.
enum class stored_copy : std::uint8_t { none, possible, certain };

struct publication;

/// PUBLISH packets with QoS 0 and one topic, which the fan-out has encoded for a subscription. For
/// a stored copy or a shared subscription, the first message of `message` is offered before that.
struct live_packets {
  std::string_view sid;
  std::string_view subject;
  std::string_view bytes;
  stored_copy copy = stored_copy::none;
  const publication* message = nullptr;
  std::string_view reply{};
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
