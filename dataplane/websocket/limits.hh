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
/// Compressed frames that a worker keeps. Subscribers share the work for messages of up to 256 KiB.
inline constexpr std::size_t kept_frames_max = 8;
/// A client that has not logged in behind so many decompressed bytes is closed: the longest
/// CONNECT, and the rest of the block in which it ends.
inline constexpr std::size_t inflated_before_login_max = 64 * 1024;
/// Pongs that a peer may leave unacknowledged, 4 KiB at most. Beyond, only its latest ping is
/// answered (RFC 6455 5.5.3).
inline constexpr std::size_t waiting_pongs_max = 32;
/// Compressed input of one connection before others have their turn. Output alone is no measure:
/// empty blocks are much work and write nothing.
inline constexpr std::size_t compressed_per_turn_max = 8 * 1024;
/// An unfinished request or compressed message holds up to 64 KiB. For so many bytes of its arena a
/// worker has one place for a client and one for a stranger, which makes 1/16 of it.
inline constexpr std::size_t arena_bytes_per_unfinished = 2 * 1024 * 1024;
/// A client that is silent for so long within a compressed message loses its place to one that
/// waits.
inline constexpr auto unfinished_silence_max = std::chrono::seconds(2);
/// A client that waits for a place asks this often.
inline constexpr auto place_retry_time = std::chrono::milliseconds(20);
/// A handshake's timer that is this late shows that the worker was stalled; the request may be
/// there.
inline constexpr auto stall_time_min = std::chrono::milliseconds(100);

}  // namespace wirebird::websocket
