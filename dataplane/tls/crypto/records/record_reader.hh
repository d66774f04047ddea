#pragma once

#include "dataplane/tls/crypto/records/traffic_key.hh"
#include "dataplane/tls/crypto/wire.hh"
#include "dataplane/tls/limits.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace wirebird::tls {

/// RFC 8446 5.1.
enum class content_type : std::uint8_t { none = 0, alert = 21, handshake = 22, data = 23 };

/// RFC 8446 6: those that we send or treat specially.
enum class alert : std::uint8_t {
  close_notify = 0,
  unexpected_message = 10,
  bad_record_mac = 20,
  record_overflow = 22,
  illegal_parameter = 47,
  decode_error = 50,
  internal_error = 80,
  user_canceled = 90,
};

/// Finds the protected records of TLS 1.3 in a stream and decrypts them (RFC 8446 5.2, 5.4). It
/// holds memory only for a record that has arrived in part, or that is larger than the caller's
/// room.
class record_reader {
 public:
  struct record {
    outcome ended;  ///< done, needs_input or failed
    alert fault{};  ///< if failed
    content_type type{};
    byte_view content{};  ///< at the front of the room if it fits there; good until release()
  };

  /// Consumes the next record, or all input if that is less. May write anywhere in `room`.
  /// requires: release() after the last record; none has failed.
  [[nodiscard]] record next(wire&, traffic_key&, mutable_bytes room);
  void release() noexcept { held_.reset(); }
  [[nodiscard]] bool is_within_record() const noexcept { return header_bytes_ > 0; }

 private:
  [[nodiscard]] mutable_bytes hold(std::size_t body_bytes);
  [[nodiscard]] record decrypt_whole(wire&, traffic_key&, mutable_bytes inner);
  [[nodiscard]] record decrypt(wire&, traffic_key&, mutable_bytes text);

  std::unique_ptr<std::uint8_t[]> held_;
  std::size_t held_bytes_ = 0;    ///< of the body
  std::size_t header_bytes_ = 0;  ///< that have arrived
  std::array<std::uint8_t, record_header_bytes> header_{};
};

}  // namespace wirebird::tls
