#pragma once

#include <chrono>
#include <cstddef>

/// Every bound of this room, with the reason for its value.
namespace wirebird::websocket {

/// From accepting a connection to the end of its request, where the configuration says nothing.
inline constexpr auto usual_handshake_timeout = std::chrono::seconds(10);
/// Payload of a frame that we send: with its header it fills one arena block, or two TLS records.
inline constexpr std::size_t sent_payload_max = 32 * 1024 - 4;
/// Shorter output is not compressed: it would hardly shrink.
inline constexpr std::size_t compressed_bytes_min = 128;
/// A client that has not logged in behind so many decompressed bytes is closed: the longest
/// CONNECT, and the rest of the block in which it ends.
inline constexpr std::size_t inflated_before_login_max = 64 * 1024;
/// Pongs that a peer may leave unacknowledged, 4 KiB at most. Beyond, only its latest ping is
/// answered (RFC 6455 5.5.3).
inline constexpr std::size_t waiting_pongs_max = 32;
/// An unfinished request or compressed message holds up to 64 KiB. A worker allows one for so many
/// bytes of its arena, which makes 1/16 of it. Beyond, the longest silent one is closed.
inline constexpr std::size_t arena_bytes_per_unfinished = 1024 * 1024;

}  // namespace wirebird::websocket
