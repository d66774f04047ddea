#pragma once

#include "protocol/mqtt/properties.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The packets of MQTT 3.1, 3.1.1 and 5, as a server reads and writes them. Views point into the
/// packet. Each `error` is a constant for the log, and is empty for a valid packet.
namespace wirebird::protocol::mqtt {

enum class packet_type : std::uint8_t {
  connect = 1,
  connack,
  publish,
  puback,
  pubrec,
  pubrel,
  pubcomp,
  subscribe,
  suback,
  unsubscribe,
  unsuback,
  pingreq,
  pingresp,
  disconnect,
  auth,
};

enum class version : std::uint8_t { v3_1 = 3, v3_1_1, v5 };

inline constexpr std::size_t fixed_header_bytes_max = 5;
inline constexpr std::size_t body_bytes_max = 0xfffffff;
/// Takes the place of a filter's QoS in SUBACK. MQTT 5 has further reason codes above it.
inline constexpr std::uint8_t refused_qos = 0x80;
inline constexpr std::string_view pingresp_packet{"\xd0\x00", 2};

/// The low four bits of a PUBLISH.
struct publish_flags {
  std::uint8_t qos = 0;
  bool retains = false;
  bool is_duplicate = false;

  [[nodiscard]] static publish_flags of(unsigned bits) noexcept {
    return {static_cast<std::uint8_t>(bits >> 1U & 3U), (bits & 1U) != 0, (bits & 8U) != 0};
  }
  [[nodiscard]] unsigned bits() const noexcept {
    return unsigned{qos} << 1U | (retains ? 1U : 0U) | (is_duplicate ? 8U : 0U);
  }
};

struct fixed_header {
  packet_type type{};
  std::uint8_t flags = 0;
  std::uint8_t size = 0;  ///< of this header; 0 if it is incomplete or invalid
  reason_code error_code = reason_code::malformed_packet;
  std::uint32_t body_size = 0;
  std::string_view error{};

  [[nodiscard]] std::size_t packet_size() const noexcept { return std::size_t{size} + body_size; }
};

struct publish_packet {
  publish_flags flags{};
  std::uint16_t id = 0;
  std::string_view topic{};  ///< subject_of_topic() validates it
  std::string_view payload{};
  std::string_view properties{};  ///< read_properties() validates them
  std::string_view error{};
};

struct connect_packet {
  bool is_clean = false;
  std::uint16_t keep_alive_seconds = 0;
  std::string_view client_id{};
  std::string_view user{};
  std::string_view password{};
  std::optional<publish_packet> will{};
  property_set properties{};
  version level = version::v3_1_1;
  bool is_bridge = false;  ///< its subscriptions have No Local and Retain As Published
  std::string_view error{};
  reason_code error_code = reason_code::malformed_packet;
};

enum class retain_handling : std::uint8_t { always, if_new, never };

/// What MQTT 5 adds to a subscription, and a session keeps.
struct filter_options {
  std::uint32_t identifier = 0;  ///< 0: none
  bool is_no_local = false;
  bool keeps_retain = false;

  [[nodiscard]] bool operator==(const filter_options&) const = default;
};

struct topic_filter {
  std::string subject;  ///< empty if no subject can express the filter
  std::uint8_t qos = 0;
  filter_options options{};
  retain_handling retained = retain_handling::always;
};

/// SUBSCRIBE or UNSUBSCRIBE.
struct filter_packet {
  std::uint16_t id = 0;
  std::vector<topic_filter> filters{};
  std::string_view error{};
  reason_code error_code = reason_code::malformed_packet;
};

/// The end of a DISCONNECT, or of an acknowledgement behind its packet identifier.
struct packet_outcome {
  reason_code code = reason_code::success;
  property_set properties{};  ///< also has any error
};

/// What a successful CONNACK announces in MQTT 5.
struct server_limits {
  std::string_view assigned_client_id{};
  std::uint32_t maximum_packet_size = 0;  ///< 0 announces nothing, as for the next member
  std::uint16_t topic_alias_maximum = 0;
  bool rejects_qos2 = false;
};

[[nodiscard]] inline packet_type type_of(char first) noexcept {
  return static_cast<packet_type>(static_cast<std::uint8_t>(first) >> 4U);
}

/// Reads the header of a client's packet, and checks its flags and size. requires: some input.
[[nodiscard]] fixed_header read_fixed_header(std::string_view input,
                                             version = version::v3_1_1) noexcept;
[[nodiscard]] connect_packet read_connect(std::string_view body);
[[nodiscard]] publish_packet read_publish(std::uint8_t flags, std::string_view body,
                                          version = version::v3_1_1) noexcept;
[[nodiscard]] filter_packet read_filters(packet_type, std::string_view body,
                                         version = version::v3_1_1);
[[nodiscard]] packet_outcome read_outcome(std::string_view rest, packet_type);
/// returns: 0 if the identifier is missing or invalid.
[[nodiscard]] std::uint16_t read_packet_id(std::string_view body) noexcept;

[[nodiscard]] std::string connack_packet(version, bool has_session, const server_limits&);
/// returns: a CONNACK; an empty text if this version has no code for the reason.
[[nodiscard]] std::string refusal_packet(version, reason_code);
[[nodiscard]] std::string disconnect_packet(reason_code);
/// PUBACK, PUBREC, PUBREL or PUBCOMP. Only MQTT 5 has another code than `success`.
[[nodiscard]] std::string ack_packet(packet_type, std::uint16_t id,
                                     reason_code = reason_code::success);
/// SUBACK or UNSUBACK. The `qos` of each filter is its reason code.
[[nodiscard]] std::string filter_ack_packet(packet_type, const filter_packet&, version);
/// Whether the length fields of a PUBLISH can express these sizes.
[[nodiscard]] inline bool fits_publish(std::size_t topic, std::size_t payload) noexcept {
  return topic <= UINT16_MAX && topic + payload + 4 <= body_bytes_max;
}
/// Appends a PUBLISH without its payload. requires: fits_publish().
void append_publish_front(std::string& out, publish_flags, std::uint16_t id, std::string_view topic,
                          std::size_t payload_size);
/// The same with the payload.
inline void append_publish(std::string& out, publish_flags flags, std::uint16_t id,
                           std::string_view topic, std::string_view payload) {
  out.reserve(out.size() + fixed_header_bytes_max + 4 + topic.size() + payload.size());
  append_publish_front(out, flags, id, topic, payload.size());
  out.append(payload);
}
/// Appends a whole PUBLISH of MQTT 5. returns: false if it would exceed `bytes_max`.
[[nodiscard]] bool append_publish(std::string& out, const publish_packet&, std::size_t bytes_max);
/// Changes such a packet if its properties begin with the Message Expiry Interval.
void set_message_expiry(std::string& packet, std::uint32_t seconds);

/// returns: a line for the protocol trace, without credentials or payload. The packet may be cut.
[[nodiscard]] std::string describe(std::string_view packet, version = version::v3_1_1);

}  // namespace wirebird::protocol::mqtt
