#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The packets of MQTT 3.1 and 3.1.1, as a server reads and writes them. Views point into the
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
};

enum class connect_code : std::uint8_t {
  accepted,
  unacceptable_version,
  identifier_rejected,
  server_unavailable,
  bad_credentials,
  not_authorized,
  qos2_will_rejected = 0x10,  ///< nats-server's own
};

inline constexpr std::size_t fixed_header_bytes_max = 5;
inline constexpr std::size_t body_bytes_max = 0xfffffff;
/// Takes the place of a filter's QoS in SUBACK.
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
  std::uint32_t body_size = 0;
  std::string_view error{};

  [[nodiscard]] std::size_t packet_size() const noexcept { return std::size_t{size} + body_size; }
};

struct publish_packet {
  publish_flags flags{};
  std::uint16_t id = 0;
  std::string_view topic{};  ///< subject_of_topic() validates it
  std::string_view payload{};
  std::string_view error{};
};

struct connect_packet {
  bool is_clean = false;
  std::uint16_t keep_alive_seconds = 0;
  std::string_view client_id{};
  std::string_view user{};
  std::string_view password{};
  std::optional<publish_packet> will{};
  bool is_version_3_1 = false;
  std::string_view error{};
  std::optional<connect_code> refusal{};  ///< set if the error has a CONNACK
};

struct topic_filter {
  std::string subject;  ///< empty if no subject can express the filter
  std::uint8_t qos = 0;
};

/// SUBSCRIBE or UNSUBSCRIBE.
struct filter_packet {
  std::uint16_t id = 0;
  std::vector<topic_filter> filters{};
  std::string_view error{};
};

[[nodiscard]] inline packet_type type_of(char first) noexcept {
  return static_cast<packet_type>(static_cast<std::uint8_t>(first) >> 4U);
}

/// Reads the header of a client's packet, and checks its flags and size. requires: some input.
[[nodiscard]] fixed_header read_fixed_header(std::string_view input,
                                             bool is_version_3_1 = false) noexcept;
[[nodiscard]] connect_packet read_connect(std::string_view body) noexcept;
[[nodiscard]] publish_packet read_publish(std::uint8_t flags, std::string_view body) noexcept;
[[nodiscard]] filter_packet read_filters(packet_type, std::string_view body);
/// returns: 0 if the identifier is missing or invalid.
[[nodiscard]] std::uint16_t read_packet_id(std::string_view body) noexcept;

[[nodiscard]] std::string connack_packet(connect_code, bool has_session = false);
/// PUBACK, PUBREC, PUBREL, PUBCOMP or UNSUBACK.
[[nodiscard]] std::string ack_packet(packet_type, std::uint16_t id);
[[nodiscard]] std::string suback_packet(const filter_packet&);
/// Whether the length fields of a PUBLISH can express these sizes.
[[nodiscard]] inline bool fits_publish(std::size_t topic, std::size_t payload) noexcept {
  return topic <= UINT16_MAX && topic + payload + 4 <= body_bytes_max;
}
/// Appends a PUBLISH without its payload. requires: fits_publish().
void append_publish_front(std::string& out, publish_flags, std::uint16_t id, std::string_view topic,
                          std::size_t payload_size);

/// returns: a line for the protocol trace, without credentials or payload. The packet may be cut.
[[nodiscard]] std::string describe(std::string_view packet);

}  // namespace wirebird::protocol::mqtt
