#pragma once

#include "dataplane/tls/crypto/records/record_reader.hh"
#include "dataplane/tls/crypto/records/traffic_key.hh"
#include "dataplane/tls/crypto/wire.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace wirebird::tls {

/// A TLS 1.3 connection after its handshake: data, key updates, tickets and alerts (RFC 8446 4.6,
/// 5, 6). The cipher reads from one queue and writes to the other, so only the text of a small
/// outgoing record is copied. Part of an engine.
class record_layer {
 public:
  struct reading {
    outcome ended;
    std::size_t bytes = 0;    ///< of text; also 0 with outcome::done, after a record without any
    bool is_control = false;  ///< the record was no data
  };

  explicit record_layer(bool is_server) noexcept : is_server_(is_server) {}

  /// The engine starts both before any other call.
  [[nodiscard]] traffic_key& incoming() noexcept { return incoming_; }
  [[nodiscard]] traffic_key& outgoing() noexcept { return outgoing_; }

  /// Reads the text that is left, or else one record. A fault of the peer's is answered by an
  /// alert.
  [[nodiscard]] reading read(wire&, mutable_bytes room);
  [[nodiscard]] bool has_text() const noexcept { return !text_.empty(); }
  [[nodiscard]] bool is_within_record() const noexcept { return reader_.is_within_record(); }
  /// returns: why read() has failed, in Go's words.
  [[nodiscard]] std::string error() const;

  /// As those of engine.
  [[nodiscard]] bool write(wire&, std::span<const byte_view> text);
  void close(wire& to) { send_alert(to, alert::close_notify); }

 private:
  [[nodiscard]] outcome on_record(wire&, content_type, byte_view content);
  [[nodiscard]] outcome on_alert(wire&, byte_view content);
  [[nodiscard]] outcome on_handshake(wire&, byte_view content);
  [[nodiscard]] outcome on_key_update(wire&, byte_view rest);
  [[nodiscard]] outcome fail(wire&, alert);
  void send_alert(wire&, alert);
  [[nodiscard]] bool send(wire&, content_type, std::span<const byte_view> content);

  traffic_key incoming_{false};
  traffic_key outgoing_{true};
  record_reader reader_;
  byte_view text_;  ///< of the last record, not yet read
  // A handshake message may span records.
  std::array<std::uint8_t, 4> message_header_{};
  std::uint32_t message_bytes_ = 0;  ///< that have arrived, with the header
  unsigned empty_records_ = 0;       ///< in a row
  outcome state_ = outcome::done;    ///< of reading
  alert fault_{};
  bool is_fault_remote_ = false;
  bool is_server_;
  bool owes_key_update_ = false;
  bool may_write_ = true;
};

}  // namespace wirebird::tls
