#pragma once

#include <chrono>
#include <cstddef>

/// The limits of the relay, with the reason for each value.
namespace wirebird::relay {

/// HTTP connections of one worker. Monitoring needs a handful. A new connection beyond the limit
/// replaces the one that has been quiet for the longest time, so a short request is always served.
inline constexpr std::size_t connections_max = 512;

/// Bytes that may wait for one side before the relay stops reading the other. With two sides and
/// connections_max that is 128 MiB of the worker's arena at worst. In practice it is the part of a
/// page that its client has not read.
inline constexpr std::size_t waiting_bytes_max = 128 * 1024;

/// After the client has closed its half, how long control may pause before both sides are closed:
/// before its answer is complete, and after that.
inline constexpr auto patience_after_end = std::chrono::seconds(30);
inline constexpr auto quiet_after_end = std::chrono::seconds(3);

/// After control has closed its side, a client that takes nothing for this long loses the rest.
inline constexpr auto answer_stall_max = std::chrono::seconds(60);

/// With the arena full, the relay tries to move bytes again after this time.
inline constexpr auto retry_time = std::chrono::milliseconds(10);

}  // namespace wirebird::relay
