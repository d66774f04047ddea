#pragma once

#include "dataplane/base/bytes.hh"

#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::relay {

/// Follows the packets that an MQTT 3.1.1 client sends, in pieces of any size, and keeps only its
/// user name. The fields of each packet must fill its length exactly: nats-server goes by the
/// fields, so a wrong length could hide a PUBLISH from a reader that goes by the length.
class mqtt_scanner {
 public:
  enum class content : std::uint8_t {
    other,
    publish_start,  ///< the first byte of a PUBLISH
    payload         ///< of a PUBLISH
  };

  /// returns: what the next byte is, given its value.
  [[nodiscard]] content classify(std::uint8_t next) const noexcept;
  /// Reads at most to the end of the current field. returns: how many bytes it has read, at least
  /// one. requires: `bytes` is not empty.
  std::size_t read(byte_view bytes);

  /// The stream is not MQTT 3.1.1. This is final, and read() takes all bytes from now on.
  [[nodiscard]] bool has_failed() const noexcept { return field_ == field::failed; }
  /// Empty until CONNECT has given one. Cut to auth::mqtt_rates::name_bytes_max.
  [[nodiscard]] const std::string& user() const noexcept { return user_; }

 private:
  enum class field : std::uint8_t {
    header,
    length,
    // CONNECT, in the order of the packet.
    protocol,
    level,
    flags,
    keep_alive,
    client_id,
    will_topic,
    will_message,
    user,
    password,
    foreign_connect,  ///< the rest of a CONNECT of another level, which the engine will refuse
    // Other packets.
    topic,
    packet_id,
    payload,
    filter,
    filter_options,
    failed
  };

  void read_length(std::uint8_t next) noexcept;
  [[nodiscard]] field first_field() const noexcept;
  [[nodiscard]] field field_after(field ended) const noexcept;
  [[nodiscard]] field field_after_connect(field ended) const noexcept;
  /// Moves to this field, or past it if it has no bytes.
  void begin(field next) noexcept;

  std::string user_;
  std::uint32_t packet_left_ = 0;  ///< bytes
  std::uint32_t field_left_ = 0;   ///< bytes; while `prefix_left_` > 0, the length read so far
  std::uint8_t prefix_left_ = 0;   ///< bytes of a string's length
  std::uint8_t length_bits_ = 0;   ///< of the packet's length that have been read
  std::uint8_t header_ = 0;
  std::uint8_t level_ = 0;
  std::uint8_t flags_ = 0;  ///< of CONNECT
  field field_ = field::header;
};

}  // namespace wirebird::relay
