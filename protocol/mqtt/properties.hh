#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The properties and reason codes of MQTT 5.
namespace wirebird::protocol::mqtt {

enum class reason_code : std::uint8_t {
  success = 0,
  no_subscription_existed = 0x11,
  unspecified_error = 0x80,
  malformed_packet = 0x81,
  protocol_error = 0x82,
  unsupported_version = 0x84,
  invalid_client_id = 0x85,
  bad_credentials = 0x86,
  not_authorized = 0x87,
  server_unavailable = 0x88,
  server_busy = 0x89,
  server_shutting_down = 0x8b,
  bad_authentication_method = 0x8c,
  keep_alive_timeout = 0x8d,
  session_taken_over = 0x8e,
  invalid_filter = 0x8f,
  invalid_topic = 0x90,
  packet_id_not_found = 0x92,
  invalid_topic_alias = 0x94,
  packet_too_large = 0x95,
  quota_exceeded = 0x97,
  administrative_action = 0x98,
  qos_not_supported = 0x9b,
  maximum_connect_time = 0xa0,
};

enum class property_id : std::uint8_t {
  payload_format = 0x01,
  message_expiry = 0x02,
  content_type = 0x03,
  response_topic = 0x08,
  correlation_data = 0x09,
  subscription_id = 0x0b,
  session_expiry = 0x11,
  assigned_client_id = 0x12,
  authentication_method = 0x15,
  authentication_data = 0x16,
  request_problem_information = 0x17,
  will_delay = 0x18,
  request_response_information = 0x19,
  server_reference = 0x1c,
  reason_string = 0x1f,
  receive_maximum = 0x21,
  topic_alias_maximum = 0x22,
  topic_alias = 0x23,
  maximum_qos = 0x24,
  user_property = 0x26,
  maximum_packet_size = 0x27,
};

/// Where a client has sent properties. Each place allows other ones.
enum class property_place : std::uint8_t {
  connect,
  will,
  publish,
  acknowledgement,
  subscribe,
  unsubscribe,
  disconnect
};

inline constexpr std::uint32_t never_expires = UINT32_MAX;
inline constexpr std::uint32_t subscription_id_max = 0xfffffff;
inline constexpr std::size_t user_properties_max = 1024;

/// Views point into the packet.
struct property_set {
  std::optional<std::uint8_t> payload_format{};
  std::optional<std::uint32_t> message_expiry{};
  std::optional<std::string_view> content_type{};
  std::optional<std::string_view> response_topic{};
  std::optional<std::string_view> correlation_data{};
  std::vector<std::pair<std::string_view, std::string_view>> user{};
  std::optional<std::uint16_t> topic_alias{};
  std::optional<std::uint32_t> subscription_id{};
  std::optional<std::uint32_t> session_expiry{};
  std::uint32_t will_delay = 0;
  std::uint32_t maximum_packet_size = UINT32_MAX;
  std::uint16_t receive_maximum = UINT16_MAX;
  bool has_authentication_method = false;
  std::string_view error{};
  reason_code error_code = reason_code::malformed_packet;
};

/// `section`: the properties without their length.
[[nodiscard]] property_set read_properties(std::string_view section, property_place);

/// Appends the identifier. returns: `out`, for the value.
inline std::string& begin_property(std::string& out, property_id id) {
  return out += static_cast<char>(id);
}

}  // namespace wirebird::protocol::mqtt
