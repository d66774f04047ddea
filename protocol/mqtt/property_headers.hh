#pragma once

#include "protocol/mqtt/properties.hh"

/// The properties of a message as NATS headers. "Lines" are header lines that end in CR LF, without
/// the first and the last line of a block. Times are Unix milliseconds.
namespace wirebird::protocol::mqtt {

/// The subject of the response topic, in Base64.
inline constexpr std::string_view response_header = "Nmqtt-Response";
/// The hash of the publisher's client ID, if the publisher has a subscription with No Local.
inline constexpr std::string_view publisher_header = "Nmqtt-Client";
/// The publisher has set RETAIN.
inline constexpr std::string_view retain_line = "Nmqtt-Retain:1\r\n";
/// JetStream stores at most 64 KiB of headers, which may also contain the subject.
inline constexpr std::size_t property_lines_bytes_max = 32 * 1024;

/// Leaves out the expiry. Text that is not safe in a header is encoded. requires: no error.
[[nodiscard]] std::string lines_of(const property_set&);
[[nodiscard]] std::string expiry_line(std::uint32_t seconds, std::uint64_t now);
/// returns: the lines of a stored header block that are properties.
[[nodiscard]] std::string property_lines_in(std::string_view block);
/// returns: an empty text if there are no lines.
[[nodiscard]] std::string block_of(std::string_view lines);
/// returns: 0 if the message does not expire.
[[nodiscard]] std::uint64_t expiry_in(std::string_view block) noexcept;
[[nodiscard]] inline bool has_expired(std::uint64_t expiry, std::uint64_t now) noexcept {
  return expiry != 0 && expiry <= now;
}
[[nodiscard]] std::uint32_t seconds_until(std::uint64_t expiry, std::uint64_t now) noexcept;

/// What a header block means to an MQTT 5 subscriber.
struct message_properties {
  std::uint64_t expiry = 0;
  std::string response_subject{};
  std::optional<std::string> correlation_data{};
  std::string encoded{};  ///< the payload format, the content type and the user properties
  std::string_view publisher{};
  bool retains = false;

  /// returns: the properties of a PUBLISH, beginning with the expiry. An identifier of 0 is none.
  [[nodiscard]] std::string section(std::uint32_t subscription_id, std::uint64_t now) const;
};

/// Any NATS client may have written the block. Headers that MQTT cannot express are left out.
[[nodiscard]] message_properties properties_in(std::string_view block);

}  // namespace wirebird::protocol::mqtt
