#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace wirebird::agent {

/// Bytes of lines that wait for the log. Further lines are dropped, and one line gives their
/// number.
inline constexpr std::size_t log_bytes_max = 1024 * 1024;
/// The part of it for lines that clients cause, so that the server's own lines always have room.
inline constexpr std::size_t log_client_bytes_max = log_bytes_max / 4 * 3;

/// How long the main thread waits for the log at the end of the process: for each line, and in all.
inline constexpr std::chrono::milliseconds log_line_patience{2000};
inline constexpr std::chrono::milliseconds log_end_patience{5000};

/// Errors of clients that become lines within a second: of one client, and of all together. One
/// further line gives the number of the others.
inline constexpr std::uint32_t errors_of_client_max = 10;
inline constexpr std::uint32_t errors_of_all_max = 1000;

}  // namespace wirebird::agent
