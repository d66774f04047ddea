#pragma once

#include <cstdint>

namespace wirebird::protocol {

/// Limits that a peer of the text protocol meets; nats-server's defaults.
struct limits {
  /// Argument bytes of one control line (after the verb and its blanks, before CR LF); equal is
  /// allowed.
  std::uint32_t max_control_line = 4096;
  /// Headers and payload of one message, bytes; equal is allowed. At most 999999999: sizes have
  /// nine digits.
  std::uint32_t max_payload = 1024 * 1024;
};

/// What another server may send. nats-server 2.15 has the same limit for a line by default, and
/// none for a message: this one is above all that its clients can make it send.
inline constexpr limits route_limits{.max_control_line = 64 * 1024,
                                     .max_payload = 64 * 1024 * 1024};
/// The line of a message from a registered link may be this long, to name many queue groups.
inline constexpr std::uint32_t long_line_bytes = 1024 * 1024;

}  // namespace wirebird::protocol
