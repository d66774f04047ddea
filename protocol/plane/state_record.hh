#pragma once

#include "protocol/plane/memory_layout.hh"

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>

/// How `wirebird reload` and `wirebird status` learn the state of a server that they know only by
/// its process ID. The server keeps this record behind a sequence lock in an anonymous file, and a
/// command opens that file below /proc/PID/fd. Requests are signals. The server therefore needs no
/// option and no listener, and the kernel checks the permissions.
namespace wirebird::protocol::plane {

inline constexpr const char* state_file_name = "wirebird-state";
/// Asks the server to increase `probes_answered`. Any other process ignores this signal by default.
inline constexpr int probe_signal = SIGWINCH;

enum class server_phase : std::uint64_t {
  starting,   ///< it does not act on signals yet
  not_ready,  ///< it waits for its storage engine or for wirebird-control
  ready,
  lame_duck,
  stopping,
};

/// Texts end at a NUL or at the end of their array. New members go at the end.
struct state_record {
  server_phase phase = server_phase::starting;
  std::uint64_t probes_answered = 0;  ///< grows only while the main thread and all workers run
  std::uint64_t reloads_begun = 0;    ///< grows before a reload reads any file
  std::uint64_t last_reload = 0;      ///< the highest number of a reload that has ended; from 1
  std::array<char, 256> name{};
  std::array<char, 64> version{};
  std::array<char, 3072> reload_error{};  ///< of that reload; empty after a success
};

inline constexpr std::size_t state_file_bytes = 4096;
static_assert(sequence_bytes + sizeof(state_record) <= state_file_bytes);

}  // namespace wirebird::protocol::plane
